/**
 * Decides which runs of a series share a boot. The decision depends only on counts, never on measured time, so it is the
 * same on every machine and with any number of workers.
 */
import { type OptionValues, type SpecOptions, specOptions, withOptions } from '../options/spec-options.ts';
import type { TestSpec } from '../spec/spec.ts';

/**
 * The work of a simulated run of servers. The unit is one system call of a native program, or ten readings of the clock, and
 * stands for roughly 0.1 ms of CPU time.
 */
export interface RunCost {
  /** The work of each node with a native program, until the system was ready. */
  readonly nativeStarts: Readonly<Record<string, number>>;
  /** The corresponding estimate for each node with a Node.js program, from the number of files that it had loaded. */
  readonly nodejsStarts: Readonly<Record<string, number>>;
  /** The size of the files that those programs had loaded. Present only if the run's driver asks for it. */
  readonly sourceBytes?: number;
  /** The work of all native programs in the whole run. */
  readonly nativeTotal: number;
  /** The part of that which precedes the run's checkpoint. Absent if it has no boot seed. */
  readonly shared?: number;
  /** Whether the scenario began with `prepare`, and did not use `random` until that had ended. */
  readonly hasFixedPrepare?: boolean;
  /** Whether `--gomaxprocs` applies to one of the programs. */
  readonly hasGoProgram?: boolean;
}

export const sourceFileCost = 15;

/** A cheaper boot takes little longer than a restore. */
const nativeStartMin = 4000;

/** Node.js programs run more slowly under the supervisor, and have no source lines there. */
const nodejsStartMin = 30_000;

/**
 * Each series of this many runs begins with one that boots by itself. The others share a new boot seed. For a large Node.js
 * application, those two boots cost as much as 30 runs.
 */
const runsPerBootOf = ({ bootSupervised }: BootPlan): number => (bootSupervised ? 100 : 50);

/** The options of the runs that share a boot, apart from its seed. */
export type BootPlan = Pick<OptionValues, 'bootPrepare' | 'bootSupervised'>;

export const sumOf = (costs: Readonly<Record<string, number>>): number =>
  Object.values(costs).reduce((a, b) => a + b, 0);

/** Returns undefined if a checkpoint would not pay for runs like the one that had this cost. */
export function bootPlanOf(cost: RunCost | undefined): BootPlan | undefined {
  if (cost === undefined) return undefined;
  const bootSupervised = sumOf(cost.nodejsStarts) >= nodejsStartMin;
  if (!bootSupervised && sumOf(cost.nativeStarts) < nativeStartMin) return undefined;
  return { ...(bootSupervised && { bootSupervised }), bootPrepare: cost.hasFixedPrepare };
}

/** Whether the test leaves it to ftest to share boots. */
export function mayShareBoot(spec: TestSpec): boolean {
  const { bootSeed, coldStart } = specOptions(spec);
  return spec.runtime === 'sim' && bootSeed === undefined && !coldStart;
}

/** Returns the run of a series that has this index, from 0. Some runs stay cold, to find races in first requests. */
export function withSharedBoot(spec: TestSpec, plan: BootPlan | undefined, firstSeed: number, index: number): TestSpec {
  if (plan === undefined || !mayShareBoot(spec)) return spec;
  const place = index % runsPerBootOf(plan);
  return place === 0 ? spec : withOptions(spec, { ...plan, bootSeed: (firstSeed + index - place + 1) >>> 0 });
}

/** The options that a run needs, besides its seed, to be repeated. */
export type BootOptions = Pick<SpecOptions, (typeof bootFields)[number]>;

/** Returns undefined if the run has no boot seed. */
export function bootOptionsOf(spec: TestSpec): BootOptions | undefined {
  const { bootSeed, bootPrepare, bootRequests, bootSupervised } = specOptions(spec);
  if (bootSeed === undefined) return undefined;
  return {
    bootSeed,
    ...(bootPrepare && { bootPrepare }),
    ...(bootRequests && { bootRequests }),
    ...(bootSupervised && { bootSupervised }),
  };
}

/** The options of `bootOptionsOf`. */
export const bootFields = ['bootSeed', 'bootPrepare', 'bootRequests', 'bootSupervised'] as const;

export const withoutSharedBoot = (spec: TestSpec): TestSpec =>
  bootOptionsOf(spec) === undefined
    ? spec
    : withOptions(spec, Object.fromEntries(bootFields.map((field) => [field, undefined])));
