/**
 * The console on the admin port: the whole cluster on one page, as the node sees it that is asked. It only reads. Whoever may not read a
 * bucket does not see its keys here either.
 */
import { DataType } from "../../crdt/index.js";
import type { Page } from "../admin/http.js";
import { askCluster } from "../admin/status/cluster-reports.js";
import type { HostedNode } from "../host/node-host.js";
import { bucketProblem } from "../requests/address-decoding.js";
import { type Caller, refusalOf } from "../requests/caller.js";
import { isFailure } from "../requests/failure.js";
import { clusterView } from "./cluster-view.js";
import { type Html, html } from "./html.js";
import { keyView } from "./key-view.js";
import { CONTENT_SECURITY_POLICY, consolePage } from "./page.js";

interface ConsoleParts {
  readonly node: Pick<HostedNode, "layout" | "present" | "status">;
  readonly nodeId: string;
  readonly maxClockDriftMs: number;
  /**
   * Keys are shown to users alone. That must hold where the client port takes nobody without a certificate, because the admin
   * port asks for none.
   */
  readonly showsKeysToUsersOnly: boolean;
}

const COPIES_MS = 2_000;
const TYPES = new Map<string, DataType>(Object.entries(DataType));

const SIGN_IN =
  html`<p class="bad">Clients of this cluster need a certificate, and this port asks for none: sign in as a user to see keys.</p>`
    .text;

export class Console {
  readonly #parts: ConsoleParts;

  constructor(parts: ConsoleParts) {
    this.#parts = parts;
  }

  /** Undefined for a path that the console does not have. Never rejects. */
  answer(path: string, query: URLSearchParams, caller: Caller): Promise<Page> | undefined {
    switch (path) {
      case "/console":
        return Promise.resolve(page(consolePage(), { "content-security-policy": CONTENT_SECURITY_POLICY }));
      case "/console/now":
        return this.#cluster().then(({ text }) => page(text));
      case "/console/key":
        return this.#key(query, caller);
      default:
        return undefined;
    }
  }

  #cluster(): Promise<Html> {
    const { maxClockDriftMs, node, nodeId } = this.#parts;
    return new Promise((done) =>
      askCluster(node, nodeId, maxClockDriftMs, (state) =>
        done(isFailure(state) ? html`<p class="bad">${state.message}</p>` : clusterView(state, node.layout)),
      ),
    );
  }

  async #key(query: URLSearchParams, caller: Caller): Promise<Page> {
    const [type, bucket, key] = [TYPES.get(query.get("type") ?? ""), query.get("bucket"), query.get("key")];
    if (type === undefined || !bucket || !key)
      return page(html`<p class="bad">Name a type, a bucket and a key.</p>`.text, {}, 400);
    const problem = bucketProblem(bucket, "bucket");
    if (problem !== undefined) return page(html`<p class="bad">${problem.message}</p>`.text, {}, 400);
    const address = { type, bucket, key: Buffer.from(key) };
    const refusal = refusalOf(caller, { kind: "get", address, element: [] });
    if (refusal !== undefined) return page(html`<p class="bad">${refusal.message}</p>`.text, {}, 403);
    const { node, showsKeysToUsersOnly } = this.#parts;
    if (showsKeysToUsersOnly && caller.user === undefined) return page(SIGN_IN, {}, 401);
    const view = await new Promise<Html>((done) =>
      node.present.readCopies(address, COPIES_MS, (copies) => done(keyView(type, copies, Date.now()))),
    );
    return page(view.text);
  }
}

function page(body: string, headers: Readonly<Record<string, string>> = {}, code = 200): Page {
  const safe = { "x-content-type-options": "nosniff", "referrer-policy": "no-referrer", ...headers };
  return { code, type: "text/html; charset=utf-8", body, headers: safe };
}
