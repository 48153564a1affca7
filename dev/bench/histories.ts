/**
 * Generates single-register histories for benchmarks. Every client always has an op in flight. At each step, a random
 * client either applies its pending op, or completes it and invokes the next.
 */
import { randomStream } from '../../harness/random.ts';
import type { History } from '../../history/history.ts';
import { HistoryBuilder } from '../../history/history-builder.ts';
import type { Value } from '../../history/value.ts';

/**
 * The mix of ops, in equal shares:
 *
 * - `distinct`: reads and writes of unique values.
 * - `compare-and-set`: reads, writes, and cas of unique values. A cas expects the value that its client last saw.
 * - `few-values`: reads, writes, and cas of five random values.
 */
export type HistoryFamily = 'distinct' | 'compare-and-set' | 'few-values';

export interface HistoryShape {
  readonly family: HistoryFamily;
  readonly concurrency: number;
  /**
   * The number of invocations per thousand that end in `info`. Half have already taken effect, a quarter take effect
   * later, and a quarter never do.
   */
  readonly crashedPerMille: number;
  readonly invocations: number;
  /** Whether one read, 99% into the history, returns a value that was overwritten long before. */
  readonly stale: boolean;
  readonly seed: number;
}

interface PendingOp {
  readonly process: number;
  readonly f: 'read' | 'write' | 'cas';
  readonly input: Value;
  output: Value;
  applied: boolean;
  refused: boolean;
}

const fewValues = 5;

const nsPerLine = 100_000;

/** The age of a stale read's value, in writes. */
const staleWrites = 1000;

/** Generates a history deterministically. A cas that finds a different value fails with `precondition-failed`. */
export function generateHistory(shape: HistoryShape): History {
  const { family, concurrency, crashedPerMille, invocations, seed } = shape;
  const random = randomStream(seed, `history ${family}`);
  const builder = new HistoryBuilder();
  const clients: PendingOp[] = [];
  const lastSeenValues: Value[] = [];
  const crashedWrites: PendingOp[] = [];
  const pastValues: Value[] = [null];
  let state: Value = null;
  let invoked = 0;
  let lastWrittenValue = 0;
  let time = 0;
  let needsStaleRead = shape.stale;

  const nextTime = (): number => {
    time += nsPerLine;
    return time;
  };
  const setState = (value: Value): void => {
    state = value;
    pastValues.push(value);
    if (pastValues.length > staleWrites * 2) pastValues.splice(0, staleWrites);
  };
  const randomValue = (): Value => random.below(fewValues);
  const nextValue = (): Value => (family === 'few-values' ? randomValue() : ++lastWrittenValue);
  const invoke = (client: number, process: number): void => {
    const choice = random.below(family === 'distinct' ? 2 : 3);
    const f = choice === 0 ? 'read' : choice === 1 ? 'write' : 'cas';
    const expected = (): Value => (family === 'few-values' ? randomValue() : (lastSeenValues[client] ?? null));
    const input: Value = f === 'read' ? null : f === 'write' ? nextValue() : [expected(), nextValue()];
    clients[client] = { process, f, input, output: null, applied: false, refused: false };
    builder.push({ time: nextTime(), process, type: 'invoke', f, value: input });
    invoked++;
  };
  const apply = (op: PendingOp): void => {
    op.applied = true;
    if (op.f === 'read') op.output = state;
    else if (op.f === 'write') setState(op.input);
    else {
      const [expected, replacement] = op.input as readonly [Value, Value];
      if (state === expected) setState(replacement);
      else op.refused = true;
    }
  };
  const isStale = (op: PendingOp): boolean => needsStaleRead && op.f === 'read' && invoked >= invocations * 0.99;
  const staleValue = (): Value => {
    needsStaleRead = false;
    if (family !== 'few-values') return pastValues[Math.max(0, pastValues.length - staleWrites)]!;
    const recent = pastValues.slice(-2 * fewValues);
    const values = Array.from({ length: fewValues }, (_, value) => value);
    return values.sort((a, b) => recent.lastIndexOf(a) - recent.lastIndexOf(b))[0]!;
  };
  const complete = (client: number, op: PendingOp): void => {
    const { process, f, input } = op;
    if (op.refused)
      builder.push({ time: nextTime(), process, type: 'fail', f, value: input, error: 'precondition-failed' });
    else {
      const value = f === 'read' ? (isStale(op) ? staleValue() : op.output) : input;
      builder.push({ time: nextTime(), process, type: 'ok', f, value });
      lastSeenValues[client] = f === 'read' ? value : f === 'write' ? input : (input as readonly Value[])[1]!;
    }
    if (invoked < invocations) invoke(client, process);
  };

  const crash = (client: number, { process, f, input }: PendingOp): void => {
    builder.push({ time: nextTime(), process, type: 'info', f, value: input });
    if (invoked < invocations) invoke(client, process + concurrency);
  };
  const crashes = (): boolean => random.below(2000) < crashedPerMille;

  for (let client = 0; client < concurrency; client++) invoke(client, client);
  for (let idleClients = 0; idleClients < concurrency; ) {
    if (crashedWrites.length > 0 && random.below(20) === 0) apply(crashedWrites.pop()!);
    const client = random.below(concurrency);
    const op = clients[client];
    if (op === undefined) continue;
    const crashed = crashes();
    if (!op.applied && !crashed) {
      apply(op);
      continue;
    }
    delete clients[client];
    if (!op.applied && random.below(2) === 0) crashedWrites.push(op);
    if (crashed) crash(client, op);
    else complete(client, op);
    if (clients[client] === undefined) idleClients++;
  }
  return builder.build();
}
