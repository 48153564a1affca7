/**
 * `npm run nightly -- [--smallest] [PART …]`: runs the checks that are too slow for CI, in about eleven hours on two cores.
 * With `--smallest`, each part makes only enough runs to show that it still works. Prints each part's result and appends it
 * to store/nightly.log. Exits with 1 if a part fails, and with 254 for bad arguments.
 */
import { spawnSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const root = join(import.meta.dirname, '../..');
const store = join(root, 'store');
const seed = Math.floor(Date.now() / 1000);

/** Runs a program. Its stdout is captured if `isCaptured` is set, and shown otherwise. */
const spawn = (program, args, { environment = {}, isCaptured = false } = {}) =>
  spawnSync(program, args, {
    cwd: root,
    env: { ...process.env, ...environment },
    stdio: ['ignore', isCaptured ? 'pipe' : 'inherit', 'inherit'],
    encoding: 'utf8',
    maxBuffer: 1 << 28,
  });

/** Runs a program as a whole part, which passes if the program exits with 0. */
function check(program, args, environment) {
  const hasPassed = spawn(program, args, { environment }).status === 0;
  return { hasPassed, result: hasPassed ? 'passed' : 'failed' };
}

const vitest = (args, environment) => check('npx', ['vitest', 'run', ...args], environment);

/** Returns the test files whose text matches an extended regular expression. */
const testFilesWith = (pattern) =>
  spawn('git', ['grep', '-lE', pattern, '--', '*.test.ts'], { isCaptured: true }).stdout.trim().split('\n');

/** Runs tests of `races` with live trials instead of recorded ones. */
const liveSearches = (files, environment) =>
  vitest(['--project=live-searches', ...files], { ...environment, FTEST_SAMPLE: 'all' });

/** Runs a program of dev/bench/. */
const bench = (name, ...args) => check(process.execPath, [`dist/dev/bench/${name}.js`, ...args]);

/** Runs a script that imports TypeScript. */
const script = (path, ...args) => check(process.execPath, ['--import', './dev/testing/typescript.js', path, ...args]);

function ftest(...args) {
  const { stdout } = spawn(process.execPath, ['dist/cli/main.js', ...args, '--json'], { isCaptured: true });
  return stdout === '' ? {} : JSON.parse(stdout);
}

/** Summarizes outcomes, such as `13 valid; 1 unknown: raft queue`. They pass if each is valid or tolerated. */
function summarize(outcomes, tolerated) {
  const names = new Map();
  for (const [outcome, name] of outcomes) names.set(outcome, [...(names.get(outcome) ?? []), name]);
  const result = [...names]
    .map(([outcome, those]) => `${those.length} ${outcome}${outcome === 'valid' ? '' : `: ${those.join(', ')}`}`)
    .join('; ');
  const isAccepted = ([outcome]) => outcome === 'valid' || tolerated.includes(outcome);
  return { hasPassed: outcomes.length > 0 && outcomes.every(isAccepted), result };
}

/** Only the reference targets run in the simulator by default. */
const referenceTargets = () =>
  ftest('list', 'targets')
    .targets.filter(({ runtimes }) => runtimes[0] === 'sim')
    .map(({ name }) => name);

function runCampaigns(options, tolerated) {
  const outcomes = referenceTargets().map((name) => {
    const args = ['dist/dev/bench/campaign.js', name, '--workload=all', `--seed=${seed}`, ...options];
    const { status } = spawn(process.execPath, args);
    return [['valid', 'invalid', 'unknown'][status] ?? 'failed', name];
  });
  return summarize(outcomes, tolerated);
}

const knownLimitation = 'with a known limitation';

function outcomeOf({ valid, expected }) {
  if (valid === false) return expected === 'limit' ? knownLimitation : 'invalid';
  return valid === true ? 'valid' : (valid ?? 'failed');
}

function runInContainers({ seconds, workloadsPerTarget, tolerated = [] }) {
  const stores = mkdtempSync(join(tmpdir(), 'ftest-nightly-'));
  const { workloads } = ftest('list', 'workloads');
  const options = ['--runtime=docker', '--nemesis=all', '--nemesis-interval=2', `--time-limit=${seconds}`];
  const outcomes = referenceTargets().flatMap((target) => {
    const supported = workloads.filter(({ targets }) => targets.includes(target));
    return supported.slice(0, workloadsPerTarget).map(({ name }) => {
      const results = ftest(target, '--workload', name, ...options, '--store', stores);
      return [outcomeOf(results), `${target} ${name}`];
    });
  });
  rmSync(stores, { recursive: true, force: true });
  return summarize(outcomes, [knownLimitation, ...tolerated]);
}

function testNativeBank() {
  const steps = [
    'cd examples/12-native-bank',
    'python3 -m venv .venv',
    ".venv/bin/pip install --quiet fastapi uvicorn 'psycopg[binary,pool]'",
    'go build -C go -o bank',
  ];
  const build = check('sh', ['-c', steps.join(' && ')]);
  return build.hasPassed ? vitest(['examples/native-programs.native.test.ts', '-t', 'the native example']) : build;
}

const serversInCi = ['etcd', 'nats', 'postgres', 'rabbitmq', 'redis', 'zookeeper'];
const serversNotInCi = ['cassandra', 'consul', 'hdfs', 'kafka', 'mongodb', 'mysql', 'spark'];

/** Each part's `run` receives either its `full` or its `smallest` settings. A part without repetitions has neither. */
const parts = {
  cases: {
    summary: 'each property test with new cases, every sampled case, and the repetitions that CI skips',
    full: { environment: { FTEST_NUM_RUNS: '10000' }, files: 'fast-check|testing/cases' },
    // Several properties must reach rare outcomes, which so few cases do only with some seeds.
    smallest: { environment: { FTEST_NUM_RUNS: '120', FTEST_SEED: '1' }, files: 'isThorough|sized\\(|sampled\\(' },
    run: ({ environment, files }) =>
      vitest(['--testTimeout=36000000', ...testFilesWith(files)], { ...environment, FTEST_SAMPLE: 'all' }),
  },
  trials: {
    summary: 'the searches for races that CI replays from recordings, with live trials',
    run: () => liveSearches([]),
  },
  campaigns: {
    summary: '`npm run campaign` on each reference target, with all workloads',
    full: { runs: 500 },
    // A campaign is unknown until it has reached every coverage point.
    smallest: { runs: 1, tolerated: ['unknown'] },
    run: ({ runs, tolerated = [] }) => runCampaigns([`--runs=${runs}`], tolerated),
  },
  alarms: {
    summary:
      '`npm run campaign` on each reference target, with all tolerated faults, 3 to 7 nodes, and varied op timeouts',
    full: { runs: 2000 },
    smallest: { runs: 1 },
    run({ runs }) {
      const varied = ['--nemesis=promised', '--nodes=3,4,5,6,7', '--op-timeout=1,5,10'];
      return runCampaigns([`--runs=${runs}`, '--time-limit=30', ...varied], ['unknown']);
    },
  },
  exploring: {
    summary: '`ftest explore` on each correct reference target',
    full: { cpuSeconds: 1200 },
    smallest: { cpuSeconds: 5 },
    run: ({ cpuSeconds }) => bench('bugs', 'named', '--only=fixed', `--limit=${cpuSeconds}`, `--seeds=${seed}`),
  },
  bugs: {
    summary: '`ftest explore` on named and patched bugs',
    full: { bugs: ['named', 'patched'], seeds: '1,2,3' },
    smallest: { bugs: ['named', 'patched', 'commits-from-wait', 'majority-back-decides'], seeds: '1' },
    run: ({ bugs, seeds }) => bench('bugs', ...bugs, '--only=affected', `--seeds=${seeds}`),
  },
  checkpoints: {
    summary: 'runs of six systems, from two separately made checkpoints',
    full: { runs: 200 },
    smallest: { runs: 1 },
    run: ({ runs }) => bench('main', 'checkpoints', String(runs)),
  },
  safe: {
    summary: 'third-party systems with safe settings',
    // Unlike Docker, namespaces need no image to be built or pulled.
    smallest: { targets: serversInCi, options: ['--runs=1', '--time-limit=10', '--runtime=namespace'] },
    run: ({ targets = [], options = [] }) => bench('long-runs', 'safe', ...targets, ...options),
  },
  power: {
    summary: 'power failures of PostgreSQL, SQLite, and etcd with safe settings, and a violation with unsafe ones',
    full: { failures: 1000 },
    smallest: { failures: 1, cases: ['postgres', 'sqlite-wal', 'sqlite-wal-unsafe', 'etcd'] },
    run: ({ failures, cases = [] }) => bench('power-failures', `--failures=${failures}`, `--seed=${seed}`, ...cases),
  },
  findings: {
    summary: 'the commands in docs/findings.md, up to five times each',
    smallest: { targets: ['postgres', 'redis'], options: ['--runtime=namespace'] },
    run: ({ targets = [], options = [] }) => bench('long-runs', 'findings', ...targets, ...options),
  },
  systems: {
    summary: 'the thorough tests of the installed third-party systems, one at a time',
    full: { folders: ['targets/real/'] },
    smallest: { folders: serversNotInCi.map((name) => `targets/real/${name}/`) },
    run: ({ folders }) => vitest(['--no-file-parallelism', ...folders], { FTEST_NUM_RUNS: '120' }),
  },
  bank: {
    summary: 'the Go and Python services of examples/12-native-bank, which CI does not build',
    run: testNativeBank,
  },
  linux: {
    summary: "CPython's and Go's tests, on Linux and under the supervisor",
    smallest: { suites: ['test_epoll', 'sync'] },
    run: ({ suites = [] }) => script('dev/foreign-suites/main.js', ...suites),
  },
  arm64: {
    summary: "the supervisor's tests, the tutorial, and two services on emulated arm64 machines",
    // These boot each of the three kernels.
    smallest: { checks: ['raft', 'processor'] },
    run: ({ checks = [] }) => script('dev/arm64/main.js', ...checks),
  },
  devcontainer: {
    summary: 'the tutorial in the container of `init --devcontainer`, on a stand-in for its image',
    run: () => script('dev/devcontainer/main.js'),
  },
  races: {
    summary: '`races` on generated services, of which half have a race',
    full: { services: 200 },
    // The full run may miss one race in twenty, so a single race needs a known seed.
    smallest: { services: 2, fixedSeed: 1 },
    run: ({ services, fixedSeed }) => bench('main', 'races', `--count=${services}`, `--seed=${fixedSeed ?? seed}`),
  },
  noise: {
    summary: '`races` on correct services with background work',
    full: { services: 200 },
    smallest: { services: 1 },
    run: ({ services }) => liveSearches(['races/command/generated-services'], { FTEST_GENERATED_SERVICES: services }),
  },
  containers: {
    summary: 'the reference targets and their workloads in Docker, under all faults',
    full: { seconds: 20 },
    // So short a run can end before each kind of fault has occurred.
    smallest: { seconds: 4, workloadsPerTarget: 1, tolerated: ['unknown'] },
    run: runInContainers,
  },
};

function runPart(name, size) {
  const { summary, run, [size]: settings = {} } = parts[name];
  process.stdout.write(`\n== ${name}: ${summary}\n`);
  const began = performance.now();
  const { hasPassed, result } = run(settings);
  const minutes = Math.ceil((performance.now() - began) / 60_000);
  if (!hasPassed) process.exitCode = 1;
  const commit = spawn('git', ['rev-parse', '--short', 'HEAD'], { isCaptured: true }).stdout.trim();
  const date = new Date().toISOString().slice(0, 10);
  const line = `${date} ${commit} ${name} (${size}, ${minutes} min): ${result}\n`;
  process.stdout.write(line);
  mkdirSync(store, { recursive: true });
  appendFileSync(join(store, 'nightly.log'), line);
}

const args = process.argv.slice(2);
const named = args.filter((arg) => arg !== '--smallest');
const unknown = named.filter((name) => !Object.hasOwn(parts, name));
if (unknown.length > 0) {
  const expected = `--smallest or some of these parts: ${Object.keys(parts).join(', ')}`;
  process.stderr.write(`unknown argument ${unknown.join(', ')}: expected ${expected}\n`);
  process.exit(254);
}

const size = args.includes('--smallest') ? 'smallest' : 'full';
for (const name of named.length > 0 ? named : Object.keys(parts)) runPart(name, size);
