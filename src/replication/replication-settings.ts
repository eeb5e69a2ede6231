/** The settings of replication that operators and tests choose. */
export interface ReplicationSettings {
  /** Hints for a peer are kept this long, counted from its first loss; after that it needs a full sync. */
  readonly maxHintWindowMs: number;
  /** The most log that is kept for peers that are away, and for nobody else. */
  readonly hintBudgetBytes: number;
  /** Default time to live in milliseconds, by bucket. In other buckets values do not expire by default. */
  readonly defaultTtlsMs: ReadonlyMap<string, number>;
  /** By bucket: whether its writes are ordered by the clocks of their level's replicas; others as their level says. */
  readonly isOrdered?: ReadonlyMap<string, boolean>;
  /** The most siblings that a multi keeps before a put without context is refused. */
  readonly maxSiblings: number;
  /** A retry that comes this long after the first attempt still finds out what became of it. */
  readonly requestIdWindowMs: number;
  /** Entries of the log stay at least this long, for backups and watches. Default: as long as request ids. */
  readonly logWindowMs?: number;
  /** The most that this node takes of catch-ups; a part of it while live writes come. */
  readonly catchUpBytesPerSecond: number;
  /** Whether the copies that this node serves give way to its clients; see `LiveLoad`. Default: true. */
  readonly copiesGiveWay?: boolean;
  /** About the most rows and pointers that a page of a catch-up takes, and the rows of one of a watch. */
  readonly catchUpPageBytes: number;
  /** The most that this node holds for replicas of other nodes that are away. */
  readonly fallbackBytesMax: number;
  /** Milliseconds from the audit with one peer to that with the next. */
  readonly auditIntervalMs: number;
  /** The most partitions that the watches of this node may follow, all together. */
  readonly watchedPartitionsMax: number;
  /** The node has lost its disk, and its cluster has members that the first layout does not name. Default: false. */
  readonly isRejoining?: boolean;
}
