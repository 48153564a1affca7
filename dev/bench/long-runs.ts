/**
 * `npm run long -- soak|safe|findings [TARGET …] [--minutes N] [--workers N]`: runs checks that take hours, through the
 * command line. `safe` updates testdata/ and the manual after each target.
 *
 * - `soak` explores each reference target for 20 minutes of CPU time, so that machine load does not shorten the search.
 * - `safe` runs each third-party system with its documented safe settings under partitions, kills, and pauses, three
 *   times for one minute.
 * - `findings` runs each command of the findings page until it shows a violation, at most five times.
 *
 * Exits with 1 if a command fails (for example, because a server is not installed), a violation is unexpected, or a
 * finding does not reproduce.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import type { Validity, Verdict } from '../../checkers/checker.ts';
import { exitCodes } from '../../cli/exit.ts';
import { requestedSeeds } from '../../engine/runs/seed-range.ts';
import type { Results } from '../../harness/results.ts';
import { targets } from '../../targets/reference/index.ts';
import { interruptedAfter, parseUsage, reportUsageFlags } from './cpu-time.ts';
import { measured, writeMeasured } from './measured.ts';

/** The options that each target needs, beyond its defaults, to be safe. */
const safeOptions: Readonly<Record<string, string>> = {
  etcd: '',
  consul: '',
  redis: '--workload set --target-option appendfsync=always,min-replicas-to-write=1,wait=1',
  zookeeper: '',
  postgres: '--concurrency 20',
  patroni: '',
  galera: '--target-option wsrep_sync_wait=7,innodb_snapshot_isolation=ON',
  mysql: '',
  rabbitmq: '',
  nats: '',
  mongodb: '',
  kafka: '',
  cassandra: '',
  hdfs: '',
  spark: '',
  antietcd: '',
};

/** These systems may serve stale reads, which can hide a lost write in a register but not in a set. */
const alsoWithSets = ['zookeeper', 'patroni'];

/** The checkers that are known to fail even with safe settings. The findings page explains each failure. */
const knownToFail: Readonly<Record<string, readonly string[]>> = {
  patroni: ['nodes', 'recovery'],
  galera: ['nodes', 'recovery'],
  nats: ['recovery', 'set'],
  antietcd: ['nodes', 'recovery', 'linearizable'],
};

const findingRunsMax = 5;

const program = fileURLToPath(new URL('../../cli/main.js', import.meta.url));

interface CommandResult {
  readonly exitCode: number;
  readonly json: string;
  readonly cpuS: number;
}

async function ftest(args: readonly string[], nodeFlags: readonly string[] = []): Promise<CommandResult> {
  const line = [...nodeFlags, ...reportUsageFlags, program, ...args, '--json', '--quiet'];
  const { exitCode = exitCodes.harnessFailed, stdout, stderr } = await execa(process.execPath, line, { reject: false });
  if (exitCode > exitCodes.unknown) console.error(stderr);
  return { exitCode, json: stdout, cpuS: exitCode > exitCodes.unknown ? 0 : parseUsage(stderr).cpuS };
}

const commit = spawnSync('git', ['rev-parse', '--short', 'HEAD'], { encoding: 'utf8' }).stdout.trim();
const stamp = `${new Date().toISOString().slice(0, 10)}, ${commit}`;

const inOrder = <Row extends { target: string }>(rows: readonly Row[], order: readonly string[]): Row[] =>
  rows.toSorted((a, b) => order.indexOf(a.target) - order.indexOf(b.target));

async function soak(target: string, minutes: number, workers: number): Promise<boolean> {
  const seed = requestedSeeds({}).first;
  const args = ['explore', target, '--for=24h', `--workers=${workers}`, `--seed=${seed}`];
  const { exitCode, json, cpuS } = await ftest(args, interruptedAfter(60 * minutes));
  if (exitCode > exitCodes.unknown) return false;
  const { progress, doubts, findings, unreached, interrupted } = JSON.parse(json);
  // A search that stops with neither a finding nor an interrupt has hit a run that does not terminate.
  const valid: Validity = findings.length === 0 && ((interrupted && progress.validWhole > 0) || 'unknown');
  const { rounds, shortRuns, longRuns, unknown, limits, simulatedMs } = progress;
  const runs = { shortRuns, longRuns, unknown, limits, simulatedMs };
  const row = { target, valid, seed, rounds, cpuS: Math.round(cpuS), ...runs, measured: stamp };
  console.log(JSON.stringify({ ...row, unreached, doubts, findings }));
  return valid === true;
}

async function runSafeTests(target: string): Promise<boolean> {
  const options = safeOptions[target] ?? '';
  const isAsExpected = await runSafeTestsWith(target, options);
  if (!alsoWithSets.includes(target)) return isAsExpected;
  return (await runSafeTestsWith(target, `--workload set ${options}`.trim())) && isAsExpected;
}

async function runSafeTestsWith(target: string, options: string): Promise<boolean> {
  // postgres has a single node, so it cannot be partitioned.
  const faults = target === 'postgres' ? 'kill,pause' : 'partition,kill,pause';
  const verdicts: string[] = [];
  let isAsExpected = true;
  for (const seed of [1, 2, 3]) {
    mkdirSync('store', { recursive: true });
    const store = mkdtempSync(join('store', `safe-${target}-${seed}-`));
    const args = [`--nemesis=${faults}`, `--seed=${seed}`, `--store=${store}`, ...options.split(' ').filter(Boolean)];
    const { exitCode, json } = await ftest([target, ...args]);
    if (exitCode > exitCodes.unknown) return false;
    const results: Results = JSON.parse(json);
    const isUnexpected = ([name, { valid }]: [string, Verdict]): boolean =>
      valid === false && !knownToFail[target]?.includes(name);
    if (results.expected !== 'limit' && Object.entries(results.checkers).some(isUnexpected)) isAsExpected = false;
    verdicts.push(describeVerdict(results));
    console.log(target, seed, verdicts.at(-1), results.store);
  }
  const otherRows = measured().safe.filter((row) => row.target !== target || row.options !== options);
  writeMeasured({
    safe: inOrder([...otherRows, { target, options, verdicts, measured: stamp }], Object.keys(safeOptions)),
  });
  return isAsExpected;
}

/** Reruns each of a target's findings until it shows a violation. Only the first attempt uses the command's seed. */
async function reproduceFindings(target: string): Promise<boolean> {
  const page = readFileSync(new URL('../../../docs/findings.md', import.meta.url), 'utf8');
  let isAsExpected = true;
  for (const [, line = ''] of page.matchAll(new RegExp(`^npx ftest (${target} .+?) +# exits with 1$`, 'gm'))) {
    let violation: Results | undefined;
    let runs = 0;
    while (violation === undefined && runs++ < findingRunsMax) {
      const { exitCode, json } = await ftest((runs === 1 ? line : line.replace(/ --seed \d+/, '')).split(' '));
      if (exitCode > exitCodes.unknown) return false;
      if (exitCode === exitCodes.invalid) violation = JSON.parse(json);
    }
    const outcome =
      violation &&
      `reproduced in run ${runs}, expected ${violation.expected}: ${violation.headline?.line}\n  ${violation.store}`;
    console.log(`${line}\n  ${outcome ?? 'not reproduced'}`);
    isAsExpected &&= violation !== undefined && violation.expected === 'limit';
  }
  return isAsExpected;
}

function describeVerdict({ valid, expected, checkers }: Results): string {
  const decidingCheckers = Object.keys(checkers).filter((name) => checkers[name]?.valid === valid);
  const kind = valid === 'unknown' ? valid : expected === 'limit' ? 'known limitation' : 'invalid';
  return valid === true ? 'valid' : `${kind} (${decidingCheckers.join(', ')})`;
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { minutes: { type: 'string', default: '20' }, workers: { type: 'string' } },
  });
  const [part = '', ...selectedTargets] = positionals;
  const workers = Number(values.workers ?? availableParallelism());
  const runPart = new Map([
    ['soak', (name: string) => soak(name, Number(values.minutes), workers)],
    ['safe', runSafeTests],
    ['findings', reproduceFindings],
  ]).get(part);
  const all = part === 'soak' ? [...targets.keys()].filter((name) => name !== 'echo') : Object.keys(safeOptions);
  if (runPart === undefined || !selectedTargets.every((name) => all.includes(name))) {
    console.error(`expected soak, safe, or findings, optionally followed by targets, got "${positionals.join(' ')}"`);
    return exitCodes.badInput;
  }
  let isAsExpected = true;
  for (const name of selectedTargets.length === 0 ? all : selectedTargets)
    isAsExpected = (await runPart(name)) && isAsExpected;
  return isAsExpected ? exitCodes.valid : exitCodes.invalid;
}

process.exitCode = await main();
