/**
 * A client with a certificate, where nobody has to sign in and this node knows no user of the certificate's name. It may do
 * everything, as before there were users. As soon as the node knows such a user, the client is that user, on the streams that it
 * has open as well.
 */
import type { Scope, Verb } from "../../access/index.js";
import type { Failure } from "../../replication/index.js";
import type { Present } from "../host/node-host.js";
import type { Caller, Meter } from "../requests/caller.js";
import { USERS_UNKNOWN } from "./user-caller.js";

export class CertificateCaller implements Caller {
  readonly hasToken = false;
  readonly #anybody: Caller;
  readonly #findUser: () => Caller | undefined;
  readonly #node: Present<"absence" | "hasOldUsers">;
  #user: Caller | undefined;

  /** @param anybody a client that has not signed in */
  constructor(anybody: Caller, findUser: () => Caller | undefined, node: Present<"absence" | "hasOldUsers">) {
    this.#node = node;
    this.#anybody = anybody;
    this.#findUser = findUser;
  }

  get user(): string | undefined {
    return this.#present.user;
  }

  get meter(): Meter | undefined {
    return this.#present.meter;
  }

  signInProblem(): Failure | undefined {
    const caller = this.#present;
    return this.#usersProblem(caller) ?? caller.signInProblem();
  }

  refusal(verb: Verb, scope: Scope): Failure | undefined {
    const caller = this.#present;
    return this.#usersProblem(caller) ?? caller.refusal(verb, scope);
  }

  /** A stream outlives a node. The next node may have a user of this name, and show its users only once its peers have confirmed them. */
  #usersProblem(caller: Caller): Failure | undefined {
    if (caller !== this.#anybody) return undefined;
    const { absence, hasOldUsers } = this.#node.present;
    return hasOldUsers ? USERS_UNKNOWN : absence;
  }

  get #present(): Caller {
    this.#user ??= this.#findUser();
    return this.#user ?? this.#anybody;
  }
}
