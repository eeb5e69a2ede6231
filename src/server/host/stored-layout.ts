/** Looks at the layout of the data in a folder, before a node runs on it. */
import { isBehindItsMark, originsToShow, readStoredLayout } from "../../node/index.js";
import type { Log, Store } from "../../runtime/index.js";
import { NodeDisk } from "../../runtime/node/index.js";
import type { Layout } from "../../topology/index.js";
import { hasStore } from "../config/cluster-layout.js";

export interface StoredLayout {
  readonly layout: Layout;
  /** What a Hello of the node would say of how far the members reach back. */
  readonly origins: Buffer | undefined;
  /** The store was damaged or went back in time, and may have lost a later layout. */
  readonly mayBeOld: boolean;
}

/**
 * Resolves to undefined if the folder has no layout, and rejects if the store cannot be opened. If the store needs a repair, the repair stays
 * marked as due, so the node still learns of it when it opens the store.
 */
export async function storedLayoutIn(dataFolder: string, log: Log): Promise<StoredLayout | undefined> {
  if (!hasStore(dataFolder)) return undefined;
  const disk = new NodeDisk(dataFolder, log);
  try {
    const [store, wasRepaired] = await new Promise<[Store, boolean]>((resolve, reject) =>
      disk.openStore((error, opened, isRepaired) =>
        opened === undefined ? reject(error) : resolve([opened, isRepaired]),
      ),
    );
    try {
      const layout = readStoredLayout(store);
      if (layout === undefined) return undefined;
      const mayBeOld = wasRepaired || isBehindItsMark(store, disk.mark);
      return { layout, origins: originsToShow(store, layout.version), mayBeOld };
    } finally {
      await new Promise<void>((resolve) => store.close(resolve));
    }
  } finally {
    disk.close();
  }
}
