/**
 * `npm run long -- safe|findings [TARGET …] [OPTION …]`: runs checks that take hours, through the
 * command line. `safe` updates testdata/ and the manual after each target.
 *
 * - `safe` runs each third-party system with its documented safe settings under partitions, kills, and pauses, three
 *   times for one minute.
 * - `findings` runs each command of the findings page until it shows a violation, at most five times.
 *
 * `--runs N` replaces the number of runs, and `--time-limit` and `--runtime` are passed to ftest. With any of these options,
 * the results are not stored.
 *
 * Exits with 1 if a command fails (for example, because a server is not installed), a violation is unexpected, or a
 * finding does not reproduce.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import type { Verdict } from '../../checkers/checker.ts';
import { exitCodes } from '../../cli/exit.ts';
import { integer } from '../../harness/options/value-types.ts';
import type { Results } from '../../harness/results/results.ts';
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

/** Deviations from the documented runs. */
interface Overrides {
  readonly runs: number | undefined;
  /** Further options for ftest. */
  readonly flags: readonly string[];
}

const safeRuns = 3;
const findingRunsMax = 5;

const program = fileURLToPath(new URL('../../cli/main.js', import.meta.url));

interface CommandResult {
  readonly exitCode: number;
  readonly json: string;
}

async function ftest(args: readonly string[]): Promise<CommandResult> {
  const line = [program, ...args, '--json', '--quiet'];
  const { exitCode = exitCodes.harnessFailed, stdout, stderr } = await execa(process.execPath, line, { reject: false });
  if (exitCode > exitCodes.unknown) console.error(stderr);
  return { exitCode, json: stdout };
}

const commit = spawnSync('git', ['rev-parse', '--short', 'HEAD'], { encoding: 'utf8' }).stdout.trim();
const stamp = `${new Date().toISOString().slice(0, 10)}, ${commit}`;

const inOrder = <Row extends { target: string }>(rows: readonly Row[], order: readonly string[]): Row[] =>
  rows.toSorted((a, b) => order.indexOf(a.target) - order.indexOf(b.target));

async function runSafeTests(target: string, overrides: Overrides): Promise<boolean> {
  const options = safeOptions[target] ?? '';
  const isAsExpected = await runSafeTestsWith(target, options, overrides);
  if (!alsoWithSets.includes(target)) return isAsExpected;
  return (await runSafeTestsWith(target, `--workload set ${options}`.trim(), overrides)) && isAsExpected;
}

async function runSafeTestsWith(target: string, options: string, { runs, flags }: Overrides): Promise<boolean> {
  // postgres has a single node, so it cannot be partitioned.
  const faults = target === 'postgres' ? 'kill,pause' : 'partition,kill,pause';
  const verdicts: string[] = [];
  let isAsExpected = true;
  for (let seed = 1; seed <= (runs ?? safeRuns); seed++) {
    mkdirSync('store', { recursive: true });
    const store = mkdtempSync(join('store', `safe-${target}-${seed}-`));
    const args = [`--nemesis=${faults}`, `--seed=${seed}`, `--store=${store}`, ...options.split(' ').filter(Boolean)];
    const { exitCode, json } = await ftest([target, ...args, ...flags]);
    if (exitCode > exitCodes.unknown) return false;
    const results: Results = JSON.parse(json);
    const isUnexpected = ([name, { valid }]: [string, Verdict]): boolean =>
      valid === false && !knownToFail[target]?.includes(name);
    if (results.expected !== 'limit' && Object.entries(results.checkers).some(isUnexpected)) isAsExpected = false;
    verdicts.push(describeVerdict(results));
    console.log(target, seed, verdicts.at(-1), results.store);
  }
  if (runs !== undefined || flags.length > 0) return isAsExpected;
  const otherRows = measured().safe.filter((row) => row.target !== target || row.options !== options);
  writeMeasured({
    safe: inOrder([...otherRows, { target, options, verdicts, measured: stamp }], Object.keys(safeOptions)),
  });
  return isAsExpected;
}

/** Reruns each of a target's findings until it shows a violation. Only the first attempt uses the command's seed. */
async function reproduceFindings(target: string, overrides: Overrides): Promise<boolean> {
  const page = readFileSync(new URL('../../../docs/findings.md', import.meta.url), 'utf8');
  let isAsExpected = true;
  for (const [, line = ''] of page.matchAll(new RegExp(`^npx ftest (${target} .+?) +# exits with 1$`, 'gm'))) {
    let violation: Results | undefined;
    let runs = 0;
    while (violation === undefined && runs++ < (overrides.runs ?? findingRunsMax)) {
      const command = runs === 1 ? line : line.replace(/ --seed \d+/, '');
      const { exitCode, json } = await ftest([...command.split(' '), ...overrides.flags]);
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

function readArguments() {
  const text = { type: 'string' } as const;
  const options = { runs: text, 'time-limit': text, runtime: text };
  const { values, positionals } = parseArgs({ allowPositionals: true, options });
  const [part = '', ...selectedTargets] = positionals;
  const runPart = new Map([
    ['safe', runSafeTests],
    ['findings', reproduceFindings],
  ]).get(part);
  const all = Object.keys(safeOptions);
  if (runPart === undefined || !selectedTargets.every((name) => all.includes(name))) {
    throw new Error(`expected safe or findings, optionally followed by targets, got "${positionals.join(' ')}"`);
  }
  const { runs, ...forFtest } = values;
  const overrides: Overrides = {
    runs: runs === undefined ? undefined : integer('runs', 1, 1000).parse(runs, '--runs'),
    flags: Object.entries(forFtest).map(([name, value]) => `--${name}=${value}`),
  };
  return { runPart, targets: selectedTargets.length === 0 ? all : selectedTargets, overrides };
}

async function main(): Promise<number> {
  let request: ReturnType<typeof readArguments>;
  try {
    request = readArguments();
  } catch (error) {
    console.error((error as Error).message);
    return exitCodes.badInput;
  }
  const { runPart, targets, overrides } = request;
  let isAsExpected = true;
  for (const name of targets) isAsExpected = (await runPart(name, overrides)) && isAsExpected;
  return isAsExpected ? exitCodes.valid : exitCodes.invalid;
}

process.exitCode = await main();
