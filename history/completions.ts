/**
 * Checks that completions match their invocations. In a corrupted file, lines paired by process may be different ops.
 */

import { withArticle } from './display.ts';
import { type History, invokeCode, okCode } from './history.ts';
import { HistoryError } from './malformed.ts';
import { OpenCalls } from './open-calls.ts';
import { updateOps } from './responses.ts';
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
    const message = mismatch(history, invocation, completion);
    if (message === undefined) continue;
    const invoked = `which began on line ${history.line(invocation)}`;
    throw new HistoryError(`${message}, ${invoked}`, completion, file, history.line(completion));
  }
}

/** Describes how a completion differs from its invocation. Returns undefined if they match. */
function mismatch(history: History, invocation: number, completion: number): string | undefined {
  const f = history.f(invocation);
  const completedF = history.f(completion);
  if (completedF !== f) return `${completedF} completes ${withArticle(f)}`;
  if (history.keyIds[invocation] !== history.keyIds[completion]) {
    return 'the completion has a different key from its invocation';
  }
  if (history.types[completion] !== okCode) return undefined;
  const argument = history.value(invocation);
  const returned = history.value(completion);
  if (returned === null || argument === returned) return undefined;
  if (f === 'txn') return transactionMismatch(argument, returned);
  if (!updateOps.has(f) || valuesEqual(argument, returned)) return undefined;
  // In the monotonic workload, an add has no argument and returns the new row.
  if (f === 'add' && (argument === null || saysWhetherAdded(argument, returned))) return undefined;
  return `ok completes the ${f} of ${formatValue(argument, 40)} with ${formatValue(returned, 40)}`;
}

/** Whether the result is a boolean, alone or paired with the element. */
const saysWhetherAdded = (argument: Value, returned: Value): boolean =>
  typeof returned === 'boolean' ||
  (isPair(returned) && typeof returned[1] === 'boolean' && valuesEqual(argument, returned[0]));

function transactionMismatch(argument: Value, returned: Value): string | undefined {
  if (!isArray(argument) || !isArray(returned)) return undefined;
  if (argument.length !== returned.length) {
    return `ok completes a txn of ${argument.length} micro-ops with ${returned.length}`;
  }
  for (let i = 0; i < argument.length; i++) {
    const [requested, completed] = [argument[i]!, returned[i]!];
    if (!isArray(requested) || !isArray(completed) || valuesEqual(requested, completed)) continue;
    const f = nameOf(requested[0]);
    if (f === 'poll' && nameOf(completed[0]) === f) continue;
    const sameTarget =
      f !== undefined && f === nameOf(completed[0]) && valuesEqual(requested[1] ?? null, completed[1] ?? null);
    if (sameTarget && observingMicroOps.has(f)) continue;
    return `ok completes the micro-op ${formatValue(requested, 40)} of a txn with ${formatValue(completed, 40)}`;
  }
  return undefined;
}

/**
 * Throws a HistoryError if a client completes an op that it did not invoke, or invokes one while another is open. An
 * invocation need not complete. `file` is the name used in messages.
 */
export function validatePairing(history: History, file = 'history'): void {
  if (history.isPaired) return;
  const open = new OpenCalls(history.processes);
  for (let i = 0; i < history.length; i++) {
    if (!history.isClient(i)) continue;
    const process = history.processes[i]!;
    const invocation = open.get(process);
    const completes = history.types[i] !== invokeCode;
    if (completes && invocation < 0) {
      const message = `process ${process} completes "${history.f(i)}" with ${history.type(i)} but has no open invocation`;
      throw new HistoryError(message, i, file, history.line(i));
    }
    if (!completes && invocation >= 0) {
      const earlier = `its "${history.f(invocation)}" on line ${history.line(invocation)} is still open`;
      throw new HistoryError(`process ${process} invokes "${history.f(i)}" while ${earlier}`, i, file, history.line(i));
    }
    if (completes) open.close(process);
    else open.open(process, i);
  }
}
