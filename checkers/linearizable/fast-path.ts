/** A single-pass fast path that accepts most linearizable register histories without a search. */
import { failCode, type History, infoCode, invokeCode, okCode } from '../../history/history.ts';
import { isPair, type Value } from '../../history/value.ts';
import type { Model } from '../models/model.ts';

/** Limits on process numbers, relative to the history's length. Beyond them, per-process arrays would be too large. */
const clientsPerLine = 4;
const clientsBase = 1 << 16;

/** Indexes into `fs`. */
const READ = 0;
const CAS = 2;
const fs: readonly string[] = ['read', 'write', 'cas'];

/**
 * Returns a flag per key, indexed by key id plus 1: 1 if the key's ops are certainly linearizable, and 0 if this pass
 * cannot tell. Returns undefined unless the model is a register that starts at nil and supports every op in the
 * history.
 *
 * The pass linearizes each op at its return, except that a pending write or cas is linearized just before the first op
 * that observes its value. Every op thus takes effect once, between its invocation and its return, so the order is a
 * linearization if all observations match. Runs in linear time unless many ops are pending on the same key.
 */
export function registerFastPath(history: History, model: Model): Uint8Array | undefined {
  const { length, types, processes, fIds, keyIds, fNames } = history;
  const { initial = null, nilReadIsUnknown = false } = model.options ?? {};
  if (model.isRegister !== true || model.options === undefined || initial !== null || nilReadIsUnknown)
    return undefined;
  const kindOfF = fNames.map((f) => (model.fs.includes(f) ? fs.indexOf(f) : -1));
  let clients = 0;
  for (let line = 0; line < length; line++) {
    const process = processes[line]!;
    if (process < 0) continue;
    if (kindOfF[fIds[line]!]! < 0) return undefined;
    if (process >= clients) clients = process + 1;
  }
  if (clients > clientsBase + clientsPerLine * length) return undefined;

  const { pairs } = history;
  const accepted = new Uint8Array(history.keys.length + 1).fill(1);
  const currentValue = new Array<Value>(accepted.length).fill(null);
  // Each process's pending write or cas, and whether it has taken effect. Pending ops form a linked list per key.
  const pendingLine = new Int32Array(clients).fill(-1);
  const isApplied = new Uint8Array(clients);
  const next = new Int32Array(clients);
  const previous = new Int32Array(clients);
  const firstPending = new Int32Array(accepted.length).fill(-1);

  const unlink = (process: number, key: number): void => {
    const [before, after] = [previous[process]!, next[process]!];
    if (before >= 0) next[before] = after;
    else firstPending[key] = after;
    if (after >= 0) previous[after] = before;
    pendingLine[process] = -1;
  };
  const writtenBy = (line: number): Value => {
    const value = history.value(line);
    return kindOfF[fIds[line]!] === CAS ? (value as readonly Value[])[1]! : value;
  };
  const apply = (line: number, key: number): void => {
    currentValue[key] = writtenBy(line);
  };
  /** Whether the key holds the value. Linearizes a pending op if that makes it so. */
  const canObserve = (value: Value, key: number): boolean => {
    if (isSame(currentValue[key]!, value)) return true;
    for (let process = firstPending[key]!; process >= 0; process = next[process]!) {
      const line = pendingLine[process]!;
      if (isApplied[process] === 1 || !isSame(writtenBy(line), value)) continue;
      const isCas = kindOfF[fIds[line]!] === CAS;
      if (isCas && !isSame((history.value(line) as readonly Value[])[0]!, currentValue[key]!)) continue;
      apply(line, key);
      isApplied[process] = 1;
      return true;
    }
    return false;
  };

  for (let line = 0; line < length; line++) {
    const process = processes[line]!;
    if (process < 0) continue;
    const type = types[line]!;
    const invocation = type === invokeCode ? line : pairs[line]!;
    if (invocation < 0) return undefined;
    const kind = kindOfF[fIds[invocation]!]!;
    const key = keyIds[invocation]! + 1;
    if (type === invokeCode) {
      if (kind === CAS && !isPair(history.value(line))) return undefined;
      if (kind === READ) continue;
      // The process's previous op crashed. It could still take effect, but that case is left to the search.
      if (pendingLine[process]! >= 0) unlink(process, keyIds[pendingLine[process]!]! + 1);
      pendingLine[process] = line;
      isApplied[process] = 0;
      previous[process] = -1;
      next[process] = firstPending[key]!;
      if (firstPending[key]! >= 0) previous[firstPending[key]!] = process;
      firstPending[key] = process;
      continue;
    }
    if (type === infoCode || accepted[key] === 0) continue;
    if (kind === READ) {
      if (type === okCode && !canObserve(history.value(line), key)) accepted[key] = 0;
      continue;
    }
    const isPending = pendingLine[process] === invocation;
    const wasApplied = isApplied[process] === 1;
    if (isPending) unlink(process, key);
    if (!isPending || (type === failCode && wasApplied)) accepted[key] = 0;
    else if (type === failCode || wasApplied) continue;
    else if (kind === CAS && !canObserve((history.value(invocation) as readonly Value[])[0]!, key)) accepted[key] = 0;
    else apply(invocation, key);
  }
  return accepted;
}

/** A conservative equality test: equal lists and other compound values may compare as different. */
const isSame = (one: Value, other: Value): boolean => one === other && (one !== 0 || Object.is(one, other));
