/** Asks the person at the terminal whether something is really to be lost. */
import { createInterface } from "node:readline/promises";
import { failed, usageError } from "./failure.js";

/** Throws unless the person types the name of what is to be removed. */
export async function confirmRemoval(name: string): Promise<void> {
  await confirmTyped(`This cannot be undone. Type ${name} to remove it for ever: `, name);
}

/** Throws unless the person types this word before `signal` aborts. */
export async function confirmTyped(question: string, word: string, signal?: AbortSignal): Promise<void> {
  requireTerminal();
  const terminal = createInterface({ input: process.stdin, output: process.stderr, signal });
  // Ctrl-C closes it, and leaves the question without an answer.
  const closed = new AbortController();
  terminal.once("close", () => closed.abort());
  try {
    const typed = await terminal.question(question, { signal: closed.signal }).catch(() => "");
    if (typed.trim() !== word) throw failed(`${word} was not typed; nothing was changed`);
  } finally {
    terminal.close();
  }
}

/** Throws if nobody can be asked. */
export function requireTerminal(): void {
  if (!process.stdin.isTTY)
    throw usageError("this cannot be undone: confirm with --yes, or run the command in a terminal");
}
