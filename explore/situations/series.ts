/** A series of situations shares its cluster, its kind of crash, and its checkpoint. The first series has the likeliest choices. */

import { specOptions } from '../../harness/options/spec-options.ts';
import { secondsOf } from '../../harness/schedule/fault-syntax.ts';
import { nodeIdsOf, type TestSpec } from '../../harness/spec/spec.ts';
import type { Random } from '../../harness/support/random.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { chooseSpec, chooseTuning, type SearchSpace, withChosenOptions } from '../search/settings.ts';
import { withBursts, withScheduleOf } from '../search/site-schedules.ts';
import {
  longAbsenceOf,
  overlappingOutagesOf,
  repeatedOperationsOf,
  type Situation,
  type Stage,
  situationsOf,
} from './situations.ts';

/** A run that reaches a situation, and reveals its file operations. */
export interface Survey {
  readonly situation: Situation;
  readonly stage: Stage;
  readonly spec: TestSpec;
  readonly bootSeed: number;
  /** Lower ranks come first within the series. */
  readonly rank: number;
}

interface Choices {
  readonly size: number;
  readonly crash: Stage['crash'];
  readonly phaseMs: number;
  readonly workload: string;
  /** The `name=value` pairs of tuning parameters. */
  readonly tuning: readonly string[];
}

/** The first is enough for most systems. The others outlast slower elections. */
const phasesMs = [2000, 2000, 6000, 15_000] as const;
const opsPerPhase = 10;
const ranks = { situation: 0, repeatedOperation: 1, overlap: 1.5, step: 0.1 };

/** Returns the supported size that is closest to a wanted one. */
function sizeNear(wanted: number, { base, fixed, sizes = [wanted] }: SearchSpace): number {
  if (fixed.has('nodes')) return base.nodes;
  return sizes.toSorted((a, b) => Math.abs(a - wanted) - Math.abs(b - wanted) || b - a)[0]!;
}

/** The nemeses whose faults the search may inject. */
export const allowedNemesesOf = ({ base, fixed, nemeses }: SearchSpace): readonly string[] =>
  fixed.has('nemesis') ? base.nemesis : nemeses;

function choicesOf(number: number, space: SearchSpace, random: Random): Choices {
  const { base, fixed, workloads, tuningParameters } = space;
  const losesPower = allowedNemesesOf(space).includes('lose-unfsynced') && !fixed.has('loseUnfsynced');
  const first: Choices = {
    size: sizeNear(3, space),
    crash: 'kill',
    phaseMs: phasesMs[0],
    // A set shows every lost write, however early it was made.
    workload: workloads.includes('set') ? 'set' : base.workload,
    tuning: [],
  };
  if (number === 0) return first;
  const crash = losesPower && number % 2 === 1 ? 'lose-unfsynced' : 'kill';
  if (number === 1) return { ...first, crash, tuning: tuningParameters.map(({ name, min }) => `${name}=${min}`) };
  return {
    size: sizeNear(random.pick([3, 3, 5]), space),
    crash,
    phaseMs: random.pick(phasesMs),
    workload: random.pick(random.pick(space.services)),
    tuning: chooseTuning(random, tuningParameters, true),
  };
}

function specOf(situation: Situation, choices: Choices, space: SearchSpace, random: Random): TestSpec {
  const { size, crash, phaseMs, workload, tuning } = choices;
  const { steps, lengthMs, burstsMs, rate = (1000 * opsPerPhase) / phaseMs } = situation;
  const fields = {
    nodes: size,
    concurrency: 2 * Math.max(size, 3),
    rate: Math.ceil(rate),
    timeLimitMs: lengthMs,
    opTimeoutMs: phaseMs / 2,
    nemesisIntervalMs: space.base.nemesisIntervalMs,
    nemesis: [],
  };
  const base = space.fixed.has('workload') ? space.base : { ...space.base, workload };
  const fixed = new Set([...space.fixed].filter((name) => name !== 'nemesis'));
  const chosen = chooseSpec(random, { ...space, base, fixed, workloads: [base.workload] }, fields);
  const tuned = withChosenOptions(chosen, { targetOption: tuning.join(',') }, space.base);
  // The disk model changes the timing, so a run needs it even before a power failure is added.
  const entries = [...(crash === 'kill' ? [] : [[0, 'restore-disks'] as const]), ...steps];
  const faults = entries.map(([atMs, fault]) => `at ${secondsOf(atMs * nsPerMs)} s ${fault}`);
  const spec = withScheduleOf({ ...tuned, seed: random.below(2 ** 31) }, faults);
  return burstsMs === undefined ? spec : withBursts(spec, burstsMs);
}

function stageOf({ size, crash, phaseMs }: Choices, space: SearchSpace, random: Random): Stage {
  const { base, fixed, hasPrimaries, operations = [] } = space;
  const nemeses = allowedNemesesOf(space);
  return {
    nodes: random.shuffle(nodeIdsOf({ ...base, nodes: size })),
    crash,
    phaseMs,
    nemeses,
    operations: nemeses.includes('operation') && !fixed.has('operation') ? operations : [],
    hasPrimaries,
    upgradeTo: specOptions(base).upgradeTo,
  };
}

/** @param number Counts the series from 0. */
export function surveysOfSeries(number: number, space: SearchSpace, random: Random): readonly Survey[] {
  const bootSeed = random.below(2 ** 31);
  const usual = choicesOf(number, space, random);
  const surveysOf = (
    choices: Choices,
    rank: number,
    list: (stage: Stage) => readonly Situation[],
  ): readonly Survey[] => {
    const stage = stageOf(choices, space, random);
    return list(stage).map((situation) => ({
      situation,
      stage,
      spec: specOf(situation, choices, space, random),
      bootSeed,
      rank,
    }));
  };
  const oneOfEachService = number === 0 ? space.services.map(([workload]) => workload!) : [usual.workload];
  const large = { ...usual, size: sizeNear(5, space) };
  const ids = nodeIdsOf({ ...space.base, nodes: large.size });
  // Many systems break the tie of an election by the nodes' names, so one of these two is the likeliest successor.
  const successors = large.size < 5 ? [] : [ids.at(-1), ids[0], undefined];
  return [
    ...(usual.tuning.length > 0 ? surveysOf(usual, ranks.situation, longAbsenceOf) : []),
    ...surveysOf(usual, ranks.situation, situationsOf),
    ...oneOfEachService.flatMap((workload) =>
      surveysOf({ ...usual, workload }, ranks.repeatedOperation, repeatedOperationsOf),
    ),
    ...successors.flatMap((node, index) =>
      surveysOf(large, ranks.overlap + index * ranks.step, (stage) => [overlappingOutagesOf(stage, random, node)]),
    ),
  ];
}
