/** Queries about the ops in a history. */
import { type History, okCode } from '../history/history.ts';
import { entriesOf, fieldOf } from '../history/value.ts';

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

/** Whether every op except reads has `from` and `to` fields, which identifies a bank regardless of op names. */
export function isBankHistory(history: History): boolean {
  let moves = 0;
  for (const line of history.clientInvocations()) {
    if (history.f(line) === 'read') continue;
    const value = history.value(line);
    if (fieldOf(value, 'from') === undefined || fieldOf(value, 'to') === undefined) return false;
    moves++;
  }
  return moves > 0;
}

/** Whether some op returned a map. */
export const returnsMaps = (history: History): boolean =>
  history.clientInvocations().some((line) => {
    const completion = history.completionOf(line);
    return (
      completion >= 0 && history.types[completion] === okCode && entriesOf(history.value(completion)) !== undefined
    );
  });
