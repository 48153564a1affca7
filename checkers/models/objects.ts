/** Splits a history into one object per key. */

import { failCode, type History, invokeCode, okCode } from '../../history/history.ts';
import { isRefusal } from '../../history/refusal.ts';
import type { Value } from '../../history/value.ts';
import { type Calls, CRASHED, REFUSED, RETURNED } from './calls.ts';

/** The fate of a call that is omitted, usually because it failed. */
const NO_CALL = -1;

/**
 * The objects of a history, in order of first appearance. An object's calls are built on demand, so memory stays
 * proportional to the number of lines even with millions of objects.
 */
export type Objects = ReturnType<typeof objectsOf>;

/**
 * Splits a history by key in linear time. Linearizability is local (Herlihy and Wing 1990, section 3.1), so a history
 * is linearizable if each object's history is. Ops without a key form one object with the key null.
 *
 * Failed calls did not take effect and are omitted. With `observeFailedCas`, a cas that failed with
 * `precondition-failed` is kept as an observation. `isAccepted`, indexed by key id plus 1, flags keys whose calls can be
 * skipped.
 */
export function objectsOf(history: History, observeFailedCas = false, isAccepted?: Uint8Array) {
  const { length, keyIds, pairs } = history;
  const invocations = history.clientInvocations();
  /** Each call's outcome, indexed by invocation line. */
  const outcomeOf = new Int8Array(length).fill(NO_CALL);
  const objectOfKey = new Int32Array(history.keys.length + 1).fill(-1);
  const keys: Value[] = [];
  const counts = new Int32Array(history.keys.length + 2);
  for (const line of invocations) {
    const key = keyIds[line]! + 1;
    if (objectOfKey[key] === -1) objectOfKey[key] = keys.push(key === 0 ? null : history.keys[key - 1]!) - 1;
    if (isAccepted?.[key] === 1) continue;
    const outcome = outcomeOfCall(history, line, pairs[line]!, observeFailedCas);
    outcomeOf[line] = outcome;
    if (outcome !== NO_CALL) counts[objectOfKey[key]! + 1]! += outcome === CRASHED ? 1 : 2;
  }
  for (let object = 0; object < keys.length; object++) counts[object + 1]! += counts[object]!;
  const offsets = counts.slice(0, keys.length + 1);
  /**
   * The invocation and return lines, grouped by object and ascending in each group. `offsets` holds the group offsets.
   */
  const lines = new Int32Array(offsets[keys.length]!);
  for (let line = 0; line < length; line++) {
    const isInvocation = history.types[line] === invokeCode;
    const invocation = isInvocation ? line : pairs[line]!;
    if (invocation < 0) continue;
    const outcome = outcomeOf[invocation]!;
    if (outcome === NO_CALL || (!isInvocation && outcome === CRASHED)) continue;
    lines[counts[objectOfKey[keyIds[invocation]! + 1]!]!++] = line;
  }
  /** The total number of client invocations, including failed ones. */
  const ops = invocations.length;
  return {
    keys,
    ops,
    get events() {
      return events();
    },
    get calls() {
      return calls();
    },
    hasNoCalls,
    callsOn,
  };

  /** The total number of invocations and returns. */
  function events(): number {
    return lines.length;
  }

  /** Builds the calls of every object at once. */
  function calls(): readonly Calls[] {
    return keys.map((_, object) => callsOn(object));
  }

  /** Whether the object has no calls to check. */
  function hasNoCalls(object: number): boolean {
    return offsets[object] === offsets[object + 1];
  }

  function callsOn(object: number): Calls {
    const { pairs, types, processes } = history;
    const grouped = lines.subarray(offsets[object]!, offsets[object + 1]!);
    let length = 0;
    for (let i = 0; i < grouped.length; i++) if (types[grouped[i]!] === invokeCode) length++;
    const invocation = new Int32Array(length);
    const completion = new Int32Array(length);
    const fate = new Uint8Array(length);
    const process = new Int32Array(length);
    const f = new Array<string>(length);
    const input = new Array<Value>(length);
    const output = new Array<Value>(length);
    const events = new Int32Array(grouped.length);
    // The pending calls. There are few, and the one that returns is usually near the end, so a backward scan is cheap.
    const pending: number[] = [];
    let call = 0;
    for (let i = 0; i < grouped.length; i++) {
      const line = grouped[i]!;
      if (types[line] !== invokeCode) {
        let index = pending.length - 1;
        while (completion[pending[index]!] !== line) index--;
        events[i] = pending[index]! * 2 + 1;
        pending[index] = pending[pending.length - 1]!;
        pending.length--;
        continue;
      }
      const outcome = outcomeOf[line]!;
      invocation[call] = line;
      completion[call] = pairs[line]!;
      fate[call] = outcome;
      process[call] = processes[line]!;
      f[call] = history.f(line);
      input[call] = history.value(line);
      output[call] = outcome === RETURNED ? history.value(pairs[line]!) : null;
      events[i] = call * 2;
      if (outcome !== CRASHED) pending.push(call);
      call++;
    }
    return { length, invocation, completion, fate, process, f, input, output, events };
  }
}

function outcomeOfCall(history: History, line: number, completion: number, observeFailedCas: boolean): number {
  const type = completion < 0 ? undefined : history.types[completion];
  if (type === okCode) return RETURNED;
  if (type !== failCode) return CRASHED;
  return observeFailedCas && history.f(line) === 'cas' && isRefusal(history.error(completion)) ? REFUSED : NO_CALL;
}
