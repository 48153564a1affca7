import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { ftestHere } from '../../../../cli/testing/here.ts';
import { folderWith } from '../../../../targets/real/databases/testing/target.ts';
import { runAs } from '../../machine/running.ts';
import { Checkpoint } from '../checkpoint/checkpoint.ts';
import { withImageFolder } from '../checkpoint/image-folder.ts';
import { routeAlong, SharedBoot } from '../checkpoint/shared-boot.ts';
import { branchKernels, kernelsOf } from '../kernel.ts';
import { hasSupervisor, onMachines } from '../testing/machines.ts';
import { FunctionTracker } from './function-tracker.ts';

const has = (program) => spawnSync('which', [program]).status === 0;
const shell = (cwd, command) => execFileSync('sh', ['-c', command], { cwd, encoding: 'utf8' });

function built(files, command) {
  const project = folderWith(files);
  shell(project, command);
  return project;
}

/** Runs a script, which passes a checkpoint after one second. */
async function run(project, script, { tracker, imageFolder, name = 'boot', yieldPoints } = {}) {
  const sharedBoot = imageFolder && new SharedBoot(await routeAlong([new Checkpoint(imageFolder, name)]), new Map());
  const { result, transcript } = await onMachines(1, async (addMachine, world) => {
    Object.assign(world.stateOf(kernelsOf), { imageFolder, sharedBoot, yieldPoints, functionTrackerOf: () => tracker });
    const { ended } = addMachine('n1', { project }).sh(script);
    await new Promise((resolve) => world.harness.after(1e9, resolve));
    runAs(undefined, () => branchKernels(world, 2));
    return ended;
  });
  expect(result.code, result.output).toBe(0);
  return { result, schedule: transcript.schedule };
}

/** Returns whether each function was reached, by its package and name. */
function coverageOf(tracker) {
  const { packages, reachedBits } = tracker.takeReports([]).find(({ digest }) => digest);
  const bits = Buffer.from(reachedBits, 'base64');
  const names = packages.flatMap(({ name, functions }) => functions.map((each) => `${name} ${each}`));
  return Object.fromEntries(names.map((name, index) => [name, (bits[index >> 3] & (1 << (index & 7))) !== 0]));
}

async function measured(files, command) {
  const tracker = new FunctionTracker();
  await run(built(files, command), './app', { tracker });
  return coverageOf(tracker);
}

const inC = `#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>
static volatile int stage, passes;
static void at_boot(void) {}
static void in_child(void) { exit(0); }
static void on_trap(int signal) { puts("trap"); }
static void after_restart(void) {}
static void never(void) {}
static void at_yield(void) {}
static void count(void) { if (++passes >= 16) at_yield(); }
static void *in_thread(void *unused) { usleep(100); stage = 1; usleep(2000); stage = 2; return unused; }
int main(int argc, char **argv) {
  pthread_t thread;
  if (argc > 1) return after_restart(), 0;
  at_boot();
  sleep(2);
  for (int i = 0; i < 2; i++) if (fork() == 0) in_child(); else wait(0);
  signal(SIGTRAP, on_trap);
  __asm__("int3");
  pthread_create(&thread, 0, in_thread, 0);
  while (stage < 1) continue;
  while (stage < 2) count();
  printf("%d passes", passes);
}`;

describe.runIf(hasSupervisor && process.arch === 'x64')('function coverage', () => {
  test('changes no run with forks, restarts, spins, yield points, and checkpoints', async () => {
    const project = built({ 'app.c': inC }, 'cc -no-pie -pthread -o app app.c');
    const yieldPoints = [`0x${shell(project, 'nm app').match(/(\w+) t count/)[1]}`];
    const runWith = (options) => run(project, './app && ./app again', { yieldPoints, ...options });
    const unreachedOf = (tracker) =>
      Object.entries(coverageOf(tracker)).flatMap(([name, isReached]) => (isReached ? [] : name));
    const plain = await runWith();
    await withImageFolder(async (imageFolder) => {
      const [alone, maker, player] = [new FunctionTracker(), new FunctionTracker(), new FunctionTracker()];
      expect(await runWith({ tracker: alone })).toEqual(plain);
      for (const tracker of [maker, player, undefined]) expect(await runWith({ tracker, imageFolder })).toEqual(plain);
      expect([alone, maker, player].map(unreachedOf)).toEqual([
        ['app.c never'],
        ['app.c never'],
        ['app.c at_boot', 'app.c never'],
      ]);
      expect(maker.executed('app', `${project}/app`).breakpoints(false)).toHaveLength(1);

      await runWith({ imageFolder, name: 'plain' });
      const bytesOf = (name) => statSync(`${imageFolder}/${name}/n1.image`).size;
      expect(bytesOf('boot') - bytesOf('plain')).toBeLessThan(4096);
    });
  });

  test.runIf(has('c++'))('groups C++ by namespace, without the standard library', async () => {
    const source = `#include <utility>
      namespace db { struct Log { void add(int); void add(char); }; void Log::add(int) {} void Log::add(char) {} }
      int main() { db::Log().add(std::make_pair(1, 2).first); }`;
    expect(await measured({ 'app.cc': source }, 'c++ -o app app.cc')).toEqual({
      '(global functions) main': true,
      'db db::Log::add(int)': true,
      'db db::Log::add(char)': false,
    });
  });

  test.runIf(has('rustc'))('groups Rust by module, and merges the instances of a generic function', async () => {
    const source = `mod log { pub trait Size { fn size(&self) {} } impl Size for String { fn size(&self) {} } pub fn add<T>(_: T) {} }
      fn main() { log::add(1); if std::env::args().count() > 1 { log::add("a"); log::Size::size(&String::new()); } }`;
    for (const flags of ['', '-C symbol-mangling-version=v0']) {
      expect(await measured({ 'app.rs': source }, `rustc ${flags} app.rs`)).toEqual({
        'app main': true,
        'app::log add': true,
        'app::log <alloc::string::String as Size>::size': false,
      });
    }
  });

  test.runIf(has('etcd'))('reads a stripped Go executable, with its inlined calls', async () => {
    const tracker = new FunctionTracker();
    const project = folderWith({});
    expect(await run(project, 'etcd --version', { tracker })).toEqual(await run(project, 'etcd --version'));
    const coverage = coverageOf(tracker);
    expect(coverage).toMatchObject({
      'main main': true,
      'go.etcd.io/bbolt Open': false,
      'go.uber.org/zap NewNop': true,
    });
    expect(Object.keys(coverage).filter((name) => /^(?:runtime|net\/http|vendor|type|go\.\()/.test(name))).toEqual([]);
  });

  test.runIf(has('etcd'))(
    "can skip the dependencies, and still measures all of the program's own functions",
    async () => {
      const [whole, own] = [new FunctionTracker(), Object.assign(new FunctionTracker(), { skipsDependencies: true })];
      for (const tracker of [whole, own]) await run(folderWith({}), 'etcd --version', { tracker });
      const [ofWhole, ofOwn] = [whole, own].map(coverageOf);
      const differing = Object.keys(ofWhole).filter((name) => ofWhole[name] !== ofOwn[name]);
      expect(differing).toContain('google.golang.org/grpc init');
      expect(differing.filter((name) => /^(?:main |go\.etcd\.io\/etcd)/.test(name))).toEqual([]);
    },
  );

  test('says why an executable has none', () => {
    const project = built({ 'app.c': 'int main() {}' }, 'cc -s -o stripped app.c && head -c 999 stripped > damaged');
    writeFileSync(`${project}/arm64`, readFileSync(`${project}/stripped`).fill(183, 18, 19));
    const tracker = new FunctionTracker();
    for (const name of ['stripped', 'damaged', 'arm64']) tracker.executed(name, `${project}/${name}`);
    tracker.executed('node', process.execPath);
    const reasons = ['stripped', 'cannot be read', 'x86-64', 'JavaScript'];
    expect(tracker.takeReports([])).toMatchObject(reasons.map((text) => ({ reason: expect.stringContaining(text) })));
  });

  test('is reported by a search, whose runs are the same without it', async () => {
    const files = {
      '<b>.c': '#include <unistd.h>\nstatic void never(void) {}\nint main() { write(2, "up\\n", 3); pause(); }',
      'ftest.config.mjs': `import { defineConfig, defineScenario, defineTarget } from 'ftest';
        const app = defineTarget({ name: 'app', sizes: [1], clientPorts: [80], plan: () => ({ command: ['./app'], readyInLog: /up/ }) });
        export default defineConfig({ targets: [app], workloads: [defineScenario('starts', async () => {})] });`,
    };
    const cwd = built(files, 'cc -o app *.c');
    async function explore(flags) {
      const args = `explore app --runtime sim --seed 1 --rounds 1 --json ${flags}`.split(' ');
      return JSON.parse((await ftestHere(args, { cwd, oneCore: true })).stdout);
    }
    const { functionCoverage, path, report, ...results } = await explore('--workers 2');
    expect(await explore('--workers 1 --without function-coverage')).toEqual({
      ...results,
      path: expect.any(String),
      report: expect.any(String),
    });
    const [{ packages, timeline }] = functionCoverage.executables;
    expect(packages).toMatchObject([
      { name: '<b>.c', unreached: ['never'] },
      { functions: 1, unreached: [] },
    ]);
    expect(timeline.at(-1)).toMatchObject({ own: 1, dependencies: 0 });
    expect(functionCoverage.dependencyRuns).toEqual({ measured: expect.any(Number), total: results.runs });
    for (const page of [functionCoverage.report, report])
      expect(shell(cwd, `cat ${page}`)).toContain('<summary>&lt;b&gt;.c</summary>');
    expect(shell(cwd, 'ls store')).toBe('app-explore\nfunction-coverage\nlatest\n');
  });
});
