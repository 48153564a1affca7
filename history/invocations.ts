/** Supports histories that contain only completions, like Elle's introductory examples. */
import { type History, invokeCode } from './history.ts';
import { HistoryBuilder } from './history-builder.ts';
import { isTransaction, unnamedClient } from './op-draft.ts';
import { isArray, nameOf, type Value } from './value.ts';

/**
 * If a history has no invocations, inserts one before each completion, in linear time. Start times are unknown, so
 * `realTime` becomes false. Ops are then ordered only within a process, and not at all if they name none.
 */
export function withInvocations(history: History): History {
  let completions = 0;
  for (let i = 0; i < history.length; i++) {
    if (history.processes[i]! < 0) continue;
    if (history.types[i] === invokeCode) return history;
    completions++;
  }
  if (completions === 0) return history;
  const builder = new HistoryBuilder();
  const isNamed = ![...history.clientNames.values()].includes(unnamedClient);
  for (let i = 0; i < history.length; i++) {
    const original = history.op(i);
    const op = isNamed || !history.isClient(i) ? original : { ...original, process: i };
    if (history.isClient(i))
      builder.copy(history, i, { ...op, type: 'invoke', value: invocationValueOf(op.f, op.value) });
    builder.copy(history, i, op);
  }
  return history.rebuilt(builder).revised({ realTime: false });
}

const readFs = new Set(['r', 'read', 'get', 'dequeue', 'pop', 'drain', 'generate', 'poll']);

/** Reconstructs an invocation's value from its completion by erasing read results. */
function invocationValueOf(f: string, value: Value): Value {
  if (readFs.has(f)) return null;
  if (!isTransaction(value)) return value;
  return value.map((microOp) =>
    isArray(microOp) && readFs.has(nameOf(microOp[0])!) ? [microOp[0]!, microOp[1] ?? null, null] : microOp,
  );
}
