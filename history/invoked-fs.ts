/** The names of the ops in a history. */
import type { History } from './history.ts';

/** Returns the distinct names of the ops that clients invoked, sorted. */
export function fsOf(history: History): readonly string[] {
  const [lines, isUsed] = [history.clientInvocations(), new Uint8Array(history.fNames.length)];
  for (let i = 0, unseen = isUsed.length; i < lines.length && unseen > 0; i++) {
    const id = history.fIds[lines[i]!]!;
    unseen -= 1 - isUsed[id]!;
    isUsed[id] = 1;
  }
  return history.fNames.filter((_, id) => isUsed[id] === 1).sort();
}

/** Whether every name in `fs` is one of `known`. */
export const isWithin = (fs: readonly string[], known: readonly string[]): boolean =>
  fs.every((f) => known.includes(f));
