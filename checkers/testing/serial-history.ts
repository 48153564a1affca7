/** Large histories that are valid under every consistency model, for tests. */
import { randomStream } from '../../harness/support/random.ts';
import type { History } from '../../history/history.ts';
import { HistoryBuilder } from '../../history/history-builder.ts';
import type { Value } from '../../history/value.ts';

export interface SerialShape {
  /** Transactions of five micro-ops on registers or lists, or single ops on registers. */
  readonly workload: 'rw-register' | 'list-append' | 'register';
  readonly ops: number;
  readonly sessions: number;
  /** Keys in use at a time. A list is replaced by a new one once it is long. */
  readonly keys: number;
  /** With real time, the ops of up to ten sessions overlap. Without it, the sessions are listed one after another. */
  readonly realTime: boolean;
  /** Whether the micro-ops of a transaction are all on different keys. */
  readonly distinctKeys?: boolean;
}

const listLengthMax = 16;
const overlapMax = 10;

/** Executes random ops one at a time. */
export function serialHistory({ workload, ops, sessions, keys, realTime, distinctKeys }: SerialShape): History {
  const random = randomStream(1, 'serial');
  const held = new Map<number, Value>();
  const retired = new Int32Array(keys);
  const used = new Set<number>();
  let written = 0;
  const microOp = (): readonly [f: string, key: number, value: Value] => {
    let slot = random.below(keys);
    while (distinctKeys && used.has(slot)) slot = random.below(keys);
    used.add(slot);
    const key = slot + keys * retired[slot]!;
    if (random.chance(1, 2)) return ['r', key, held.get(key) ?? null];
    if (workload !== 'list-append') {
      held.set(key, ++written);
      return ['w', key, written];
    }
    const list = [...((held.get(key) ?? []) as readonly Value[]), ++written];
    held.set(key, list);
    if (list.length === listLengthMax) retired[slot]!++;
    return ['append', key, written];
  };
  const executed = Array.from({ length: ops }, () => {
    const process = random.below(sessions);
    used.clear();
    if (workload !== 'register') return { process, f: 'txn', value: Array.from({ length: 5 }, microOp) };
    const [f, key, value] = microOp();
    return { process, f: f === 'r' ? 'read' : 'write', key, value };
  });
  if (!realTime) executed.sort((a, b) => a.process - b.process);

  const builder = new HistoryBuilder();
  builder.realTime = realTime;
  const open: typeof executed = [];
  const record = (op: (typeof executed)[number], type: 'invoke' | 'ok'): void =>
    builder.push({
      ...op,
      type,
      time: builder.length,
      ...(type === 'invoke' && op.f === 'read' ? { value: null } : {}),
    });
  for (const op of executed) {
    const own = open.findIndex(({ process }) => process === op.process);
    if (own >= 0 || open.length === (realTime ? overlapMax : 1)) {
      record(open.splice(own >= 0 ? own : random.below(open.length), 1)[0]!, 'ok');
    }
    record(op, 'invoke');
    open.push(op);
  }
  for (const op of open) record(op, 'ok');
  return builder.build();
}
