/**
 * The certificate files of a node. They are read again when they change, so that a renewed certificate needs no restart:
 * new connections use it, and open ones go on. Files that cannot be used change nothing, because whoever renews them may
 * not have written all of them yet.
 */
import { X509Certificate } from "node:crypto";
import type { experimental } from "@grpc/grpc-js";
import type { Log } from "../../runtime/index.js";
import { identityProblem, isCertificate, isCutOff } from "../../wire/index.js";
import {
  type AuthorityEnd,
  authorityEnds,
  authorityWarning,
  certificateRefusal,
} from "./certificate-faults.js";
import { ConfigError } from "./layers.js";
import type { TlsConfig } from "./server-config.js";
import { readClientCa, readNodeFiles, readTlsFiles, type TlsFiles } from "./tls.js";

const LOOK_MS = 10_000;
const PROBLEM_EVERY_MS = 60 * 60 * 1_000;
const DAY_MS = 24 * 60 * 60 * 1_000;
/** The log warns when fewer days than this are left, once for each. */
const WARNED_DAYS = [30, 7, 1, 0] as const;

type CaListener = Parameters<experimental.CertificateProvider["addCaCertificateListener"]>[0];
type IdentityListener = Parameters<experimental.CertificateProvider["addIdentityCertificateListener"]>[0];

/** gRPC takes the authority of clients from here, and nothing else. */
class ClientAuthority implements experimental.CertificateProvider {
  readonly #listeners = new Set<CaListener>();
  #ca: Buffer;

  constructor(ca: Buffer) {
    this.#ca = ca;
  }

  take(ca: Buffer): void {
    this.#ca = ca;
    for (const listener of this.#listeners) listener({ caCertificate: ca });
  }

  addCaCertificateListener(listener: CaListener): void {
    this.#listeners.add(listener);
    process.nextTick(listener, { caCertificate: this.#ca });
  }

  removeCaCertificateListener(listener: CaListener): void {
    this.#listeners.delete(listener);
  }

  addIdentityCertificateListener(): void {}

  removeIdentityCertificateListener(): void {}
}

/** gRPC takes its certificates from here. */
export class Certificates implements experimental.CertificateProvider {
  readonly #config: TlsConfig;
  readonly #log: Log;
  readonly #caListeners = new Set<CaListener>();
  readonly #identityListeners = new Set<IdentityListener>();
  readonly #listeners = new Set<(files: TlsFiles) => void>();
  readonly #timer: NodeJS.Timeout;
  /** Undefined: clients need no certificate. */
  readonly clientAuthority: ClientAuthority | undefined;
  #files: TlsFiles;
  #expiresAtMs = 0;
  #authorityEnds: readonly AuthorityEnd[] = [];
  /** For each setting, the fewest of `WARNED_DAYS` that the log has warned of. */
  readonly #warnedDays = new Map<string, number>();
  #problem: string | undefined;
  /** Until then, the same problem is not told again. */
  #silentUntilMs = 0;
  #isLooking = false;

  private constructor(config: TlsConfig, files: TlsFiles, log: Log) {
    this.#config = config;
    this.#files = files;
    this.#log = log;
    this.clientAuthority = files.clientCa && new ClientAuthority(files.clientCa);
    this.#take(files);
    this.#timer = setInterval(() => void this.look(), LOOK_MS);
    this.#timer.unref();
  }

  /** Rejects with `ConfigError` if a file cannot be read, or if they do not belong together. */
  static async open(config: TlsConfig, log: Log): Promise<Certificates> {
    const files = await readTlsFiles(config);
    const problem = tlsFilesProblem(files, config);
    if (problem !== undefined) throw new ConfigError([`tls: ${problem}`]);
    return new Certificates(config, files, log);
  }

  get files(): TlsFiles {
    return this.#files;
  }

  /** When the certificate expires, in milliseconds since 1970. */
  get expiresAtMs(): number {
    return this.#expiresAtMs;
  }

  /** Of the files that are in use. */
  get authorityEnds(): readonly AuthorityEnd[] {
    return this.#authorityEnds;
  }

  /** Why the files could not be used when they were last looked at. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Looks whether the files have changed. Never rejects. */
  async look(nowMs = Date.now()): Promise<void> {
    if (this.#isLooking) return;
    this.#isLooking = true;
    const [files, problem] = await this.#read(nowMs);
    this.#isLooking = false;
    if (!isSame(files, this.#files)) {
      this.#take(files);
      this.#log.info(
        { expiresAt: new Date(this.#expiresAtMs).toISOString() },
        "the certificate files have changed; new connections use them",
      );
    }
    // The first time may be in the middle of a change.
    if (problem !== undefined && problem === this.#problem && nowMs >= this.#silentUntilMs) {
      this.#silentUntilMs = nowMs + PROBLEM_EVERY_MS;
      this.#log.warn(
        { problem },
        "the certificate files cannot be used; new connections use what was read before",
      );
    } else if (problem !== this.#problem) this.#silentUntilMs = 0;
    this.#problem = problem;
    this.#warnOfExpiry(nowMs);
    this.#warnOfAuthorities(nowMs);
  }

  onChange(listener: (files: TlsFiles) => void): void {
    this.#listeners.add(listener);
  }

  close(): void {
    clearInterval(this.#timer);
  }

  addCaCertificateListener(listener: CaListener): void {
    this.#caListeners.add(listener);
    process.nextTick(listener, { caCertificate: this.#files.ca });
  }

  removeCaCertificateListener(listener: CaListener): void {
    this.#caListeners.delete(listener);
  }

  addIdentityCertificateListener(listener: IdentityListener): void {
    this.#identityListeners.add(listener);
    process.nextTick(listener, this.#identity);
  }

  removeIdentityCertificateListener(listener: IdentityListener): void {
    this.#identityListeners.delete(listener);
  }

  get #identity(): { certificate: Buffer; privateKey: Buffer } {
    return { certificate: this.#files.cert, privateKey: this.#files.key };
  }

  /** Returns the files to use. `client_ca` is read separately, so that a failed renewal does not delay the removal of a client authority. */
  async #read(nowMs: number): Promise<[files: TlsFiles, problem: string | undefined]> {
    let files = this.#files;
    const problems: string[] = [];
    for (const read of [readNodeFiles, readClientCa])
      try {
        const next = { ...files, ...(await read(this.#config)) };
        if (isSame(next, files)) continue;
        const problem = tlsFilesProblem(next, this.#config) ?? this.#truncation(next);
        if (problem !== undefined) {
          problems.push(problem);
          continue;
        }
        const refusal = renewalRefusal(next, files, nowMs);
        if (refusal !== undefined) problems.push(`${this.#config.cert} ${refusal}`);
        files = refusal === undefined ? next : { ...next, cert: files.cert, key: files.key };
      } catch (error) {
        problems.push(causeOf(error));
      }
    return [files, problems.length === 0 ? undefined : problems.join("; ")];
  }

  /** Names a file that was complete and is now cut off. The node keeps the complete one. */
  #truncation(files: TlsFiles): string | undefined {
    const cut = (["cert", "ca", "clientCa"] as const).find(
      (name) => isCutOff(files[name] ?? "") && !isCutOff(this.#files[name] ?? ""),
    );
    return cut && `${this.#config[cut]} is cut off: a block of PEM has no end`;
  }

  #take(files: TlsFiles): void {
    this.#files = files;
    this.#expiresAtMs = Date.parse(new X509Certificate(files.cert).validTo);
    this.#authorityEnds = authorityEnds(files);
    this.#warnedDays.clear();
    if (files.clientCa !== undefined) this.clientAuthority?.take(files.clientCa);
    for (const listener of this.#caListeners) listener({ caCertificate: files.ca });
    for (const listener of this.#identityListeners) listener(this.#identity);
    for (const listener of this.#listeners) listener(files);
  }

  /** Returns the days to warn of, once for each. Undefined if no warning is due. */
  #takeDueDays(setting: string, leftMs: number): number | undefined {
    const days = WARNED_DAYS.findLast((each) => leftMs <= each * DAY_MS);
    if (days === undefined || days >= (this.#warnedDays.get(setting) ?? Number.POSITIVE_INFINITY))
      return undefined;
    this.#warnedDays.set(setting, days);
    return days;
  }

  #warnOfAuthorities(nowMs: number): void {
    for (const end of this.#authorityEnds) {
      const days = this.#takeDueDays(end.setting, end.atMs - nowMs);
      const warning = authorityWarning(end, WARNED_DAYS[0] + 1, nowMs);
      if (days === undefined || warning === undefined) continue;
      this.#log[days === 0 ? "error" : "warn"]({ expiresAt: new Date(end.atMs).toISOString() }, warning);
    }
  }

  #warnOfExpiry(nowMs: number): void {
    const days = this.#takeDueDays("tls.cert", this.#expiresAtMs - nowMs);
    if (days === undefined) return;
    const expiresAt = new Date(this.#expiresAtMs).toISOString();
    if (days === 0)
      this.#log.error(
        { expiresAt, file: this.#config.cert },
        "the node's certificate has expired, and nobody can connect any more; renew the file, which needs no restart",
      );
    else
      this.#log.warn(
        { expiresAt, file: this.#config.cert },
        `the node's certificate expires in ${days === 1 ? "a day" : `${days} days`} or less; renew the file, which needs no restart`,
      );
  }
}

/**
 * Why the node keeps its certificate instead of the next one, which others would refuse. Undefined if the next one is good, or if the one in
 * use will not be good until the next look at the files. Each look asks again.
 */
function renewalRefusal(next: TlsFiles, inUse: TlsFiles, nowMs: number): string | undefined {
  const isWorthKeeping = certificateRefusal({ ca: next.ca, cert: inUse.cert }, nowMs + LOOK_MS) === undefined;
  return isWorthKeeping ? certificateRefusal(next, nowMs) : undefined;
}

function isSame(a: TlsFiles, b: TlsFiles): boolean {
  return (["cert", "key", "ca", "clientCa"] as const).every((name) => {
    const [left, right] = [a[name], b[name]];
    return left === undefined || right === undefined ? left === right : left.equals(right);
  });
}

/** Names the file that cannot be used, and says why. Undefined if all can be used together. */
export function tlsFilesProblem({ ca, cert, clientCa, key }: TlsFiles, paths: TlsConfig): string | undefined {
  if (!isCertificate(ca)) return `${paths.ca} holds no certificate in PEM`;
  if (clientCa !== undefined && !isCertificate(clientCa))
    return `${paths.clientCa} holds no certificate in PEM`;
  return identityProblem(cert, key, [paths.cert, paths.key]);
}

function causeOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
