/** Prints tables: aligned columns, two spaces between them, numbers to the right. */

export interface Column {
  readonly title: string;
  readonly align?: "left" | "right";
}

/** The lines of a table, without spaces at their ends. A row may be shorter than the columns. */
export function tableLines(columns: readonly Column[], rows: readonly (readonly string[])[]): string[] {
  const widths = columns.map(({ title }, at) =>
    rows.reduce((width, row) => Math.max(width, row[at]?.length ?? 0), title.length),
  );
  const line = (cells: readonly string[]): string =>
    columns
      .map(({ align }, at) => {
        const [cell, width] = [cells[at] ?? "", widths[at] ?? 0];
        return align === "right" ? cell.padStart(width) : cell.padEnd(width);
      })
      .join("  ")
      .trimEnd();
  return [line(columns.map(({ title }) => title)), ...rows.map(line)];
}

/** `name  value` lines, the values below each other. */
export function fieldLines(fields: readonly (readonly [name: string, value: string])[]): string[] {
  const width = Math.max(0, ...fields.map(([name]) => name.length));
  return fields.map(([name, value]) => `${name.padEnd(width)}  ${value}`.trimEnd());
}

/** 12,345 */
export function wholeNumber(value: number): string {
  return Math.round(value).toLocaleString("en-US");
}

/** 1 row, 12,345 rows */
export function counted(count: number, unit: string): string {
  return `${wholeNumber(count)} ${unit}${count === 1 ? "" : "s"}`;
}

/** Milliseconds as people read them: `0.4 ms`, `87 ms`, `12.3 s`, `4 min`, `3.1 h`. */
export function duration(ms: number): string {
  if (ms < 10) return `${ms.toFixed(1)} ms`;
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  if (ms < 60_000) return `${(ms / 1_000).toFixed(1)} s`;
  return ms < 3_600_000 ? `${Math.round(ms / 60_000)} min` : `${(ms / 3_600_000).toFixed(1)} h`;
}

const UNITS = ["KiB", "MiB", "GiB", "TiB"] as const;

/** 512 bytes, 1.5 KiB, 12 MiB */
export function sizeText(bytes: number): string {
  let size = bytes;
  let unit = "bytes";
  for (const larger of UNITS) {
    if (size < 1_024) break;
    size /= 1_024;
    unit = larger;
  }
  return `${unit === "bytes" || size >= 10 ? wholeNumber(size) : size.toFixed(1)} ${unit}`;
}
