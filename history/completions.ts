/**
 * Checks that completions match their invocations. In a corrupted file, lines paired by process may be different ops.
 */
import { updateOps } from './answers.ts';
import { withArticle } from './display.ts';
import { type History, okCode } from './history.ts';
import { HistoryError } from './malformed.ts';
import { formatValue, isArray, isPair, nameOf, type Value, valuesEqual } from './value.ts';

/** Micro-ops whose completion adds a result: a read value or a message offset. A delete may add nil. */
const observingMicroOps = new Set(['r', 'read', 'rp', 'send', 'delete']);

/**
 * Throws a HistoryError if a completion's `f` or key differs from its invocation's, or if a successful update (see
 * `updateOps`) or updating micro-op completes with a different value. A nil value always matches. An add may return
 * whether it changed the set, or its element if it was invoked with nil. Requires a well-paired history (see
 * `validatePairing`) and takes linear time.
 */
export function validateCompletions(history: History, file = 'history'): void {
  if (history.packed !== undefined) return;
  for (const invocation of history.clientInvocations()) {
    const completion = history.completionOf(invocation);
    if (completion < 0) continue;
    const isSame =
      history.fIds[invocation] === history.fIds[completion] &&
      history.keyIds[invocation] === history.keyIds[completion];
    if (isSame && (history.isNil(completion) || history.hasSameValue(invocation, completion))) continue;
    const what = mismatch(history, invocation, completion);
    if (what === undefined) continue;
    const invoked = `which began on line ${history.line(invocation)}`;
    throw new HistoryError(`${what}, ${invoked}`, completion, file, history.line(completion));
  }
}

/** Describes how a completion differs from its invocation. Returns undefined if they match. */
function mismatch(history: History, invocation: number, completion: number): string | undefined {
  const f = history.f(invocation);
  const ended = history.f(completion);
  if (ended !== f) return `${ended} completes ${withArticle(f)}`;
  if (history.keyIds[invocation] !== history.keyIds[completion]) {
    return 'the completion has a different key from its invocation';
  }
  if (history.types[completion] !== okCode) return undefined;
  const given = history.value(invocation);
  const returned = history.value(completion);
  if (returned === null || given === returned) return undefined;
  if (f === 'txn') return transactionMismatch(given, returned);
  if (!updateOps.has(f) || valuesEqual(given, returned)) return undefined;
  // In the monotonic workload, an add has no argument and returns the new row.
  if (f === 'add' && (given === null || saysWhetherAdded(given, returned))) return undefined;
  return `ok completes the ${f} of ${formatValue(given, 40)} with ${formatValue(returned, 40)}`;
}

/** Whether the result is a boolean, alone or paired with the element. */
const saysWhetherAdded = (given: Value, returned: Value): boolean =>
  typeof returned === 'boolean' ||
  (isPair(returned) && typeof returned[1] === 'boolean' && valuesEqual(given, returned[0]));

function transactionMismatch(given: Value, returned: Value): string | undefined {
  if (!isArray(given) || !isArray(returned)) return undefined;
  if (given.length !== returned.length) {
    return `ok completes a txn of ${given.length} micro-ops with ${returned.length}`;
  }
  for (let i = 0; i < given.length; i++) {
    const [asked, done] = [given[i]!, returned[i]!];
    if (!isArray(asked) || !isArray(done) || valuesEqual(asked, done)) continue;
    const f = nameOf(asked[0]);
    if (f === 'poll' && nameOf(done[0]) === f) continue;
    const sameTarget = f !== undefined && f === nameOf(done[0]) && valuesEqual(asked[1] ?? null, done[1] ?? null);
    if (sameTarget && observingMicroOps.has(f)) continue;
    return `ok completes the micro-op ${formatValue(asked, 40)} of a txn with ${formatValue(done, 40)}`;
  }
  return undefined;
}
