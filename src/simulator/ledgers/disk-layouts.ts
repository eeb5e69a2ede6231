/**
 * Records the layouts that nodes store. A node goes by a layout only once it is on its disk, so each version appears here before it
 * has any effect.
 */
import { openUnlessDamaged } from "../../codec/index.js";
import type { WorldObserver } from "../../runtime/simulated/index.js";
import { metaKey, type StoreKey } from "../../storage/index.js";
import { decodeLayout, type Layout, layoutDifferences } from "../../topology/index.js";

type Batch = Parameters<WorldObserver["batchWritten"]>[1];
type Advanced = (previous: Layout, next: Layout, node: number) => void;

const LAYOUT_KEY = metaKey("layout");

/** The layout on a disk now. Undefined if there is none, or a damaged one. */
export function layoutOn(disk: { peek(key: StoreKey): Buffer | undefined }): Layout | undefined {
  const record = disk.peek(LAYOUT_KEY);
  return record && openLayout(record);
}

function openLayout(record: Buffer): Layout | undefined {
  return openUnlessDamaged(LAYOUT_KEY, record, (reader) => decodeLayout(reader.bytes()));
}

export class DiskLayouts {
  /** The first one that was stored of each version. */
  readonly #byVersion = new Map<number, Layout>();
  /** By member number, the id of the first node that had it. */
  readonly #owners = new Map<number, string>();
  readonly #wrong: string[] = [];
  readonly #advanced: Advanced;
  #latest: Layout | undefined;
  #last: { readonly record: Buffer; readonly layout: Layout | undefined } | undefined;

  /** @param advanced called when the first node stores a later layout than all before */
  constructor(advanced: Advanced) {
    this.#advanced = advanced;
  }

  /** The latest layout that any node has stored. */
  get latest(): Layout | undefined {
    return this.#latest;
  }

  /** Layouts that differ from another one of their version, give the number of a member to another node, or leave out the node that stores them. */
  get wrong(): readonly string[] {
    return this.#wrong;
  }

  /** Returns the layout that the batch stores, if any. */
  batchWritten(node: number, batch: Batch): Layout | undefined {
    const record = batch.findLast(({ key }) => key === LAYOUT_KEY)?.value;
    if (record === undefined) return undefined;
    // Every node stores each layout, and one look at it is enough.
    if (this.#last?.record.equals(record) !== true) {
      const layout = openLayout(record);
      this.#last = { record, layout };
      if (layout !== undefined) this.#add(node, layout);
    }
    const layout = this.#last?.layout;
    if (layout?.members.every(({ number }) => number !== node))
      this.#wrong.push(`node ${node} stores layout ${layout.version}, of which it is no member`);
    return layout;
  }

  #add(node: number, layout: Layout): void {
    const { members, version } = layout;
    const first = this.#byVersion.get(version);
    if (first !== undefined) {
      const [difference] = layoutDifferences(first, layout);
      if (difference !== undefined)
        this.#wrong.push(`node ${node} stores a second layout of version ${version}: ${difference}`);
      return;
    }
    this.#byVersion.set(version, layout);
    for (const { nodeId, number } of members) {
      const owner = this.#owners.get(number) ?? nodeId;
      this.#owners.set(number, owner);
      if (owner !== nodeId)
        this.#wrong.push(`layout ${version} gives number ${number} of ${owner} to ${nodeId}`);
    }
    // A removed node may start again with an older layout, which still includes it.
    const previous = this.#latest;
    if (previous !== undefined && version < previous.version) return;
    this.#latest = layout;
    if (previous !== undefined) this.#advanced(previous, layout, node);
  }
}
