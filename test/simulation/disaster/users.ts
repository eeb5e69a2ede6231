/** Adds each user once, and removes some. An acknowledged change stays if a node that knew of it has lost nothing. At rest, all nodes agree. */
import type { AccessChange } from "../../../src/access/index.js";
import type { RunningNode } from "../../../src/simulator/index.js";
import type { Client, Scene } from "./scene.js";

interface User {
  readonly name: string;
  isThere: boolean;
  /** The nodes that had the last change when it was acknowledged. */
  witnesses: readonly RunningNode[];
}

export class Users implements Client {
  readonly #scene: Scene;
  readonly #users: User[] = [];

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  step(node: RunningNode): void {
    const scene = this.#scene;
    if (!scene.random.chance(0.1)) return;
    const added = this.#users.filter(({ isThere, witnesses }) => isThere && witnesses.length > 0);
    if (added.length > 0 && scene.random.chance(0.4)) {
      const user = scene.random.oneOf(added);
      return this.#change(node, user, { kind: "remove-user", name: user.name });
    }
    const name = `user-${this.#users.length}`;
    const user = { name, isThere: true, witnesses: [] };
    this.#users.push(user);
    this.#change(node, user, { kind: "add-user", user: { name, id: name, passwordHash: undefined } });
  }

  check(): number {
    const { dead, harmed, living } = this.#scene;
    const fingerprints = new Set(living.map(({ api }) => api.access?.fingerprint));
    if (fingerprints.size > 1 || fingerprints.has(undefined))
      throw new Error("the nodes do not agree on their users");
    const bound = this.#users.filter(({ witnesses }) =>
      witnesses.some((node) => !harmed.has(node) && !dead.has(node)),
    );
    for (const { isThere, name } of bound)
      if (isThere !== (living[0]?.api.access?.user(name) !== undefined))
        throw new Error(`${name} is ${isThere ? "lost" : "back"}`);
    return bound.length;
  }

  #change({ api }: RunningNode, user: User, change: AccessChange): void {
    user.isThere = change.kind === "add-user";
    user.witnesses = [];
    api.changeAccess(change, (outcome) => {
      if (outcome.kind === "failed") return;
      const told = api.layout.members
        .map(({ nodeId }) => nodeId)
        .filter((nodeId) => !outcome.lacking.includes(nodeId));
      user.witnesses = this.#scene.living.filter(({ member }) => told.includes(member.nodeId));
    });
  }
}
