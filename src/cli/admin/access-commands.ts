/** `atoll admin init`, `whoami`, `user` and `token`: who may use the cluster, and what for. */

import { randomBytes, X509Certificate } from "node:crypto";
import { Command, InvalidArgumentError, Option } from "commander";
import type { AccessAdmin, AccessChanged, Right, User, Verb } from "../../client/index.js";
import { ANY_NODE, addEndpointOptions, type EndpointOptions, signInOf, tlsOf } from "../client-options.js";
import { withAnyAdmin } from "../client-session.js";
import { failed, printDocument } from "../failure.js";
import { wholeNumberIn } from "../number-options.js";
import { parseOnlyPrefix } from "../scope-options.js";
import { tableLines } from "../table.js";

const VERBS: readonly Verb[] = ["read", "write", "admin"];
const PASSWORD_BYTES = 18;

interface RightOptions extends EndpointOptions {
  readonly bucket?: string;
  readonly prefix?: string;
}

interface PasswordOptions extends EndpointOptions {
  readonly newPassword?: string;
  readonly withoutPassword?: boolean;
}

interface RemoveOptions extends EndpointOptions {
  readonly last?: boolean;
}

interface TokenOptions extends EndpointOptions {
  readonly days: number;
  readonly note: string;
}

const INIT_HELP = `
Adds an administrator to a cluster that has no users yet, and prints its password, which is never shown again. If it was interrupted,
run it again with the same name. Then add the users
of your programs, and set "auth: required" at the nodes once all of them sign in. A node that already has that needs the token of
its admin_token_file: give it as --token.
With --json: {user, password, nodesLacking}.`;

const rightHelp = (verb: "grant" | "revoke"): string => `
VERB is read, write or admin; each includes those before it. Without --bucket it is for all buckets, and admin then is to
administer the cluster. Who administers a bucket may grant rights on it to others.
Examples:
  atoll admin user ${verb} reports read --bucket orders
  atoll admin user ${verb} eu-shop write --bucket orders --prefix eu/
With --json: {nodesLacking}, the nodes that could not be reached and learn of it when they are back.`;

export function initCommand(): Command {
  return verb(new Command("init"), "add the first administrator of a cluster")
    .argument("[NAME]", "its name", "admin")
    .addHelpText("after", INIT_HELP)
    .action(async (user: string, options: EndpointOptions) => {
      const password = drawnPassword();
      const { nodesLacking } = await withAccess(options, async (access) => {
        const users = await access.users(callOf(options));
        if (users.some(({ name, rights }) => name !== user || rights.length > 0))
          throw failed(
            "the cluster has users already",
            `An administrator can add others. If an earlier init ended before it printed the password, run "atoll admin user password ${user}".`,
          );
        if (await signsInByCertificateAs(user, options))
          throw failed(
            `the client certificate names ${user}, so this command would become that user before it could give it a right; nothing was done`,
            "Give the token of a node's admin_token_file as --token, or use a certificate of another name this once.",
          );
        // An earlier try may have ended before it could say the password, or give the right.
        if (users.length > 0) await access.setPassword(user, password, callOf(options));
        else await access.addUser(user, password, callOf(options));
        return access.grant(user, { verb: "admin" }, callOf(options));
      });
      if (options.json === true) return printDocument({ user, password, nodesLacking });
      process.stdout.write(`user      ${user}\npassword  ${password}\n`);
      warnOf(nodesLacking);
    });
}

/** A node goes by the certificate only if the client gives no other credentials. */
async function signsInByCertificateAs(user: string, options: EndpointOptions): Promise<boolean> {
  const cert = (await tlsOf(options))?.cert;
  if (cert === undefined || Object.keys(signInOf(options)).length > 0) return false;
  return new X509Certificate(cert).subject.split("\n").includes(`CN=${user}`);
}

export function whoamiCommand(): Command {
  return verb(new Command("whoami"), "show who you are for the cluster, and what you may do")
    .addHelpText(
      "after",
      "\nWith --json: {user, rights, isSignInRequired}; user is null if you have not signed in.",
    )
    .action(async (options: EndpointOptions) => {
      const caller = await withAccess(options, (access) => access.caller(callOf(options)));
      const rights = caller.rights.map(rightDocument);
      if (options.json === true)
        return printDocument({
          user: caller.user ?? null,
          rights,
          isSignInRequired: caller.isSignInRequired,
        });
      process.stdout.write(`${caller.user ?? "nobody has signed in, and you may do everything"}\n`);
      for (const right of caller.rights) process.stdout.write(`  ${rightText(right)}\n`);
    });
}

export function userCommand(): Command {
  const command = new Command("user").description("add and remove users, and say what they may do");
  verb(command.command("list"), "list users with their rights")
    .addHelpText("after", "\nWith --json: {users: [{name, hasPassword, rights, tokens}]}.")
    .action(async (options: EndpointOptions) => {
      const users = await withAccess(options, (access) => access.users(callOf(options)));
      if (options.json === true) return printDocument({ users: users.map(userDocument) });
      const rows = users.map((user) => [
        user.name,
        user.hasPassword ? "yes" : "no",
        String(user.tokens.length),
        user.rights.map(rightText).join(", ") || "none",
      ]);
      const columns = [{ title: "USER" }, { title: "PASSWORD" }, { title: "TOKENS" }, { title: "MAY" }];
      process.stdout.write(`${tableLines(columns, rows).join("\n")}\n`);
    });
  withPassword(verb(command.command("add"), "add a user, who may do nothing at first"))
    .argument("<NAME>", "1 to 64 of A-Z a-z 0-9 . _ @ -; that of its certificate, if it signs in with one")
    .action((name: string, options: PasswordOptions) =>
      withNewPassword(options, (access, password) => access.addUser(name, password, callOf(options))),
    );
  withPassword(verb(command.command("password"), "give a user another password"))
    .argument("<NAME>", "the user")
    .action((name: string, options: PasswordOptions) =>
      withNewPassword(options, (access, password) =>
        access.setPassword(name, password ?? "", callOf(options)),
      ),
    );
  verb(command.command("remove"), "remove a user, with its rights and tokens")
    .argument("<NAME>", "the user")
    .option("--last", "also if nobody else administers the cluster")
    .action((name: string, options: RemoveOptions) =>
      change(options, async (access) => {
        if (options.last !== true && isLast(name, await access.users(callOf(options))))
          throw failed(
            `${name} is the last administrator of the cluster, and was not removed`,
            `${ANOTHER_FIRST}. With --last it is removed all the same; ${THEN_ONLY_A_TOKEN}`,
          );
        // Afterwards, a user who removes itself could not ask any more.
        const { isSignInRequired } = await access.caller(callOf(options));
        const changed = await access.removeUser(name, callOf(options));
        if (!isSignInRequired && options.json !== true) warnOfOpenNode(name);
        return changed;
      }),
    );
  for (const kind of ["grant", "revoke"] as const)
    verb(
      command.command(kind),
      kind === "grant" ? "give a user a right" : "take a right back, as it was granted",
    )
      .argument("<NAME>", "the user")
      .argument("<VERB>", "read, write or admin", parseVerb)
      .option("--bucket <B>", "only for this bucket")
      .option("--prefix <TEXT>", "only for its keys that begin with this", parseOnlyPrefix)
      .addHelpText("after", rightHelp(kind))
      .action((name: string, asked: Verb, options: RightOptions) =>
        change(options, async (access) => {
          const isAdministrator = kind === "revoke" && asked === "admin" && options.bucket === undefined;
          if (isAdministrator && isLast(name, await access.users(callOf(options))))
            throw failed(
              `${name} is the last administrator of the cluster, and stays one`,
              `${ANOTHER_FIRST}, or remove the user with --last; ${THEN_ONLY_A_TOKEN}`,
            );
          return await access[kind](name, rightOf(asked, options), callOf(options));
        }),
      );
  return command;
}

export function tokenCommand(): Command {
  const command = new Command("token").description("make and remove tokens, with which programs sign in");
  verb(command.command("create"), "make a token for a user, and print it this once")
    .argument("<USER>", "the user whose rights it has")
    .option("--days <N>", "days until it ends, up to 3650", wholeNumberIn(1, 3_650), 90)
    .option("--note <TEXT>", "what it is for", "")
    .addHelpText("after", "\nWith --json: {token, id, note, endsAt, nodesLacking}.")
    .action(async (user: string, { days, note, ...options }: TokenOptions) => {
      const { endsAt, ...created } = await withAccess(options, (access) =>
        access.createToken(user, { ...callOf(options), days, note }),
      );
      if (options.json === true) return printDocument({ ...created, endsAt: endsAt.toISOString() });
      process.stdout.write(`${created.token}\n`);
      warnOf(created.nodesLacking);
    });
  verb(command.command("list"), "list tokens, without what is secret of them")
    .addHelpText("after", "\nWith --json: {tokens: [{user, id, note, endsAt}]}.")
    .action(async (options: EndpointOptions) => {
      const users = await withAccess(options, (access) => access.users(callOf(options)));
      const tokens = users.flatMap(({ name, tokens: of }) => of.map((token) => ({ user: name, ...token })));
      if (options.json === true)
        return printDocument({
          tokens: tokens.map((token) => ({ ...token, endsAt: token.endsAt.toISOString() })),
        });
      const rows = tokens.map(({ endsAt, id, note, user }) => [
        id,
        user,
        endsAt.toISOString().slice(0, 10),
        note,
      ]);
      const columns = [{ title: "ID" }, { title: "USER" }, { title: "ENDS" }, { title: "NOTE" }];
      process.stdout.write(`${tableLines(columns, rows).join("\n")}\n`);
    });
  verb(command.command("remove"), "remove a token; who uses it is refused from then on")
    .argument("<ID>", "as `token list` shows it")
    .action((id: string, options: EndpointOptions) =>
      change(options, (access) => access.removeToken(id, callOf(options))),
    );
  return command;
}

const ANOTHER_FIRST = 'Make another one first ("atoll admin user grant NAME admin")';
const THEN_ONLY_A_TOKEN =
  "where everybody has to sign in, only the token of a node's admin_token_file can add the next one.";

/** Whether nobody else administers the cluster. */
function isLast(name: string, users: readonly User[]): boolean {
  const administrators = users.filter(({ rights }) =>
    rights.some((right) => right.verb === "admin" && right.bucket === undefined),
  );
  return administrators.length === 1 && administrators[0]?.name === name;
}

function verb(command: Command, description: string): Command {
  return addEndpointOptions(command.description(description), undefined, ANY_NODE);
}

function withPassword(command: Command): Command {
  return command
    .option(
      "--new-password <TEXT>",
      "the password (default $ATOLL_NEW_PASSWORD, else a random one, which is printed)",
      parseNewPassword,
    )
    .addOption(
      new Option("--without-password", "none: the user signs in with a token or a certificate").conflicts(
        "newPassword",
      ),
    )
    .addHelpText("after", "\nWith --json: {nodesLacking}, and password if it was drawn.");
}

function drawnPassword(): string {
  return randomBytes(PASSWORD_BYTES).toString("base64url");
}

/** Prints the password if it was drawn. */
async function withNewPassword(
  options: PasswordOptions,
  work: (access: AccessAdmin, password: string | undefined) => Promise<AccessChanged>,
): Promise<void> {
  const given = options.newPassword ?? (process.env.ATOLL_NEW_PASSWORD?.trim() || undefined);
  const drawn = given === undefined && options.withoutPassword !== true ? drawnPassword() : undefined;
  const password = options.withoutPassword === true ? undefined : (given ?? drawn);
  const { nodesLacking } = await withAccess(options, (access) => work(access, password));
  if (options.json === true)
    return printDocument({ nodesLacking, ...(drawn === undefined ? {} : { password: drawn }) });
  if (drawn !== undefined) process.stdout.write(`password  ${drawn}\n`);
  warnOf(nodesLacking);
}

async function change(
  options: EndpointOptions,
  work: (access: AccessAdmin) => Promise<AccessChanged>,
): Promise<void> {
  const { nodesLacking } = await withAccess(options, work);
  if (options.json === true) printDocument({ nodesLacking });
  else warnOf(nodesLacking);
}

function warnOfOpenNode(removed: string): void {
  process.stderr.write(
    `this node requires no sign-in, so a client without credentials, or with a certificate that names ${removed}, may do everything: to shut it out, set "auth: required" at every node\n`,
  );
}

/** On stderr, so that what a command prints can be used as it is. */
function warnOf(nodesLacking: readonly string[]): void {
  if (nodesLacking.length === 0) return;
  process.stderr.write(
    `not known yet to ${nodesLacking.join(", ")}, which cannot be reached; they go by the old users and rights until they hear a node that knows\n`,
  );
}

function callOf({ timeout: timeoutMs }: EndpointOptions): { readonly timeoutMs: number } {
  return { timeoutMs };
}

function withAccess<Result>(
  options: EndpointOptions,
  work: (access: AccessAdmin) => Promise<Result>,
): Promise<Result> {
  return withAnyAdmin(options, (admin) => work(admin.access));
}

function parseVerb(text: string): Verb {
  const known = VERBS.find((name) => name === text);
  if (known !== undefined) return known;
  throw new InvalidArgumentError(`Use ${VERBS.join(", ")}.`);
}

/** An empty one comes from a variable that is not set, and would take the password away. */
function parseNewPassword(text: string): string {
  if (text !== "") return text;
  throw new InvalidArgumentError("It is empty. For a user without a password, use --without-password.");
}

function rightOf(asked: Verb, { bucket, prefix }: RightOptions): Right {
  return {
    verb: asked,
    ...(bucket === undefined ? {} : { bucket }),
    ...(prefix === undefined ? {} : { prefix: Buffer.from(prefix) }),
  };
}

function rightText({ bucket, prefix, verb: may }: Right): string {
  if (bucket === undefined) return may === "admin" ? "administer the cluster" : `${may} all buckets`;
  return `${may} ${bucket}${prefix === undefined ? "" : `/${Buffer.from(prefix).toString()}…`}`;
}

function rightDocument({ bucket, prefix, verb: may }: Right): object {
  return {
    verb: may,
    bucket: bucket ?? null,
    prefix: prefix === undefined ? null : Buffer.from(prefix).toString(),
  };
}

function userDocument({ hasPassword, name, rights, tokens }: User): object {
  return {
    name,
    hasPassword,
    rights: rights.map(rightDocument),
    tokens: tokens.map((token) => ({ ...token, endsAt: token.endsAt.toISOString() })),
  };
}
