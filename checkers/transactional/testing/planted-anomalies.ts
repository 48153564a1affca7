/** Generates long executions of register transactions with one planted anomaly, and their correct counterparts. */
import { Sessions } from '../../../history/formats/sessions.ts';
import { History } from '../../../history/history.ts';
import type { Op } from '../../../history/op.ts';

/**
 * Each anomaly's weakest violated model, and its transactions in execution order. `wx1` writes 1 to x, and `rx1` reads
 * 1 in the faulty history and the current value in the correct one. Most overwrites are blind, so no read reveals the
 * order of versions. A transaction that starts with `+` runs in the session of the previous one.
 */
export const plantedAnomalies = {
  'fractured read': ['read-atomic', 'wx1 wy1, wx2 wy2, rx2 ry1'],
  'missed cause': ['causal-cerone', 'wx1 wa1, ra1 wx2 wb1, rb1 wc1, rc1 rx1'],
  'crossed halves': ['causal-cerone', 'wx1 wy1, wx2 wy2, rx1 wa1, ra1 ry2, ry2 wb1, rb1 rx1'],
  'stale session': ['strong-session-read-atomic', 'wx1, +wx2, +rx1'],
  'lost update': ['update-atomic', 'wx1, rx1 wx2, rx1 wx3'],
  'long fork': ['prefix', 'wx1 wy1 wa1, ra1 wx2, ra1 wy2, rx2 ry1, rx1 ry2'],
  'write skew': ['serializable', 'wx1 wy1, rx1 wy2, ry1 wx2'],
} as const;

export interface ExecutionShape {
  readonly transactions: number;
  readonly sessions: number;
  readonly keys: number;
  readonly microOps: number;
  /** The most commits that a snapshot may lack. With 0 the execution is serial. */
  readonly lag: number;
  readonly anomaly: keyof typeof plantedAnomalies;
}

type MicroOp = [f: 'r' | 'w', key: number | string, value: number | null];

export interface Executed {
  readonly session: number;
  /** The number of commits in its snapshot. */
  readonly snapshot: number;
  readonly correct: readonly MicroOp[];
  readonly faulty: readonly MicroOp[];
}

/** Returns the transactions in commit order. `below` returns a random integer below its argument. */
export function execute(shape: ExecutionShape, below: (limit: number) => number): Executed[] {
  const planted = plantedAnomalies[shape.anomaly][1].split(', ');
  const gap = 1 + below(8);
  const first = below(shape.transactions - planted.length * gap);
  const versions = new Map<MicroOp[1], { commit: number; value: number }[]>();
  const lastCommit = new Map<number, number>();
  let plantedSession = 0;
  return Array.from({ length: shape.transactions }, (_, commit) => {
    const text = planted[(commit - first) / gap] ?? '';
    const session = text.startsWith('+') ? plantedSession : below(shape.sessions);
    if (text !== '') plantedSession = session;
    const keys = new Set(Array.from({ length: shape.microOps }, () => below(shape.keys)));
    const requirements = [...keys].map((key): MicroOp => (below(2) === 0 ? ['r', key, null] : ['w', key, commit + 1]));
    for (const [, f, key, value] of text.matchAll(/([rw])(\w)(\d)/g))
      requirements.push([f as 'r' | 'w', key!, Number(value)]);
    const conflicts = requirements.map(([f, key]) => (f === 'w' ? (versions.get(key)?.at(-1)?.commit ?? -1) : -1));
    const snapshot = 1 + Math.max(commit - 1 - below(shape.lag + 1), lastCommit.get(session) ?? -1, ...conflicts);
    const correct = requirements.map(
      ([f, key, value]): MicroOp =>
        f === 'w' ? [f, key, value] : [f, key, versions.get(key)?.findLast((v) => v.commit < snapshot)?.value ?? null],
    );
    for (const [f, key, value] of requirements) {
      if (f === 'w')
        versions.set(key, [...(versions.get(key)?.slice(-shape.lag - 1) ?? []), { commit, value: value! }]);
    }
    lastCommit.set(session, commit);
    return { session, snapshot, correct, faulty: correct.map((one, i) => (i < keys.size ? one : requirements[i]!)) };
  });
}

/** Lists the transactions session by session, without times, as the files of Plume and dbcop do. */
export function listedBySession(execution: readonly Executed[], version: 'correct' | 'faulty'): History {
  const sessions = new Sessions();
  execution
    .toSorted((a, b) => a.session - b.session)
    .forEach((one, line) => {
      const t = sessions.begin(one.session, line + 1, true);
      for (const [f, key, value] of one[version]) sessions.add(t, f === 'w', key, value);
    });
  return sessions.build();
}

/** Lists the transactions by time. Each completes at some point between its commit and its session's next snapshot. */
export function listedByTime(execution: readonly Executed[], version: 'correct' | 'faulty'): History {
  const events: Omit<Op, 'index'>[] = [];
  const free = new Map<number, number>();
  execution.forEach(({ session: process, [version]: value }, commit) => {
    let next = commit + 1;
    while (next < execution.length && execution[next]!.session !== process) next++;
    const time = (commit + (execution[next]?.snapshot ?? next)) / 2;
    const requirements = value.map(([f, key, written]) => [f, key, f === 'w' ? written : null]);
    events.push({ process, f: 'txn', type: 'invoke', time: free.get(process) ?? 0, value: requirements });
    events.push({ process, f: 'txn', type: 'ok', time: 2 * time, value });
    free.set(process, 2 * time);
  });
  return History.from(events.sort((a, b) => a.time - b.time).map((op, index) => ({ ...op, index })));
}
