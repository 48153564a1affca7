/**
 * `npm run bench -- scaling [WORD…] [OPS]`: checks a history and one of ten times its length, for every reader, model,
 * and workload, and reports how time and memory grow. Words select the cases whose name contains one of them.
 */

import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { type SerialShape, serialHistory } from '../../checkers/testing/serial-history.ts';
import { etcdText, multiRegisterText } from '../../checkers/testing/timeout-histories.ts';
import { denselyCyclicHistory } from '../../checkers/transactional/testing/cyclic-history.ts';
import type { CheckFilesOptions } from '../../engine/check/check-files.ts';
import { run } from '../../engine/runs/run.ts';
import { randomStream } from '../../harness/support/random.ts';
import { HistoryBuilder } from '../../history/history-builder.ts';
import type { Value } from '../../history/value.ts';
import { consistencyModels } from '../../history-check/object-workloads.ts';
import { targets } from '../../targets/reference/index.ts';
import { workloads } from '../../workloads/index.ts';
import { markdownTable } from '../docs/markdown.ts';
import { generateHistory, type HistoryFamily } from './histories.ts';
import { formats, inTurns, jsonLines, plumeText, register, stringHistory } from './history-files.ts';
import type { ScalingResult } from './scaling-case.ts';

interface Case {
  readonly name: string;
  readonly options?: Omit<CheckFilesOptions, 'files'>;
  /** Writes about `ops` ops into `folder`. Returns the path to check, and the size of the history in bytes. */
  write(ops: number, folder: string): Promise<readonly [path: string, bytes: number] | undefined>;
}

const generated = (name: string, text: (ops: number) => string, options: Case['options'] = {}): Case => ({
  name,
  options,
  async write(ops, folder) {
    const path = join(folder, 'history');
    writeFileSync(path, text(ops));
    return [path, statSync(path).size];
  },
});

/** A run of the first built-in target that supports the workload. Simulating is slow, so it has a fifth of the ops. */
const simulated = (workload: string): Case => ({
  name: `a run of ${workload}`,
  async write(ops, store) {
    for (const target of targets.keys()) {
      const options = { target, workload, nodes: 3, seed: 1, rate: 200, timeLimitMs: ops, store, report: false };
      const isDone = await run(options).then(
        () => true,
        (error: Error) => error.name !== 'SpecError' && Promise.reject(error),
      );
      if (isDone) return [join(store, 'latest'), statSync(join(store, 'latest/history.jsonl')).size];
    }
    return undefined;
  },
});

const linesInTurns: (...args: Parameters<typeof inTurns>) => string = (ops, step) => jsonLines(inTurns(ops, step));

const container = (workload: string, put: string, take: string): Case =>
  generated(workload, (ops) => linesInTurns(ops, (n) => (n % 2 === 0 ? [put, n, n] : [take, null, n - 1])), {
    workload,
  });

const serial = (workload: SerialShape['workload']) => (ops: number) =>
  jsonLines(serialHistory({ workload, ops, sessions: 20, keys: 10, realTime: true }));

const oneRegister = (
  invocations: number,
  stale: boolean,
  crashedPerMille: number,
  family: HistoryFamily = 'distinct',
): string => jsonLines(generateHistory({ family, concurrency: 10, crashedPerMille, invocations, stale, seed: 1 }));

/** Each client connects to a replica that has only the first write, reads it, writes, and leaves. */
function staleSessions(ops: number): string {
  const builder = new HistoryBuilder();
  for (let n = 0; n < ops; n++) {
    const call = { process: (n + 1) >>> 1, ...(n % 2 === 0 ? { f: 'write', value: n + 1 } : { f: 'read', value: 1 }) };
    for (const type of ['invoke', 'ok'] as const) builder.push({ ...call, type, time: builder.length });
  }
  return jsonLines(builder.build());
}

function withTimeouts(workload: string, text: typeof etcdText): Case {
  const textOf = (ops: number): string => {
    const random = randomStream(1, workload);
    return text(ops, (limit) => random.below(limit));
  };
  return generated(`${workload} with 1% timeouts`, textOf, { workload });
}

/** Each key is written, and then watched from the first revision. */
function watchesOfOneKey(n: number): readonly [f: string, input: Value, output: Value] {
  const key = Math.floor(n / 15) * 5 + (n % 5);
  const change = { changes: [[key, key]] };
  if (n % 15 < 5) return ['change', change, { ...change, revision: key + 2 }];
  if (n % 15 < 10) return ['watch', { id: key, key, from: 2 }, { revision: key + 2 }];
  return ['poll', { id: key }, { responses: [{ events: [[key + 2, key, key]] }] }];
}

const weakLevels = ['monotonic-atomic-view', 'read-atomic', 'causal'].map((level) => `strong-session-${level}`);
const transactionModels = ['strict-serializable', 'snapshot-isolation', 'read-committed', 'strong-session-causal'];

const cases: readonly Case[] = [
  ...Object.entries(formats).map(([name, text]) =>
    generated(`the format ${name}`, text, ['Plume', 'AWDIT', 'dbcop'].includes(name) ? { model: weakLevels[0] } : {}),
  ),
  ...consistencyModels.flatMap(({ name: model }) => [
    generated(`ten registers, ${model}`, serial('register'), { model }),
    generated(`one register with timeouts, ${model}`, (ops) => jsonLines(register(ops, 10)), { model }),
  ]),
  generated('one register, linearizable, a stale read', (ops) => oneRegister(ops, true, 0)),
  generated('one register with five values', (ops) => oneRegister(ops, false, 10, 'few-values')),
  generated('one register with many timeouts, causal', (ops) => oneRegister(ops, false, 200), { workload: 'causal' }),
  generated('one register with short, stale sessions, causal', staleSessions, { workload: 'causal' }),
  generated('kv', (ops) => jsonLines(stringHistory(ops))),
  generated('counter', (ops) => linesInTurns(ops, (n) => (n % 2 === 0 ? ['add', 1, 1] : ['read', null, (n + 1) / 2]))),
  generated('set', (ops) =>
    linesInTurns(ops, (n) => (n % 2 === 0 ? ['add', n, n] : ['contains', n - 1, [n - 1, true]])),
  ),
  generated('watches of one key each', (ops) => linesInTurns(ops, watchesOfOneKey), { workload: 'watch' }),
  withTimeouts('etcd-store', etcdText),
  withTimeouts('multi-register', multiRegisterText),
  container('queue', 'enqueue', 'dequeue'),
  container('unordered-queue', 'enqueue', 'dequeue'),
  container('stack', 'push', 'pop'),
  ...weakLevels.map((model) => generated(`sessions, ${model}`, plumeText, { model })),
  ...(['list-append', 'rw-register'] as const).flatMap((workload) =>
    transactionModels.map((model) => generated(`${workload}, ${model}`, serial(workload), { model })),
  ),
  generated('list-append with stale reads', (ops) => jsonLines(denselyCyclicHistory(ops, ops / 20))),
  ...[...workloads.keys()].map(simulated),
];

/** Time or memory that grows this much faster than the file counts as superlinear. */
const excessMax = 1.2;

/** Smaller figures are mostly the granularity of the heap. */
const memoryMinMb = 10;

/** Checks a case in a new process. Returns undefined if it has no history. */
async function measureCase(
  { write, options }: Case,
  ops: number,
): Promise<(ScalingResult & { bytes: number }) | undefined> {
  const folder = mkdtempSync(join(tmpdir(), 'ftest-bench-'));
  try {
    const [path, bytes = 0] = (await write(ops, folder)) ?? [];
    if (path === undefined) return undefined;
    const program = join(import.meta.dirname, 'scaling-case.js');
    const { stdout } = await execa(process.execPath, [program, JSON.stringify({ ...options, files: [path] })]);
    return { ...JSON.parse(stdout), bytes };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

export async function benchScaling(args: readonly string[]): Promise<void> {
  const words = args.filter((word) => !Number.isFinite(Number(word)));
  const ops = args.map(Number).find(Number.isFinite) ?? 20_000;
  const rows = [['case', 'verdict', 'the long history takes', 'read at', 'file', 'time', 'memory', 'growth']];
  for (const benchCase of cases.filter(({ name }) => words.length === 0 || words.some((word) => name.includes(word)))) {
    const [short, long] = [await measureCase(benchCase, ops), await measureCase(benchCase, 10 * ops)];
    if (short === undefined || long === undefined) continue;
    const [sizeRatio, timeRatio] = [long.bytes / short.bytes, long.cpuS / short.cpuS];
    const memoryRatio = long.peakMb / Math.max(short.peakMb, memoryMinMb);
    const row = [
      benchCase.name,
      long.valid === true ? 'valid' : long.valid || 'invalid',
      `${long.cpuS.toFixed(2)} s, ${Math.round(long.peakMb)} MB`,
      `${Math.round(long.bytes / 1e6 / long.readS)} MB/s`,
      ...[sizeRatio, timeRatio, memoryRatio].map((ratio) => `× ${ratio.toFixed(1)}`),
      Math.max(timeRatio, memoryRatio) > excessMax * Math.max(10, sizeRatio) ? 'superlinear' : 'linear',
    ];
    rows.push(row);
    console.error(row.join(' | '));
  }
  console.log(markdownTable(rows));
}
