/** A series of situations shares its cluster, its kind of crash, and its checkpoint. The first series has the likeliest choices. */

import { type OptionValues, specOptions, workloadsWithReadShare } from '../../../harness/options/spec-options.ts';
import { secondsOf } from '../../../harness/schedule/fault-syntax.ts';
import type { TestSpec } from '../../../harness/spec/spec.ts';
import { type Random, randomStream } from '../../../harness/support/random.ts';
import { nsPerMs } from '../../../history/time-units.ts';
import { phasesMs } from '../../scheduler/cluster-pace.ts';
import { replicaIdsOf, runsAlone, sizeNear } from '../../space/cluster-sizes.ts';
import {
  allowedNemesesOf,
  chooseScheduledSpec,
  chooseTuning,
  hasTargetOption,
  type SearchSpace,
  withChosenOptions,
} from '../../space/settings.ts';
import { withBursts, withScheduleOf } from '../../space/site-schedules.ts';
import { spaceOfTurn, withMostFaults } from '../../space/tolerant-workloads.ts';
import {
  absenceUntilSnapshotOf,
  diskErrorOf,
  isolationOf,
  loadWithOption,
  longAbsenceOf,
  longUptime,
  manyWritesOf,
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
  /** Whether it lowers tuning parameters. */
  readonly isTuned: boolean;
  /** Plans it again, with what the search has learned since its series began. */
  adapted(changes: Adaptation): Survey;
}

export type Adaptation = Pick<Stage, 'phaseMs' | 'hasPrimaries' | 'snapshotLoad'>;

interface Choices {
  readonly size: number;
  readonly crash: Stage['crash'];
  /** XFS keeps less in a power failure than the default does. */
  readonly hasXfs: boolean;
  readonly phaseMs: number;
  readonly workload: string;
  /** The `name=value` pairs of tuning parameters and other target options. */
  readonly tuning: readonly string[];
}

const opsPerPhase = 10;
/** A bug of sessions shows only in some of the runs that reach it. */
const sessionRounds = 3;
/** These directly follow the operations, because they time the failover and reveal most of the bugs of young systems. */
const firstSituations = ['catch-up that restores the majority', 'election', 'catch-up after an isolation'];
const ranks = {
  situation: 0,
  furtherIsolations: [0.3, 0.6],
  repeatedOperations: 1,
  options: 1,
  sessions: 0.75,
  perRound: 0.5,
  diskError: 1.25,
  overlap: 1.5,
  step: 0.1,
};

/** The loads that provoke the rare work of a server. Only the first series has the larger ones, because of their cost. */
const writeLoads = [
  { name: 'hundreds of writes', ops: 700, rank: 0 },
  { name: 'thousands of writes', ops: 5600, rank: 1 },
  { name: 'tens of thousands of writes', ops: 40_000, rank: 8 },
] as const;

const writeOptionsOf = (workload: string): OptionValues => ({
  ...(workloadsWithReadShare.includes(workload) && { reads: 5 }),
  ...(workload === 'key-value' && { overwrites: 30 }),
});

const mayLosePower = (space: SearchSpace): boolean =>
  allowedNemesesOf(space).includes('lose-unfsynced') && !space.fixed.has('loseUnfsynced');

const lowestTuningOf = ({ tuningParameters }: SearchSpace): readonly string[] =>
  tuningParameters.map(({ name, min }) => `${name}=${min}`);

function choicesOf(number: number, space: SearchSpace, random: Random): Choices {
  const { base, workloads, tuningParameters } = space;
  const losesPower = mayLosePower(space);
  const first: Choices = {
    size: sizeNear(3, space),
    crash: 'kill',
    hasXfs: losesPower && number % 3 !== 1,
    phaseMs: phasesMs[0],
    // A set shows every lost write, however early it was made.
    workload: workloads.includes('set') ? 'set' : base.workload,
    tuning: [],
  };
  if (number === 0) return first;
  const crash = losesPower && number % 2 === 1 ? 'lose-unfsynced' : 'kill';
  if (number === 1) return { ...first, crash, tuning: lowestTuningOf(space) };
  return {
    ...first,
    size: sizeNear(random.pick([3, 3, 5]), space),
    crash,
    phaseMs: random.pick(phasesMs),
    workload: random.pick(random.pick(space.services)),
    tuning: chooseTuning(random, tuningParameters, true),
  };
}

function specOf(situation: Situation, choices: Choices, space: SearchSpace, random: Random): TestSpec {
  const { size, hasXfs, phaseMs, workload, tuning } = choices;
  const { steps, lengthMs, burstsMs, rate = (1000 * opsPerPhase) / phaseMs } = situation;
  const fields = {
    nodes: size,
    concurrency: 2 * Math.max(replicaIdsOf(space, size).length, 3),
    rate: Math.ceil(rate),
    timeLimitMs: lengthMs,
    opTimeoutMs: phaseMs / 2,
    nemesisIntervalMs: space.base.nemesisIntervalMs,
    nemesis: [],
  };
  const chosen = chooseScheduledSpec(random, space, { ...fields, workload });
  const options: OptionValues = {
    targetOption: tuning.join(','),
    ...(hasXfs && { diskModel: 'xfs' }),
    ...(situation.prefersWrites && writeOptionsOf(chosen.workload)),
  };
  const tuned = withChosenOptions(chosen, options, space.base);
  // The disk model reveals the writes of native programs. It changes the timing, so a run needs it before a power failure is added.
  const entries = [[0, 'restore-disks'] as const, ...steps];
  const faults = entries.map(([atMs, fault]) => `at ${secondsOf(atMs * nsPerMs)} s ${fault}`);
  const spec = withScheduleOf({ ...tuned, seed: random.below(2 ** 31) }, faults);
  return burstsMs === undefined ? spec : withBursts(spec, burstsMs);
}

function stageOf({ size, crash, phaseMs }: Choices, space: SearchSpace, random: Random): Stage {
  const { base, fixed, hasPrimaries, operations = [] } = space;
  const nemeses = allowedNemesesOf(space);
  return {
    nodes: random.shuffle(replicaIdsOf(space, size)),
    crash,
    losesPower: mayLosePower(space),
    phaseMs,
    nemeses,
    operations: nemeses.includes('operation') && !fixed.has('operation') ? operations : [],
    hasPrimaries,
    upgradeTo: specOptions(base).upgradeTo,
    snapshotLoad: 0,
  };
}

/** The list of situations that a stage allows. */
type Situations = (stage: Stage) => readonly Situation[];

class Series {
  readonly #number: number;
  readonly #space: SearchSpace;
  readonly #random: Random;
  readonly #bootSeed: number;
  readonly #defaults: Choices;

  constructor(number: number, space: SearchSpace, random: Random) {
    this.#number = number;
    this.#space = space;
    this.#random = random;
    this.#bootSeed = random.below(2 ** 31);
    this.#defaults = choicesOf(number, space, random);
  }

  surveys(): readonly Survey[] {
    if (!this.#space.isReplicated) return this.#surveysOfServer();
    const isTuned = this.#defaults.tuning.length > 0;
    const absences: Situations = (stage) => [
      ...(isTuned ? longAbsenceOf(stage) : []),
      ...isolationOf(stage),
      ...(this.#space.tuningParameters.length === 0 ? absenceUntilSnapshotOf(stage) : []),
    ];
    const basic = this.#surveysOf({}, ranks.situation, (stage) => [...situationsOf(stage), ...absences(stage)]);
    const isFirst = ({ situation: { name } }: Survey): boolean =>
      name.startsWith('operation ') || firstSituations.includes(name);
    return [
      ...basic.filter(isFirst),
      ...this.#loads(),
      ...basic.filter((survey) => !isFirst(survey)),
      ...this.#overlaps(),
      ...this.#repeatedOperations(),
      ...this.#sessions(),
      ...this.#options(),
      ...this.#diskErrors(),
      ...this.#furtherIsolations(),
    ];
  }

  /** Nodes that do not talk to each other have no catch-up and no election. */
  #surveysOfServer(): readonly Survey[] {
    const basic = this.#surveysOf({}, ranks.situation, (stage) =>
      situationsOf({ ...stage, nodes: stage.nodes.slice(0, 2) }),
    );
    return [...this.#loads(), ...basic, ...this.#repeatedOperations(), ...this.#options(), ...this.#diskErrors()];
  }

  /** A single node does the same rare work as a cluster at a fraction of the cost. If it cannot run alone, the catch-ups provoke that work. */
  #loads(): readonly Survey[] {
    const space = this.#space;
    const size = runsAlone(space) ? 1 : this.#defaults.size;
    if (space.isReplicated && replicaIdsOf(space, size).length >= 3) return [];
    const needsLargeLoads = this.#number === 0 && space.tuningParameters.length === 0;
    return [
      ...(needsLargeLoads ? writeLoads : [writeLoads[0]]).flatMap(({ name, ops, rank }) =>
        this.#surveysOf({ size }, rank, () => [manyWritesOf(name, ops)]),
      ),
      ...this.#surveysOf({ size }, ranks.step, () => [longUptime]),
    ];
  }

  #surveysOf(
    changes: Partial<Choices>,
    rank: number,
    situations: Situations,
    space = this.#space,
    random = this.#random,
  ): readonly Survey[] {
    const choices = { ...this.#defaults, ...changes };
    const stage = stageOf(choices, space, random);
    return situations(stage).map((situation, index) => {
      const spec = specOf(situation, choices, space, random);
      const adapted = (adaptation: Adaptation): Survey => {
        if (Object.entries(adaptation).every(([field, value]) => stage[field as keyof Adaptation] === value))
          return survey;
        const newStage = { ...stage, ...adaptation };
        const newSituation = situations(newStage)[index] ?? situation;
        const newSpec = specOf(newSituation, { ...choices, ...adaptation }, space, randomStream(spec.seed, 'adapted'));
        return { ...survey, situation: newSituation, stage: newStage, spec: newSpec };
      };
      const survey = {
        situation,
        stage,
        spec,
        bootSeed: this.#bootSeed,
        rank,
        isTuned: choices.tuning.length > 0,
        adapted,
      };
      return survey;
    });
  }

  /** The result of an isolation depends on who wins two elections. Workloads with sessions repeat it anyway. */
  #furtherIsolations(): readonly Survey[] {
    if ((this.#space.sessionWorkloads ?? []).length > 0) return [];
    return ranks.furtherIsolations.flatMap((rank) => this.#surveysOf({}, rank, isolationOf));
  }

  /** The first series tries each service. */
  #repeatedOperations(): readonly Survey[] {
    const { services, sessionWorkloads = [] } = this.#space;
    const workloads = this.#number === 0 ? services.map(([workload]) => workload!) : [this.#defaults.workload];
    return workloads
      .filter((workload) => !sessionWorkloads.includes(workload))
      .flatMap((workload) =>
        this.#surveysOf({ workload }, ranks.repeatedOperations, (stage) => repeatedOperationsOf(stage, this.#number)),
      );
  }

  /** Watches, locks, and consumers must survive whatever their node does to its state. */
  #sessions(): readonly Survey[] {
    const { base, fixed, workloads: searched, sessionWorkloads = [] } = this.#space;
    // No session survives a load balancer.
    if ((specOptions(base).balance ?? 'own') !== 'own') return [];
    const usable = fixed.has('workload') ? [base.workload] : searched;
    const workloads = sessionWorkloads.filter((name) => usable.includes(name));
    const isolation: Situations = (stage) => isolationOf(stage).map((each) => ({ ...each, isWithoutCrashes: true }));
    return Array.from({ length: sessionRounds }, (_, round) => {
      const rank = ranks.sessions + round * ranks.perRound;
      // One operation can hide the effect of another.
      const someOperations: Situations = (stage) => {
        const operations = stage.operations.filter(() => round === 0 || this.#random.chance(2, 3));
        return repeatedOperationsOf({ ...stage, operations }, round);
      };
      return workloads.flatMap((workload) => [
        ...this.#surveysOf({ workload, crash: 'kill' }, rank, someOperations),
        ...this.#surveysOf({ workload, crash: 'kill', tuning: lowestTuningOf(this.#space) }, rank, isolation),
      ]);
    }).flat();
  }

  /** The first series tries each value of an explored option with each service, unless the user has chosen one. */
  #options(): readonly Survey[] {
    const { base, fixed, services, exploredOptions = [] } = this.#space;
    const open = this.#number === 0 ? exploredOptions.filter(({ name }) => !hasTargetOption(base, name)) : [];
    const choices = open.flatMap(({ name, values }) => values.slice(1).map((value) => `${name}=${value}`));
    const workloads = fixed.has('workload') ? [base.workload] : services.map(([workload]) => workload!);
    return choices.flatMap((choice) =>
      workloads.flatMap((workload) =>
        this.#surveysOf({ workload, tuning: [choice] }, ranks.options, () => [loadWithOption(choice)]),
      ),
    );
  }

  /** Returns a disk error on each of two nodes, so that at least one hits a follower, if any workload tolerates it. */
  #diskErrors(): readonly Survey[] {
    const space = withMostFaults(this.#space);
    const { workload: usual } = this.#defaults;
    const workload = space.workloads.includes(usual) ? usual : space.base.workload;
    const onTwoNodes: Situations = (stage) => stage.nodes.slice(0, 2).flatMap((node) => diskErrorOf(stage, node));
    // The other situations are then the same whether or not the search allows disk errors.
    const random = randomStream(this.#bootSeed, 'disk errors');
    return this.#surveysOf({ workload }, ranks.diskError, onTwoNodes, space, random);
  }

  #overlaps(): readonly Survey[] {
    const size = sizeNear(5, this.#space);
    const ids = replicaIdsOf(this.#space, size);
    // Many systems break the tie of an election by the nodes' names, so one of these two is the likeliest successor.
    const successors = ids.length < 5 ? [] : [ids.at(-1), ids[0], undefined];
    return successors.flatMap((node, index) =>
      this.#surveysOf({ size }, ranks.overlap + index * ranks.step, (stage) => [
        overlappingOutagesOf(stage, this.#random, node),
      ]),
    );
  }
}

/** @param number Counts the series from 0. */
export const surveysOfSeries = (number: number, space: SearchSpace, random: Random): readonly Survey[] =>
  new Series(number, spaceOfTurn(space, number), random).surveys();
