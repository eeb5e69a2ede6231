/**
 * How far a position in the logs may rise while a page of changes is taken one by one. A replica shows the dots of one actor in one
 * partition in order. So the position may rise to just before the first of them that belongs to a change which was not taken yet.
 *
 * The position never passes a dot of a row that is still to come, even if the row has a later dot. The next replica may lack that one.
 */

/** The counter to which the position of one actor in one partition rises. The SDK has its actors as decimal text. */
export interface Rise<ActorName> {
  readonly partition: number;
  readonly actor: ActorName;
  readonly counter: number;
}

interface DottedChange<ActorName> {
  readonly partition: number;
  readonly dots: readonly { readonly actor: ActorName; readonly counter: number | string }[];
}

/** Says for each change of one page how far the position rises once that change and all before it were taken. */
export function stepsOf<ActorName extends number | string>(
  changes: readonly DottedChange<ActorName>[],
): Rise<ActorName>[][] {
  /** By partition and actor, the counter up to which no later change has a dot. */
  const bounds = new Map<string, number>();
  for (const { dots, partition } of changes)
    for (const { actor, counter } of dots) {
      const name = `${partition}:${actor}`;
      bounds.set(name, Math.max(bounds.get(name) ?? 0, Number(counter)));
    }
  const stepOf = ({ dots, partition }: DottedChange<ActorName>): Rise<ActorName>[] => {
    const rises = new Map<string, Rise<ActorName>>();
    for (const { actor, counter } of dots) {
      const name = `${partition}:${actor}`;
      const bound = bounds.get(name) ?? 0;
      if (!rises.has(name)) rises.set(name, { partition, actor, counter: bound });
      bounds.set(name, Math.min(bound, Number(counter) - 1));
    }
    return [...rises.values()];
  };
  return changes.toReversed().map(stepOf).reverse();
}
