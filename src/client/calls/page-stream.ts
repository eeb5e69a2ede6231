/** Reads a gRPC stream page by page, with a time limit for each page and no more than one page in memory. */
import {
  type CallOptions,
  type ClientReadableStream,
  InterceptingCall,
  type Interceptor,
} from "@grpc/grpc-js";
import { onceUnanswered } from "../connection/answer-timer.js";
import { AtollError } from "../errors/atoll-error.js";
import { onAbort } from "../options/on-abort.js";

/** Opens the stream with these options. They have no deadline, because each page has its own. */
export type OpenStream<Page> = (options: CallOptions) => ClientReadableStream<Page>;

/** How long to wait for one page, and what ends the wait. */
interface PagePatience {
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  /** Whenever the time is over, this says how much longer to wait. It must come to 0 or less in the end. */
  readonly moreMs?: () => number;
}

/** The longest wait for a node to end a stream whose last page has come. */
const END_MS = 1_000;

/** `next` rejects with this if no page came in time. Either the node is silent, or it waits for a quorum. */
export class PageTimeout extends Error {}

/**
 * Turns the rejection of the first `next` into the error of the call. A timeout means that the call waited until its
 * deadline.
 */
export function firstPageError(thrown: unknown): AtollError {
  if (!(thrown instanceof PageTimeout)) return AtollError.from(thrown);
  return new AtollError({
    code: "DEADLINE_EXCEEDED",
    reason: undefined,
    message: "the deadline passed before a node answered with a page",
  });
}

/**
 * Whether a stream has ended because the token with which it signed in has expired, or it or its key was removed. The next
 * stream signs in with the present token, and fails if the program has not renewed it.
 */
export function hasSignInExpired({ metadata, reason }: AtollError): boolean {
  return reason === "NOT_SIGNED_IN" && metadata.token === "expired";
}

/**
 * Reads one gRPC stream page by page. By itself, gRPC would buffer sixteen messages. Here, one page is kept back until
 * it is asked for. Until then, no other page is taken from the connection, and flow control stops the server.
 */
export class PageStream<Page> {
  readonly #call: ClientReadableStream<Page>;
  /** Passes on a page that arrived before it was asked for. */
  #held: (() => void) | undefined;
  #isAsked = false;
  #settle: ((outcome: Page | undefined | Error) => void) | undefined;
  #end: { readonly error: Error | undefined } | undefined;
  #isCancelled = false;
  #finishing: NodeJS.Timeout | undefined;

  constructor(open: OpenStream<Page>) {
    this.#call = open({ interceptors: [this.#gate] });
    this.#call.on("data", (page: Page) => this.#settled(page));
    this.#call.on("error", (error) => this.fail(error));
    this.#call.on("end", () => this.#ended(undefined));
  }

  /**
   * Returns the next page, or undefined after the last one. Call it again only after it has settled. @throws
   * PageTimeout, or the error that ended the stream
   */
  async next({ moreMs, timeoutMs, signal }: PagePatience): Promise<Page | undefined> {
    let unheed: (() => void) | undefined;
    let stopTimer: (() => void) | undefined;
    try {
      return await new Promise<Page | undefined>((resolve, reject) => {
        const abort = (): void => reject(AtollError.cancelled(signal?.reason));
        if (signal?.aborted === true) return abort();
        unheed = signal === undefined ? undefined : onAbort(signal, abort);
        const timeIsOver = (): void => {
          const waitMs = moreMs?.() ?? 0;
          if (waitMs > 0) stopTimer = onceUnanswered(waitMs, timeIsOver);
          else reject(new PageTimeout("no page came in time"));
        };
        stopTimer = onceUnanswered(timeoutMs, timeIsOver);
        this.#settle = (outcome) => (outcome instanceof Error ? reject(outcome) : resolve(outcome));
        this.#ask();
      });
    } finally {
      this.#settle = undefined;
      stopTimer?.();
      unheed?.();
    }
  }

  /** Whether this side ended the stream before its last page. */
  get isCancelled(): boolean {
    return this.#isCancelled;
  }

  /** Ends the stream and tells the server to stop. Further calls do nothing. */
  cancel(): void {
    this.#isCancelled ||= this.#end === undefined;
    this.#ended(undefined);
    this.#call.cancel();
    // gRPC tells how a call has ended only once its last message was taken.
    const pass = this.#held;
    this.#held = undefined;
    pass?.();
  }

  /**
   * Lets a stream end by itself whose last page has come. To cancel it would be a reset, and HTTP/2 servers close connections with many of
   * those.
   */
  finish(): void {
    if (this.#end !== undefined) return;
    this.#finishing = setTimeout(() => this.cancel(), END_MS);
  }

  /** Ends the stream, and rejects a pending `next` with this error. */
  fail(error: Error): void {
    this.#ended(error);
    this.cancel();
  }

  #ask(): void {
    if (this.#held !== undefined) {
      const pass = this.#held;
      this.#held = undefined;
      pass();
    } else if (this.#end !== undefined) this.#settled(this.#end.error);
    else this.#isAsked = true;
  }

  #settled(outcome: Page | undefined | Error): void {
    const settle = this.#settle;
    this.#settle = undefined;
    settle?.(outcome);
  }

  #ended(error: Error | undefined): void {
    if (this.#end !== undefined) return;
    clearTimeout(this.#finishing);
    this.#end = { error };
    this.#settled(error);
  }

  /** gRPC takes the next message only after this has passed on the one before. */
  readonly #gate: Interceptor = (options, nextCall) =>
    new InterceptingCall(nextCall(options), {
      start: (metadata, _listener, next) =>
        next(metadata, {
          onReceiveMessage: (message, pass) => {
            if (!this.#isAsked && this.#end === undefined) {
              this.#held = () => pass(message);
              return;
            }
            this.#isAsked = false;
            pass(message);
          },
        }),
    });
}
