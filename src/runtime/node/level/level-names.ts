/** How LevelDB names the files of a store. Tables, logs and MANIFESTs take their numbers from one sequence. */

/** Early versions of LevelDB gave tables the ending `sst`, and it still reads those. */
export function isTable(name: string): boolean {
  return /^\d+\.(?:ldb|sst)$/.test(name);
}

export function isLog(name: string): boolean {
  return /^\d+\.log$/.test(name);
}

export function isManifest(name: string): boolean {
  return /^MANIFEST-\d+$/.test(name);
}

export function isTableOrLog(name: string): boolean {
  return isTable(name) || isLog(name);
}

/** Of a table, a log or a MANIFEST. */
export function numberOf(name: string): number {
  return Number(/\d+/.exec(name)?.[0]);
}

export function tableName(number: number): string {
  return `${padded(number)}.ldb`;
}

export function logName(number: number): string {
  return `${padded(number)}.log`;
}

export function manifestName(number: number): string {
  return `MANIFEST-${padded(number)}`;
}

function padded(number: number): string {
  return String(number).padStart(6, "0");
}
