import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { findProgram } from '../../installed.ts';
import { runAs } from '../machine/running.ts';
import { goProcessorsOf } from './go-processors.ts';
import { nativeLaunchOf } from './launch.ts';
import { NativeProgram } from './program.ts';
import { linkExistingBytecode, pythonCacheFor } from './python-cache.ts';
import { withRuntimeDefaults } from './runtime-defaults.ts';
import { hasPython, hasSupervisor, onMachines, python } from './testing/machines.ts';

function settingsOf([file, ...args], env = {}) {
  const recorded = new Map();
  const root = { write() {}, placeOfProgram: (path) => path };
  withRuntimeDefaults(
    { file, args, cwd: '/', env },
    { root, machine: { id: 'n1', world: { stateOf: () => recorded } } },
  );
  return recorded.get('n1')?.join(' ') ?? '';
}

test.each([
  [['/opt/java', '-jar', 'app.jar'], {}, /TieredStopAtLevel.*UseSerialGC/],
  [['/opt/java', '@options'], {}, /^-XX:TieredStopAtLevel=1$/],
  [['/bin/sh', '-c', 'exec java -XX:+UseZGC Main'], {}, /^-XX:TieredStopAtLevel=1$/],
  [['/opt/java', '-XX:+UseG1GC'], { JAVA_TOOL_OPTIONS: '-XX:TieredStopAtLevel=4' }, /^$/],
  [['/opt/bun', 'index.ts'], {}, /useConcurrentJIT=0/],
  [['/opt/bun'], { BUN_JSC_useConcurrentJIT: '1' }, /^$/],
  [
    ['/opt/node'],
    {},
    /^--no-concurrent-recompilation --interrupt-budget=.* --invocation-count-for-turbofan=.* --no-memory-reducer$/,
  ],
  [['/opt/node', '--concurrent-recompilation'], {}, /^$/],
  [['/opt/python3'], {}, /^OPENBLAS_NUM_THREADS=1 /],
  [['/opt/python3'], { OMP_NUM_THREADS: '4' }, /^(?!.*OPENBLAS)/],
  [['/opt/server', '--node', 'java'], {}, /^$/],
])('%j with %j gets only the defaults that it has not chosen', (command, env, expected) => {
  expect(settingsOf(command, env)).toMatch(expected);
});

async function outputOf(command) {
  let printed = '';
  await onMachines(1, (addMachine) => {
    const { disk } = addMachine();
    const launch = runAs(undefined, () => nativeLaunchOf(disk, { command }));
    return new Promise(
      (exited) => new NativeProgram(disk, { ...launch, output: (_, bytes) => (printed += bytes), exited }),
    );
  });
  return printed;
}

test.runIf(hasSupervisor && process.arch === 'x64' && findProgram('etcd')).for([
  [['etcd'], {}, 1, '1'],
  [['sh', '-c', 'exec env NAME=n1 etcd --name "$NAME" > log'], {}, 1, '1'],
  [['sh', '-c', 'cd /tmp\nexec etcd'], {}, 3, '3'],
  [['etcd'], {}, undefined, undefined],
  [['etcd'], { GOMAXPROCS: '4' }, 1, '4'],
  [['sh', '-c', 'GOMAXPROCS=4 etcd'], {}, 1, undefined],
  [['sh', '-c', 'exec cat etcd'], {}, 1, undefined],
  [['cat'], {}, 1, undefined],
])('%j with %j and --gomaxprocs %s gets the variable %s', async ([command, environment, count, expected]) => {
  const { result } = await onMachines(1, async (addMachine, world) => {
    world.stateOf(goProcessorsOf).count = count;
    const { disk } = addMachine();
    return runAs(undefined, () => nativeLaunchOf(disk, { command, environment }));
  });
  expect(result.env.GOMAXPROCS).toBe(expected);
});

const code = 'console.log(%IsConcurrentRecompilationSupported(), process.execArgv[0])';

test.skipIf(!hasSupervisor).each([
  ['directly', ['node', '--allow-natives-syntax', '-e', code]],
  ['by a script', ['sh', '-c', `node --allow-natives-syntax -e '${code}'`]],
])('Node.js that is started %s compiles on its main thread, and does not see the option', async (_, command) => {
  expect(await outputOf(command)).toBe('false --allow-natives-syntax\n');
});

/** Returns a folder with a virtual environment that has no bytecode, and with ftest's cache. */
function uncompiledEnvironment() {
  const folder = mkdtempSync('/tmp/ftest-');
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
  execFileSync(python, ['-m', 'venv', '--without-pip', `${folder}/venv`]);
  const packages = `${folder}/venv/lib/${readdirSync(`${folder}/venv/lib`)[0]}/site-packages`;
  for (let i = 0; i < 200; i++) writeFileSync(`${packages}/module${i}.py`, '');
  vi.stubEnv('XDG_CACHE_HOME', `${folder}/cache`);
  return { folder, packages };
}

test.skipIf(!hasPython)("a harvest's server gets the bytecode of its suite, and nothing else is compiled", () => {
  const { folder, packages } = uncompiledEnvironment();
  const program = `${folder}/venv/bin/python`;
  const importModules = (from, to, env) =>
    execFileSync(program, ['-c', `for i in range(${from}, ${to}): __import__(f'module{i}')`], { env });
  importModules(0, 1, {});
  for (let i = 200; i < 210; i++) writeFileSync(`${packages}/module${i}.py`, '');
  const ofSuite = linkExistingBytecode(program, `${folder}/suite`);
  importModules(1, 60, { PYTHONPYCACHEPREFIX: ofSuite });
  expect(pythonCacheFor(program, ofSuite)).toBe(ofSuite);
  expect(readdirSync(ofSuite + packages)).toHaveLength(60);
  expect(readdirSync(`${packages}/__pycache__`)).toHaveLength(1);
  expect(readdirSync(folder)).not.toContain('cache');
});

test.skipIf(!hasPython)('a virtual environment without bytecode is compiled before its first run', async () => {
  const { folder, packages } = uncompiledEnvironment();
  const script = 'import module1, os; print(os.path.exists(module1.__cached__), id(object()))';
  const first = await outputOf([`${folder}/venv/bin/python`, '-c', script]);
  expect(first).toMatch(/^True/);
  expect(await outputOf([`${folder}/venv/bin/python`, '-c', script])).toBe(first);
  expect(readdirSync(packages)).toHaveLength(200);
});
