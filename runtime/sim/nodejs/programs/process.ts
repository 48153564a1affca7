/** The `process` and `console` of a program. */
import { Console } from 'node:console';
import { EventEmitter } from 'node:events';
import { isBuiltin } from 'node:module';
import os, { constants } from 'node:os';
import realProcess from 'node:process';
import { Readable, Writable } from 'node:stream';
import { parseEnv } from 'node:util';
import { refuse } from '../../machine/escapes.ts';
import { type Incarnation, Ref } from '../../machine/incarnation.ts';
import { patch, patchValue, type Untyped } from '../../machine/running.ts';
import { fsOf } from '../fs/fs.ts';
import { systemError } from '../fs/system-calls.ts';
import { provideGlobal } from './globals.ts';
import { isHarnessZone } from './node-options.ts';
import { exitSignal, Program } from './program.ts';

/** The members that are constant, or that are simulated in the real object. */
const shared = [
  ...['version', 'versions', 'platform', 'arch', 'release', 'features', 'config', 'execPath', 'debugPort'],
  ...['nextTick', 'hrtime', 'uptime', 'memoryUsage', 'cpuUsage', 'resourceUsage', 'dlopen'],
  ...['getuid', 'geteuid', 'getgid', 'getegid', 'getgroups'],
];

export interface SimulatedProcess extends EventEmitter {
  exitCode: number | string | undefined;
  emitWarning(warning: string, type: string): void;
  readonly stdin: StandardInput;
  readonly stdout: Writable;
  readonly stderr: Writable;
}

/** A pipe, which keeps the process alive while the program reads from it. The harness writes with `push`. */
class StandardInput extends Readable {
  readonly fd = 0;
  readonly #ref: Ref;

  constructor(owner: Incarnation) {
    super();
    this.#ref = new Ref(owner);
    for (const event of ['resume', 'pause', 'end', 'close']) {
      this.on(event, () => {
        this.#ref.isActive = event === 'resume' && !this.readableEnded;
      });
    }
  }

  override _read(): void {
    this.#ref.isActive = this.readableFlowing !== false || this.listenerCount('readable') > 0;
  }

  ref(): this {
    this.#ref.isReferenced = true;
    return this;
  }

  unref(): this {
    this.#ref.isReferenced = false;
    return this;
  }
}

function outputOf(program: Program, fd: 1 | 2): Writable {
  const write = (bytes: Buffer, _: unknown, done: () => void): void => {
    program.write(fd, bytes);
    done();
  };
  // Writes to a pipe are synchronous, so there is never any back pressure.
  return Object.assign(new Writable({ write, highWaterMark: 2 ** 30 }), { fd, _isStdio: true });
}

/** Converts values to strings, as the real `process.env` does. */
function environmentOf(program: Program): Record<string, string> {
  const set = (target: object, name: string | symbol, value: unknown): boolean => {
    if (name === 'TZ' && !isHarnessZone(String(value))) refuse(program, `set process.env.TZ to ${value}`);
    return Reflect.set(target, name, String(value));
  };
  return new Proxy({ ...program.launch.env }, { set }) as Record<string, string>;
}

export function processOf(program: Program): SimulatedProcess {
  const { launch, machine, pid, world } = program;
  const process: Untyped = new EventEmitter();
  const env = environmentOf(program);
  // Each function that is not simulated below is refused.
  for (const name of Object.keys(realProcess).filter((each) => !each.startsWith('_') && !(each in process))) {
    if (typeof Object.getOwnPropertyDescriptor(realProcess, name)?.value === 'function')
      process[name] = () => refuse(program, `called process.${name}`);
  }
  const refusals = (owner: string, names: string): object =>
    Object.fromEntries(
      names.split(' ').map((name) => [name, () => refuse(program, `called process.${owner}.${name}`)]),
    );
  if ('finalization' in realProcess)
    process.finalization = refusals('finalization', 'register registerBeforeExit unregister');
  for (const name of shared) process[name] = (realProcess as Untyped)[name];
  // File permissions are not enforced, so a program may only set the ids that it already has.
  for (const id of ['uid', 'euid', 'gid', 'egid'].filter((each) => `set${each}` in process)) {
    const refusal = process[`set${id}`];
    process[`set${id}`] = (newId: unknown): void => (newId === process[`get${id}`]() ? undefined : refusal());
  }
  return Object.assign(process, {
    [Symbol.toStringTag]: 'process',
    argv: [realProcess.execPath, launch.file, ...launch.args],
    argv0: 'node',
    execArgv: [...(launch.execArgv ?? [])],
    _preload_modules: [...(launch.preloadNames ?? [])],
    ...(launch.runner?.name === 'ts-node' && { [Symbol.for('ts-node.register.instance')]: { options: {} } }),
    allowedNodeEnvironmentFlags: new Set(),
    title: launch.title ?? 'node',
    pid,
    ppid: 1,
    env,
    exitCode: undefined,
    stdin: new StandardInput(program),
    stdout: outputOf(program, 1),
    stderr: outputOf(program, 2),
    sourceMapsEnabled: false,
    setSourceMapsEnabled(): void {},
    report: {
      ...refusals('report', 'writeReport'),
      // Libraries read the header to find out which C library the machine has.
      getReport: () => ({
        header: { glibcVersionRuntime: '2.36', nodejsVersion: realProcess.version },
        sharedObjects: [],
      }),
    },
    constrainedMemory: () => 0,
    availableMemory: () => os.freemem(),
    openStdin: () => process.stdin.resume(),
    ref: (target: Untyped) => void (target?.[Symbol.for('nodejs.ref')] ?? target?.ref)?.call(target),
    unref: (target: Untyped) => void (target?.[Symbol.for('nodejs.unref')] ?? target?.unref)?.call(target),
    umask(mask: number | string = program.umask): number {
      const before = program.umask;
      program.umask = typeof mask === 'string' ? Number.parseInt(mask, 8) : mask;
      return before;
    },
    setUncaughtExceptionCaptureCallback(callback: Program['captureException'] | null): void {
      program.captureException = callback ?? undefined;
    },
    cwd: () => program.cwd,
    chdir(folder: string): void {
      const fs = program.stateOf(fsOf);
      const stats = fs.statSync(folder, { throwIfNoEntry: false });
      if (!stats?.isDirectory()) throw systemError(stats ? 'ENOTDIR' : 'ENOENT', 'chdir', program.cwd, folder);
      program.cwd = fs.realpathSync(folder);
    },
    exit(code?: number): never {
      program.exit(code);
      throw exitSignal;
    },
    abort: () => process.kill(pid, 'SIGABRT'),
    kill(target: number, signal: string | number = 'SIGTERM'): true {
      const receiver = [...world.incarnations].find(
        (each): each is Program => each instanceof Program && each.machine === machine && each.pid === target,
      );
      if (!program.isAlive) throw exitSignal;
      if (receiver === undefined) throw Object.assign(new Error('kill ESRCH'), { code: 'ESRCH', syscall: 'kill' });
      const [name] = Object.entries(constants.signals).find((each) => each.includes(signal)) ?? [];
      if (name !== undefined) receiver.signal(name as NodeJS.Signals);
      if (!program.isAlive) throw exitSignal;
      return true;
    },
    emitWarning(warning: string | Error, options?: Untyped, id?: string): void {
      const { type: name = 'Warning', code = id } = typeof options === 'string' ? { type: options } : (options ?? {});
      const error = typeof warning === 'string' ? Object.assign(new Error(warning), { name, code }) : warning;
      const { silenced = [] } = launch;
      if (!['*', error.name, (error as Untyped).code].some((each) => silenced.includes(each)))
        program.write(2, Buffer.from(`(node:${pid}) ${error.name}: ${error.message}\n`));
      realProcess.nextTick(() => process.emit('warning', error));
    },
    loadEnvFile(path = '.env'): void {
      Object.assign(env, { ...parseEnv(program.stateOf(fsOf).readFileSync(path, 'utf8')), ...env });
    },
    getBuiltinModule: (id: string) =>
      isBuiltin(id) ? (program.modules.requireOf(launch.file) as Untyped)(id) : undefined,
    getActiveResourcesInfo: () => [],
    hasUncaughtExceptionCaptureCallback: () => program.captureException !== undefined,
    binding(name: string): unknown {
      // Old libraries read constants and the names of built-in modules this way.
      if (['constants', 'natives', 'buffer', 'uv', 'util'].includes(name))
        return (realProcess as Untyped).binding(name);
      return refuse(program, `called process.binding('${name}')`);
    },
  });
}

/** The console of the harness, to which a target's clients may write. */
export const clientOutputOf = (): { stream?: Writable } => ({});

export function installProcess(): void {
  const simulatedProcessOf = (incarnation: Incarnation): Untyped =>
    incarnation instanceof Program ? incarnation.process : undefined;
  provideGlobal('process', simulatedProcessOf);
  // Node's own modules read the real object, for example in `path.resolve` and `util.parseArgs`.
  const cwd = patch(realProcess, 'cwd', (incarnation) => (incarnation instanceof Program ? incarnation.cwd : cwd()));
  for (const name of ['argv', 'execArgv', 'env'])
    patchValue(realProcess, name, (each) => simulatedProcessOf(each)?.[name]);
  provideGlobal('console', (incarnation) => {
    const { stream } = incarnation.stateOf(clientOutputOf);
    const { stdout = stream, stderr = stream } = incarnation instanceof Program ? incarnation.process : {};
    return stdout && Object.assign(new Console({ stdout, stderr, colorMode: false } as Untyped), { Console });
  });
}
