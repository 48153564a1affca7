/**
 * `ftest check` as the cached script runs it. The script contains only the readers and the checkers, because its size
 * decides how long it takes to load. Objects must not cross between bundles, so a check that needs more of the library
 * runs entirely in the library's bundle.
 */
import { statSync } from 'node:fs';
import { type Source, sourcesOf } from '../../../engine/check/sources.ts';
import { withOptimizer } from '../../../harness/support/optimizer.ts';
import { orUndefined } from '../../../harness/support/or-undefined.ts';
import { checkableWorkloads } from '../../../history-check/workloads.ts';
import { checkCommand as checkHere } from './check.ts';

export const checkCommand: typeof checkHere = async (files, options) => {
  const { follow, html, config, workload } = options;
  const isCustom = config !== undefined || (workload !== undefined && !checkableWorkloads.has(workload));
  // The command reports an error in the paths, after those in its options.
  const sources =
    follow || html !== undefined || isCustom ? undefined : (orUndefined(() => files.flatMap(sourcesOf)) ?? []);
  if (sources === undefined || sources.some(({ run }) => run !== undefined)) {
    return (await import('./check.ts')).checkCommand(files, options);
  }
  const areAllSmall = sources.length > 1 && sources.every(isSmallFile);
  return withOptimizer(areAllSmall ? lessOptimizationFlags : {}, () => checkHere(files, options));
};

const lessOptimizationFlags = { 'interrupt-budget': 600_000, 'max-inlined-bytecode-size-cumulative': 150 };

const smallFileBytes = 1 << 18;

const isSmallFile = ({ input }: Source): boolean =>
  typeof input !== 'string' || (statSync(input, { throwIfNoEntry: false })?.size ?? 0) < smallFileBytes;
