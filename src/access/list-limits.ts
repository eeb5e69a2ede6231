/**
 * How long the list of users may get. It travels in one message, and each change writes all of it. What was removed leaves remains,
 * without which a member that was long away would bring it back. Nobody can remove those, so they must not lock users out.
 */

const MIB = 2 ** 20;
/** The limit of the list without the remains. */
const IN_USE_BYTES_MAX = MIB;

/**
 * The limits of the whole list, by what a change adds. What leaves remains for good is refused first, so that there is room for
 * tokens and passwords. Rights come second, because a user that is added again needs new ones. The last limit is half of the longest
 * frame that every version takes, because lists that grew apart are merged whatever their size.
 */
const LIMITS = {
  name: {
    bytes: 3 * MIB,
    of: "new names of users and buckets",
    wayOut: "use names again that the cluster has had before",
  },
  "right-or-setting": {
    bytes: 3.5 * MIB,
    of: "new rights and settings",
    wayOut: "use the same ones again, or remove users with many revoked rights and add them again",
  },
  other: {
    bytes: 4 * MIB,
    of: "all changes",
    wayOut: "remove users with many tokens or revoked rights and add them again",
  },
} as const;

export type Addition = keyof typeof LIMITS;

interface Size {
  readonly bytes: number;
  readonly bytesInUse: number;
}

/** Why a list may not change from one size to the other. A merge can take a list beyond any limit, so only growth is refused. */
export function sizeProblem(before: Size, after: Size, addition: Addition): string | undefined {
  if (after.bytes <= before.bytes) return undefined;
  const { bytes, of, wayOut } = LIMITS[addition];
  if (after.bytes > bytes)
    return `the list of users and settings of buckets, with the remains of all that was removed, would take more than ${bytes} bytes, the limit for ${of}: ${wayOut}`;
  if (after.bytesInUse > Math.max(IN_USE_BYTES_MAX, before.bytesInUse))
    return `the users, rights, tokens and settings of buckets that are in use would take more than ${IN_USE_BYTES_MAX} bytes: remove some first`;
  return undefined;
}
