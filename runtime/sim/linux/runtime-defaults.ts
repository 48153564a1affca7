/**
 * Settings that make language runtimes faster under the supervisor, unless the plan has chosen otherwise. Only one thread runs at a
 * time, so a compiler thread starves while the program computes, and a run is too short to repay expensive optimization.
 */

import { basename, delimiter, resolve } from 'node:path';
import { shellWord } from '../../../harness/diagnostics/shell-word.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { interpreterOf } from '../../installed.ts';
import type { Machine } from '../machine/incarnation.ts';
import { readFileSync, statOf, taped } from './checkpoint/taped-files.ts';
import { HostRoot } from './files/host-root.ts';
import type { RootFolder } from './files/root-folder.ts';
import { goProcessorsOf, startsGo } from './go-processors.ts';
import type { Kernel } from './kernel.ts';
import type { NativeLaunch } from './program.ts';
import { pythonCacheFor } from './python-cache.ts';

interface RuntimeDefault {
  /** Matches the commands and scripts that start the runtime. */
  readonly program: RegExp;
  /** Matches a choice of the user in a command, a script, or a variable. */
  readonly choice: RegExp;
  readonly setting: string;
  /** Further settings that `apply` makes. */
  readonly implied?: readonly string[];
  /** Returns undefined if it cannot apply the setting. */
  apply(launch: NativeLaunch, setting: string, root: RootFolder, machine: Machine): NativeLaunch | undefined;
}

const pythonFolder = '/.ftest/python';

const java = /\b(?:java|mvnw?|gradlew?|JAVA_HOME)\b/;

/**
 * These make V8 wait 20 times as long before it optimizes a function, which saves a fifth of a large application's start. The
 * option's name depends on the release of Node.js, and V8 would print an error for an unknown one.
 */
const laterOptimization = [
  { option: '--interrupt-budget=1350000', majorMin: 0, majorMax: 20 },
  { option: '--invocation-count-for-turbofan=60000', majorMin: 21, majorMax: 26 },
];

/** V8 otherwise compacts the heap of an idle program, which copies all of its pages from a checkpoint. */
const noIdleCollection = '--no-memory-reducer';

const defaults: readonly RuntimeDefault[] = [
  { program: java, choice: /Tiered|-Xint|-Xcomp/, setting: '-XX:TieredStopAtLevel=1', apply: withJavaOption },
  // Two collectors are an error, and a script or a file of options may choose one unseen.
  {
    program: /^java\n/,
    choice: /-XX:.Use\w+GC|(?:^|\s)@|VMOptionsFile|-XX:Flags/,
    setting: '-XX:+UseSerialGC',
    apply: withJavaOption,
  },
  {
    program: /\b(?:node|npm|npx|yarn|pnpm)\b(?![-.])/,
    choice: /concurrent.recompilation|--single.threaded|--jitless|--interrupt.budget|--invocation.count/,
    setting: '--no-concurrent-recompilation',
    implied: [
      ...laterOptimization.map(
        ({ option, majorMin, majorMax }) => `${option} (Node.js ${majorMin || 'up'} to ${majorMax})`,
      ),
      noIdleCollection,
    ],
    apply: withNodeOption,
  },
  { program: /\bbunx?\b/, choice: /useConcurrentJIT/, setting: 'BUN_JSC_useConcurrentJIT=0', apply: withVariable },
  {
    program: /\bpython/,
    choice: /PYTHONPYCACHEPREFIX/,
    setting: `PYTHONPYCACHEPREFIX=${pythonFolder}`,
    apply: withPythonCache,
  },
  // NumPy and SciPy each start a thread that spins at first, and each reading of the cycle counter stops it.
  {
    program: /\bpython/,
    choice: /(?:OPENBLAS|GOTO|OMP)_NUM_THREADS/,
    setting: 'OPENBLAS_NUM_THREADS=1',
    apply: withVariable,
  },
  // Installed programs always get this variable.
  { program: /\bpython/, choice: /PYTHONDONTWRITEBYTECODE/, setting: 'PYTHONDONTWRITEBYTECODE=1', apply: withVariable },
];

/** The settings that each node of a run has been given. */
export const runtimeDefaultsOf = (): Map<string, readonly string[]> => new Map();

/**
 * Returns the changed launch, and records the settings that were added.
 *
 * @param installed Programs that the command may start although it does not name them.
 */
export function withRuntimeDefaults(
  launch: NativeLaunch,
  { root, machine }: Kernel,
  installed: readonly string[] = [],
): NativeLaunch {
  const { file, args, env } = launch;
  const place = root.placeOfProgram(resolve(launch.cwd, file));
  const [interpreter = file] = orUndefined(() => taped(interpreterOf)(place)) ?? [];
  const isShell = /^(?:ba|da)?sh$|^env$/.test(basename(interpreter));
  const script = isShell && interpreter !== file ? readFileSync(place, 'utf8') : '';
  const commands = [basename(file), basename(interpreter), ...(isShell ? args : []), script, ...installed].join('\n');
  const choices = [...args, script, ...Object.entries(env).flat()].join('\n');
  const settings: string[] = [];
  let changed = launch;
  for (const { program, choice, setting, implied = [], apply } of defaults) {
    const next = program.test(commands) && !choice.test(choices) ? apply(changed, setting, root, machine) : undefined;
    if (next === undefined) continue;
    changed = next;
    settings.push(setting, ...implied);
  }
  if (!choices.includes('GOMAXPROCS') && startsGo(launch, root, isShell ? [...args, script] : [])) {
    const processors = machine.world.stateOf(goProcessorsOf);
    processors.isAdjustable = true;
    if (processors.count !== undefined) {
      settings.push(`GOMAXPROCS=${processors.count}`);
      changed = withVariable(changed, settings.at(-1)!);
    }
  }
  const recorded = machine.world.stateOf(runtimeDefaultsOf);
  if (settings.length > 0) recorded.set(machine.id, [...new Set([...(recorded.get(machine.id) ?? []), ...settings])]);
  return changed;
}

function withVariable(launch: NativeLaunch, assignment: string): NativeLaunch {
  const at = assignment.indexOf('=');
  return { ...launch, env: { ...launch.env, [assignment.slice(0, at)]: assignment.slice(at + 1) } };
}

function withJavaOption(launch: NativeLaunch, option: string): NativeLaunch {
  if (basename(launch.file) === 'java') return { ...launch, args: [option, ...launch.args] };
  return withVariable(launch, `JAVA_TOOL_OPTIONS=${option} ${launch.env.JAVA_TOOL_OPTIONS ?? ''}`.trimEnd());
}

const nodeFolder = '/.ftest/node';

const laterOptimizationCode = `const major = parseInt(process.versions.node);
for (const { option, majorMin, majorMax } of ${JSON.stringify(laterOptimization)})
  if (major >= majorMin && major <= majorMax) require('v8').setFlagsFromString(option);
`;

/**
 * NODE_OPTIONS does not accept V8's options, so a script finds a wrapper on its PATH. A preloaded file hides the option from
 * `process.execArgv`, because some programs pass that on to a worker or to NODE_OPTIONS, which would reject it.
 */
function withNodeOption(launch: NativeLaunch, option: string, root: RootFolder): NativeLaunch | undefined {
  const { file, args, env } = launch;
  const options = [option, noIdleCollection, `--require=${nodeFolder}/hide-options.cjs`];
  const hiding = `process.execArgv = process.execArgv.filter((each) => !${JSON.stringify(options)}.includes(each));\n`;
  root.write(`${nodeFolder}/hide-options.cjs`, hiding + laterOptimizationCode);
  if (basename(file) === 'node') return { ...launch, args: [...options, ...args] };
  const isFile = (path: string): boolean => statOf(root.placeOfProgram(path))?.isFile() ?? false;
  const node = env.PATH?.split(delimiter)
    .map((folder) => `${folder}/node`)
    .find(isFile);
  // The wrapper's shell would drop a variable whose name is not an identifier.
  if (node === undefined || !isFile('/bin/sh') || Object.keys(env).some((name) => !/^\w+$/.test(name)))
    return undefined;
  root.write(`${nodeFolder}/node`, `#!/bin/sh\nexec ${shellWord(node)} ${options.join(' ')} "$@"\n`, 0o755);
  return withVariable(launch, `PATH=${nodeFolder}${delimiter}${env.PATH}`);
}

function withPythonCache(
  launch: NativeLaunch,
  assignment: string,
  root: RootFolder,
  machine: Machine,
): NativeLaunch | undefined {
  if (!(root instanceof HostRoot)) return undefined;
  const cache = pythonCacheFor(launch.file, machine.pythonBytecode);
  if (cache === undefined) return undefined;
  root.showRealFolder(cache, pythonFolder);
  return withVariable(launch, assignment);
}
