/**
 * What operators set for a bucket while the cluster runs. All nodes know it, and it wins over their configuration files. Settings travel
 * as text, so a node of an earlier version passes on those that it does not know.
 */

/** By name, what a value has to look like. */
const SETTINGS = {
  /** The time to live of writes that name none, in milliseconds. */
  ttl: /^(?:never|[1-9]\d{0,14})$/,
  /** Whether a write of a register wins over all that was acknowledged before it began. */
  order: /^(?:true|false)$/,
  /** The consistency level of operations that name none. */
  level: /^(?:ONE|TWO|THREE|LOCAL_ONE|LOCAL_QUORUM|QUORUM|EACH_QUORUM|ALL)$/,
  /** The most siblings that a key of a multi keeps. */
  siblings: /^[1-9]\d{0,5}$/,
  /** Whether nodes log what last-write-wins discards. */
  conflict_log: /^(?:true|false)$/,
} as const;

/**
 * A reset is stored as this value, so that the later of a reset and another change stays. No setting may ever take it, because every
 * version passes over a value that a setting cannot have. An empty one would not do: earlier versions would apply it.
 */
export const RESET_VALUE = "-";

export type BucketSetting = keyof typeof SETTINGS;

/** By name. A setting that is not there is as the configuration says. */
export type BucketSettings = Readonly<Partial<Record<BucketSetting, string>>>;

/** Why a value cannot be set. An empty value puts the setting back to what the configuration says. */
export function settingProblem(name: string, value: string): string | undefined {
  const form = Object.entries(SETTINGS).find(([known]) => known === name)?.[1];
  if (form === undefined) return `there is no setting ${name}; there are ${Object.keys(SETTINGS).join(", ")}`;
  return value === "" || form.test(value) ? undefined : `${name} cannot be ${value}`;
}
