/**
 * Leftovers are the rows that an interrupted copy has brought. The next copy need not send them again: the receiver offers their digests
 * page by page, and the source leaves out each row of its snapshot that has one of them. The receiver removes all other leftovers.
 *
 * So the partition ends up with exactly the bytes of the last snapshot, and nothing has to be known about the leftovers. They may be of any
 * source and age, have gaps, or be damaged. To go on behind the last key would need more trust: a source verifies what it has read only
 * at the end, and its log does not tell which rows were repaired since.
 */
import {
  CodecError,
  type ComparedRows,
  entryDigest,
  LEFTOVERS_MAX,
  type LeftoverOffer,
  type StoredEntry,
} from "../codec/index.js";
import { knob } from "../runtime/index.js";
import { type GroupCommit, rowRange, type StoreKey, storedRowsAfter } from "../storage/index.js";

const FIRST_OFFER_ROWS = 256;
const OFFER_BYTES = 256 * 1024;
/** The source decides how far a page reaches. So an offer has a few more rows than the last page has passed. */
const OFFER_GROWTH = 1.25;
const OFFER_ROWS_MIN = 32;

/** The receiver's way through its leftovers, for one copy. */
export class LeftoverRows {
  readonly #partition: number;
  readonly #commit: GroupCommit;
  /** The leftovers up to this key are settled. */
  #after: Buffer | undefined;
  /** The next ones. Undefined until they are read. */
  #offered: readonly StoredEntry[] | undefined;
  #count = FIRST_OFFER_ROWS;

  constructor(partition: number, commit: GroupCommit) {
    this.#partition = partition;
    this.#commit = commit;
  }

  get areSettled(): boolean {
    return this.#offered?.length === 0;
  }

  /** The offer for the next request, once `read` has called back. Undefined if all leftovers are settled. */
  get offer(): LeftoverOffer | undefined {
    const offered = this.#offered ?? [];
    const last = offered.at(-1);
    return last && { upTo: last[0], digests: offered.map(entryDigest) };
  }

  /** Reads the next leftovers, unless the last offer is still open. There is no call if the disk fails first. */
  read(done: () => void): void {
    if (this.#offered !== undefined) return done();
    const most = { entries: knob("copy-offer-rows", this.#count), bytes: knob("page-bytes", OFFER_BYTES) };
    this.#commit.snapshot([rowRange(this.#partition)], (snapshot) =>
      snapshot.scanBytes(storedRowsAfter(this.#partition, this.#after), most, (entries) =>
        // A leftover that the disk had skipped would stay in the partition.
        snapshot.verify(() => {
          snapshot.close();
          this.#offered = entries;
          done();
        }),
      ),
    );
  }

  /**
   * Removes the leftovers that the source has passed and does not have, and returns those that it has. Throws `CodecError` if the
   * comparison is not of the open offer.
   */
  settle({ areSame, upTo }: ComparedRows): StoredEntry[] {
    const offered = this.#offered ?? [];
    const last = offered.at(-1);
    if (last === undefined || areSame.length !== offered.length || upTo.compare(last[0]) > 0)
      throw new CodecError("the source has compared other rows than were offered");
    const passed = offered.filter(([key]) => key.compare(upTo) <= 0);
    for (const [at, [key]] of passed.entries())
      if (!areSame[at]) this.#commit.put(key.toString("latin1") as StoreKey, undefined);
    this.#after = upTo;
    this.#offered = undefined;
    this.#count = Math.min(LEFTOVERS_MAX, Math.floor(passed.length * OFFER_GROWTH) + OFFER_ROWS_MIN);
    return passed.filter((_, at) => areSame[at]);
  }
}

/** The source's side: which of its rows the receiver lacks, and for each offered leftover, whether it is among these rows. */
export function compareWithOffer(
  rows: readonly StoredEntry[],
  { digests }: LeftoverOffer,
): { readonly lacking: StoredEntry[]; readonly areSame: boolean[] } {
  const places = new Map(digests.map((digest, at) => [digest, at]));
  const areSame = digests.map(() => false);
  const lacking: StoredEntry[] = [];
  for (const row of rows) {
    const at = places.get(entryDigest(row));
    if (at === undefined) lacking.push(row);
    else areSame[at] = true;
  }
  return { lacking, areSame };
}
