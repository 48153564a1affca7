/**
 * `npm run foreign-suites -- [SUITE …]`: runs tests of CPython and Go on Linux and under the supervisor. Exits with 1 unless
 * the tests that pass only on Linux are exactly the known differences. Needs root, Go, and Debian's libpython3-testsuite.
 */
import { execFileSync } from 'node:child_process';
import { chmodSync, copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { onMachines, python } from '../../runtime/sim/linux/testing/machines.ts';
import { user } from '../../runtime/sim/machine/facts.ts';
import { goPackages, knownDifferences, pythonModules } from './suites.js';

const variables = ['PATH=/usr/bin:/bin', 'HOME=/tmp', 'TZ=UTC', 'LANG=C.UTF-8'];

const print = (line) => process.stdout.write(`${line}\n`);

/** Returns the last report about each test. It has no outcome if the test did not end. */
function parse(output) {
  const reports = [...output.matchAll(/^@@(\{.*\})$/gm)].map(([, json]) => JSON.parse(json));
  return new Map(reports.map((report) => [report.name, report]));
}

/** Returns the runner's arguments for a suite. The tests of a Go package are compiled into the folder. */
function prepare(suite, folder) {
  if (suite in pythonModules) return ['python', suite, pythonModules[suite]];
  const binary = join(folder, `${basename(suite)}.test`);
  const go = (...args) => execFileSync('go', args, { cwd: folder, encoding: 'utf8' }).trim();
  go('test', '-vet=off', '-c', '-o', binary, suite);
  return ['go', binary, join(go('env', 'GOROOT'), 'src', suite)];
}

/** As in the simulator, the tests have no privileges and no real network. */
function runOnLinux(runner, args, folder) {
  const scratch = mkdtempSync(join(folder, 'tmp-'));
  chmodSync(scratch, 0o1777);
  const namespaces = ['--net', '--uts', '--ipc', '--pid', '--fork', '--kill-child', '--mount-proc'];
  // The shell stays the first process, because that ignores signals.
  const script = `ip link set lo up && setpriv --reuid=${user.id} --regid=${user.id} --clear-groups "$@"; exit $?`;
  const command = ['env', '-i', '--default-signal', ...variables, `TMPDIR=${scratch}`, python, runner, '0', ...args];
  const options = { cwd: folder, stdio: 'pipe', encoding: 'utf8', maxBuffer: 2 ** 28 };
  return parse(execFileSync('unshare', [...namespaces, 'sh', '-c', script, 'sh', ...command], options));
}

/** If the simulator ends the run during a test, a new machine continues with the next one. */
async function runSimulated(runner, args, firstIndex = 0) {
  let running;
  try {
    await onMachines(1, (add) => {
      running = add().start('/usr/bin/env', ...variables, python, runner, String(firstIndex), ...args);
      return running.ended;
    });
    return parse(running.output);
  } catch (error) {
    const reports = parse(running?.output ?? '');
    if (reports.size === 0) throw error;
    Object.assign([...reports.values()].at(-1), { outcome: 'ended', detail: error.message });
    return new Map([...reports, ...(await runSimulated(runner, args, firstIndex + reports.size))]);
  }
}

/** Returns the simulated outcome of each test that passes on Linux. */
async function compare(suite, folder) {
  const [runner, args] = [join(folder, 'runner.py'), prepare(suite, folder)];
  const passing = [...runOnLinux(runner, args, folder).values()].filter(({ outcome }) => outcome === 'pass');
  if (passing.length === 0) throw new Error(`no test of ${suite} passes on Linux: check that the suite is installed`);
  const simulated = await runSimulated(runner, args);
  return passing.map(({ name }) => ({
    outcome: 'not run',
    detail: '',
    ...simulated.get(name),
    name: `${suite} ${name}`,
  }));
}

function reportDifference({ name, outcome, detail }) {
  const reason = knownDifferences[name];
  if (outcome === 'pass' && reason === undefined) return;
  if (reason !== undefined && outcome !== 'pass' && outcome !== 'hang') {
    print(`  known (${outcome}): ${name}: ${reason}`);
    return;
  }
  print(`  UNEXPECTED (${outcome}): ${name}\n${detail.replace(/^/gm, '    ')}`);
  process.exitCode = 1;
}

const summarize = (results) =>
  `${results.filter(({ outcome }) => outcome === 'pass').length} of ${results.length} pass`;

const suites = [...Object.keys(pythonModules), ...goPackages];
const chosen = process.argv.length > 2 ? process.argv.slice(2) : suites;
const unknown = chosen.filter((suite) => !suites.includes(suite));
if (unknown.length > 0) throw new Error(`unknown suite ${unknown.join(', ')}: expected one of ${suites.join(', ')}`);

// The unprivileged user may be unable to read the repository.
const folder = mkdtempSync('/var/tmp/ftest-suites-');
try {
  chmodSync(folder, 0o755);
  copyFileSync(join(import.meta.dirname, 'runner.py'), join(folder, 'runner.py'));
  const all = [];
  for (const suite of chosen) {
    const results = await compare(suite, folder);
    print(`${suite}: ${summarize(results)}`);
    results.forEach(reportDifference);
    all.push(...results);
  }
  print(`in total, ${summarize(all)}`);
} finally {
  rmSync(folder, { recursive: true });
}
