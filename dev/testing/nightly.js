/**
 * `npm run nightly -- [PART …]`: runs the checks that are too slow for CI, in about eleven hours on two cores. Prints each
 * part's result and appends it to store/nightly.log. Exits with 1 if a part fails.
 */
import { spawnSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const root = join(import.meta.dirname, '../..');
const store = join(root, 'store');

/** Runs a program. Its stdout is captured if `wanted` is set, and shown otherwise. */
function run(program, args, { environment = {}, wanted = false } = {}) {
  const { status, stdout } = spawnSync(program, args, {
    cwd: root,
    env: { ...process.env, ...environment },
    stdio: ['ignore', wanted ? 'pipe' : 'inherit', 'inherit'],
    encoding: 'utf8',
    maxBuffer: 1 << 28,
  });
  return { status, stdout };
}

const ftest = (...args) => {
  const { status, stdout } = run(process.execPath, ['dist/cli/main.js', ...args, '--json'], { wanted: true });
  return { status, found: stdout === '' ? {} : JSON.parse(stdout) };
};

/** Summarizes outcomes, such as `13 valid; 1 unknown: raft queue`. Valid cases are only counted. */
function summarize(outcomes) {
  const names = new Map();
  for (const [outcome, name] of outcomes) names.set(outcome, [...(names.get(outcome) ?? []), name]);
  return [...names]
    .map(([outcome, those]) => `${those.length} ${outcome}${outcome === 'valid' ? '' : `: ${those.join(', ')}`}`)
    .join('; ');
}

/** Only the reference targets run in the simulator by default. */
const referenceTargets = () =>
  ftest('list', 'targets')
    .found.targets.filter(({ runtimes }) => runtimes[0] === 'sim')
    .map(({ name }) => name);

const outcomeOf = (exitCode) => ['valid', 'invalid', 'unknown'][exitCode] ?? 'failed';

function node(...args) {
  const { status } = run(process.execPath, args);
  return { isRight: status === 0, result: status === 0 ? 'passed' : 'failed' };
}

/** Runs a program of dev/bench/. */
const bench = (name, ...args) => node(`dist/dev/bench/${name}.js`, ...args);

/** Runs a script that imports TypeScript. */
const script = (path) => node('--import', './dev/testing/typescript.js', path);

const parts = {
  cases: {
    what: '`npm run fuzz` with 10,000 new cases for each property',
    run() {
      const { status } = run('npm', ['run', '--silent', 'fuzz'], { environment: { FTEST_NUM_RUNS: '10000' } });
      return { isRight: status === 0, result: status === 0 ? 'passed' : 'a test failed' };
    },
  },
  campaigns: {
    what: '`npm run campaign` with 500 runs of each target, all workloads',
    run() {
      const seed = String(Math.floor(Date.now() / 1000));
      const outcomes = referenceTargets().map((name) => {
        const args = ['dist/dev/bench/campaign.js', name, '--runs', '500', '--workload', 'all', '--seed', seed];
        const { status } = run(process.execPath, args);
        return [outcomeOf(status), name];
      });
      return { isRight: outcomes.every(([outcome]) => outcome === 'valid'), result: summarize(outcomes) };
    },
  },
  alarms: {
    what: '`npm run campaign` with 2,000 runs of each target, all tolerated faults, 3 to 7 nodes, and varied op timeouts',
    run() {
      const seed = String(Math.floor(Date.now() / 1000));
      const drawn = ['--nemesis', 'promised', '--nodes', '3,4,5,6,7', '--op-timeout', '1,5,10', '--time-limit', '30'];
      const outcomes = referenceTargets().map((name) => {
        const args = [
          'dist/dev/bench/campaign.js',
          name,
          '--runs',
          '2000',
          '--workload',
          'all',
          '--seed',
          seed,
          ...drawn,
        ];
        const { status } = run(process.execPath, args);
        return [outcomeOf(status), name];
      });
      return {
        isRight: outcomes.every(([outcome]) => outcome !== 'invalid' && outcome !== 'failed'),
        result: summarize(outcomes),
      };
    },
  },
  exploring: {
    what: '`ftest explore` for 20 minutes of CPU time on each reference target',
    run: () => bench('bugs', 'named', '--only=fixed', '--limit=1200', `--seeds=${Math.floor(Date.now() / 1000)}`),
  },
  bugs: {
    what: '`ftest explore` on each named and patched bug',
    run: () => bench('bugs', 'named', 'patched', '--only=affected'),
  },
  checkpoints: {
    what: '200 runs of each of six systems, from two separately made checkpoints',
    run: () => bench('main', 'checkpoints', '200'),
  },
  safe: {
    what: 'each third-party system with safe settings, three times for one minute',
    run: () => bench('long-runs', 'safe'),
  },
  power: {
    what: '1,000 power failures each of PostgreSQL, SQLite, and etcd with safe settings, and a violation with unsafe ones',
    run: () => bench('power-failures', '--failures=1000', `--seed=${Math.floor(Date.now() / 1000)}`),
  },
  findings: {
    what: 'each command in docs/findings.md, up to five times',
    run: () => bench('long-runs', 'findings'),
  },
  systems: {
    what: 'the thorough tests of the installed third-party systems, one at a time',
    run() {
      const args = ['run', '--silent', 'test:systems', '--', '--no-file-parallelism', 'targets/real'];
      const { status } = run('npm', args, { environment: { FTEST_NUM_RUNS: '120' } });
      return { isRight: status === 0, result: status === 0 ? 'passed' : 'a test failed' };
    },
  },
  linux: {
    what: "`npm run foreign-suites`, which compares CPython's and Go's tests on Linux and under the supervisor",
    run() {
      const { status } = run('npm', ['run', '--silent', 'foreign-suites']);
      return { isRight: status === 0, result: status === 0 ? 'passed' : 'failed' };
    },
  },
  arm64: {
    what: "the supervisor's tests, the tutorial, and two services on an emulated arm64 machine",
    run: () => script('dev/arm64/main.js'),
  },
  devcontainer: {
    what: 'the tutorial in the container of `init --devcontainer`, on a stand-in for its image',
    run: () => script('dev/devcontainer/main.js'),
  },
  races: {
    what: '`races` on 200 generated services, of which half have a race',
    run: () => bench('main', 'races', `--seed=${Math.floor(Date.now() / 1000)}`),
  },
  noise: {
    what: '`races` on 200 correct services with background work',
    run() {
      const environment = { FTEST_GENERATED_SERVICES: '200' };
      const { status } = run('npx', ['vitest', 'run', 'engine/races/generated-services.test.ts'], { environment });
      return { isRight: status === 0, result: status === 0 ? 'passed' : 'a test failed' };
    },
  },
  containers: {
    what: 'each reference target and workload in Docker, under all faults, for 20 s',
    run() {
      const stores = mkdtempSync(join(tmpdir(), 'ftest-nightly-'));
      const { workloads } = ftest('list', 'workloads').found;
      const own = referenceTargets();
      const pairs = workloads.flatMap(({ name, targets }) =>
        targets.filter((target) => own.includes(target)).map((target) => [target, name]),
      );
      const outcomes = pairs.map(([target, workload]) => {
        const options = ['--runtime', 'docker', '--nemesis', 'all', '--nemesis-interval', '2', '--time-limit', '20'];
        const { found } = ftest(target, '--workload', workload, ...options, '--store', stores);
        const outcome = found.valid === true ? 'valid' : found.valid === false ? 'invalid' : (found.valid ?? 'failed');
        const isLimit = outcome === 'invalid' && found.expected === 'limit';
        return [isLimit ? 'with a known limitation' : outcome, `${target} ${workload}`];
      });
      rmSync(stores, { recursive: true, force: true });
      const isRight = outcomes.every(([outcome]) => outcome === 'valid' || outcome === 'with a known limitation');
      return { isRight, result: summarize(outcomes) };
    },
  },
};

const chosen = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(parts);
const unknown = chosen.filter((name) => parts[name] === undefined);
if (unknown.length > 0) {
  process.stderr.write(`unknown part ${unknown.join(', ')}: expected one of ${Object.keys(parts).join(', ')}\n`);
  process.exit(254);
}

for (const name of chosen) {
  const { what, run: runPart } = parts[name];
  process.stdout.write(`\n== ${name}: ${what}\n`);
  const began = performance.now();
  const { isRight, result } = runPart();
  const minutes = Math.ceil((performance.now() - began) / 60_000);
  if (!isRight) process.exitCode = 1;
  const commit = run('git', ['rev-parse', '--short', 'HEAD'], { wanted: true }).stdout.trim();
  const date = new Date().toISOString().slice(0, 10);
  const line = `${date} ${commit} ${name} (${minutes} min): ${result}\n`;
  process.stdout.write(line);
  mkdirSync(store, { recursive: true });
  appendFileSync(join(store, 'nightly.log'), line);
}
