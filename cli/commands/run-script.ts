/**
 * `ftest TARGET` as the cached script runs it. Objects must not cross between bundles, so only simulations of built-in
 * targets run here. Everything else, including any test with a config file, runs in the library's bundle.
 */
import { existsSync } from 'node:fs';
import { defaultConfigNames } from '../../engine/config/config.ts';
import type { GivenOptions } from '../../engine/options/table.ts';
import { builtInTargets, fullTargetName } from '../../engine/registry.ts';
import { withOptimizer } from '../../harness/support/optimizer.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { simulatedImageOf } from '../../harness/systems/container-settings.ts';
import { firstPlan } from '../../harness/systems/validate-target.ts';
import { targets } from '../../targets/reference/index.ts';
import { runCommand as runHere } from './run.ts';

/** The options that cannot select another runtime or load the user's code. */
const plainOptions: ReadonlySet<string> = new Set<keyof GivenOptions<'test'>>([
  ...(['workload', 'nemesis', 'bug', 'seed', 'nodes', 'concurrency', 'rate', 'timeLimitMs', 'opTimeoutMs'] as const),
  ...(['nemesisIntervalMs', 'runs', 'forMs', 'keepGoing', 'failFast', 'expect', 'strict'] as const),
  ...(['store', 'report', 'junit', 'json', 'quiet'] as const),
]);

/** The further options that the script supports for a built-in server with `--runtime sim`. */
const serverOptions: ReadonlySet<string> = new Set<keyof GivenOptions<'test'>>([
  'runtime',
  'programDir',
  'targetOption',
]);

/** Twice the default test. A longer simulation gains from the full optimizer. */
const shortRunOpsMax = 12_000;
const shortRunFlags = { 'interrupt-budget': 600_000, 'max-inlined-bytecode-size-cumulative': 100 };

/** The script cannot fetch or unpack an image. The library reports the error of a plan that throws. */
function isInstalledServer(target: string): boolean {
  const system = builtInTargets.get(target);
  return system?.kind === 'server' && orUndefined(() => simulatedImageOf(firstPlan(system)) === undefined) === true;
}

export const runCommand: typeof runHere = async (args, options) => {
  const { runs, forMs, timeLimitMs = 60_000, rate = 100 } = options;
  const target = fullTargetName(args[0] ?? '');
  const isSimulatedServer = options.runtime === 'sim' && isInstalledServer(target);
  const isPlain = Object.entries(options).every(
    ([name, value]) => value === undefined || plainOptions.has(name) || (isSimulatedServer && serverOptions.has(name)),
  );
  if (!isPlain || !(isSimulatedServer || targets.has(target)) || defaultConfigNames.some((name) => existsSync(name))) {
    return (await import('./run.ts')).runCommand(args, options);
  }
  if (isSimulatedServer) return runHere(args, options);
  const isShort = (runs ?? forMs) === undefined && (timeLimitMs / 1000) * rate <= shortRunOpsMax;
  return withOptimizer(isShort ? shortRunFlags : {}, () => runHere(args, options));
};

export const runProgramCommand: typeof import('./run.ts').runProgramCommand = async (args, options) =>
  (await import('./run.ts')).runProgramCommand(args, options);
