/** Who a client is, for clusters with users. */
import { AtollError } from "../errors/atoll-error.js";

/** Give a user and its password, or a token, or none of them. */
export interface SignInOptions {
  /** The name of a user. Needs `password`. */
  readonly user?: string;
  readonly password?: string;
  /**
   * What `atoll admin token create` has printed, or a token of an identity provider. For tokens that the program renews, give a function.
   * It is asked for each call and stream, and has to return at once a token that is valid for another minute. If it fails later on,
   * the last token is used.
   */
  readonly token?: string | (() => string);
}

/** Returns the header that tells the nodes who sends a request. It never throws. */
export type Authorization = () => string;

/** Undefined for a client that does not sign in. */
export function authorizationOf({ password, token, user }: SignInOptions): Authorization | undefined {
  if (token !== undefined && (user !== undefined || password !== undefined))
    throw AtollError.invalid("token", "token is given beside a user: a token names its user itself");
  if ((user === undefined) !== (password === undefined))
    throw AtollError.invalid("user", "user and password belong together: give both, or none");
  if (typeof token === "function") return renewedBearer(token);
  if (token !== undefined) return fixed(`Bearer ${checkedToken(token)}`);
  if (user === undefined || password === undefined) return undefined;
  const name = checked("user", user);
  if (name.includes(":"))
    throw AtollError.invalid("user", "user contains a colon, which no name of a user has");
  return fixed(`Basic ${Buffer.from(`${name}:${checked("password", password)}`).toString("base64")}`);
}

function fixed(header: string): Authorization {
  return () => header;
}

/** The first token is asked for at once, so that a wrong one fails `connect`. */
function renewedBearer(presentToken: () => string): Authorization {
  let token = checkedToken(presentToken());
  return () => {
    try {
      const present = presentToken();
      if (present !== token) token = checkedToken(present);
    } catch {
      // The last token may still be valid. Once it has expired, the nodes say so.
    }
    return `Bearer ${token}`;
  };
}

/** The errors do not show what was given, because it may be a secret. */
function checked(field: string, given: string): string {
  if (typeof given !== "string")
    throw AtollError.invalid(field, `${field} is a ${typeof given}: use a string`);
  if (given !== "" && !/[\r\n]/.test(given)) return given;
  throw AtollError.invalid(field, `${field} is empty, or has a line break in it`);
}

/** A token travels as it is, and a header carries no other characters. */
function checkedToken(given: string): string {
  if ((given as unknown) instanceof Promise)
    throw AtollError.invalid(
      "token",
      "token is a promise: renew the token by a timer, and give a function that returns the present one",
    );
  // What is copied from a terminal or a file often ends with a line break.
  const token = typeof given === "string" ? given.trim() : given;
  if (/^[!-~]+$/.test(checked("token", token))) return token;
  throw AtollError.invalid(
    "token",
    "token has a blank in it, or another character that no token has: copy it again",
  );
}
