/** The strategies for simulated programs: single servers, clusters, applications, and Compose stacks. */

import type { Random } from '../../harness/support/random.ts';
import type { Corpus } from '../corpus/corpus.ts';
import { RunStarts } from '../scheduler/run-starts.ts';
import type { Strategy } from '../scheduler/strategy.ts';
import type { SearchSpace } from '../space/settings.ts';
import { AimedRuns, type AimingState } from './aiming/aimed-runs.ts';
import type { ProgramContext } from './context.ts';
import { CrashPoints, type CrashPointsState } from './crash-points/crash-points.ts';
import { episodeStrategies } from './episodes/episode-runs.ts';
import type { Mutator } from './mutator.ts';
import type { Opening, Portfolio } from './portfolio.ts';
import { presetStrategies } from './preset-runs.ts';
import { SituationRuns, type SituationsState } from './situations/situation-runs.ts';

export const programContextOf = (space: SearchSpace, corpus: Corpus, random: Random): ProgramContext => ({
  get space() {
    return corpus.observedIn(space);
  },
  corpus,
  random,
  starts: new RunStarts(space, corpus, random),
});

export interface ProgramStrategiesState {
  readonly aiming: AimingState;
  readonly situations: SituationsState;
  readonly crashPoints: CrashPointsState;
}

export class ProgramPortfolio implements Portfolio {
  readonly jobsPerRound = 12;
  readonly runsMin = 12;
  readonly strategies: readonly Strategy[];
  readonly context: ProgramContext;
  readonly situations: SituationRuns;
  readonly crashPoints: CrashPoints;
  readonly #aiming: AimedRuns;
  readonly #firstPreset: Strategy;

  constructor(context: ProgramContext, mutator: Mutator) {
    const presets = presetStrategies(context, mutator);
    this.context = context;
    this.#aiming = new AimedRuns(context);
    this.#firstPreset = presets[0]!;
    this.crashPoints = new CrashPoints(context);
    this.situations = new SituationRuns(context, this.crashPoints);
    this.strategies = [this.#aiming, this.situations, this.crashPoints, ...presets, ...episodeStrategies(context)];
  }

  save(): ProgramStrategiesState {
    return { aiming: this.#aiming.save(), situations: this.situations.save(), crashPoints: this.crashPoints.save() };
  }

  restore({ aiming, situations, crashPoints }: ProgramStrategiesState): void {
    this.#aiming.restore(aiming);
    this.situations.restore(situations);
    this.crashPoints.restore(crashPoints);
  }

  /** The first run reveals the I/O sites. If it shows that checkpoints pay, the first run from one takes its place. */
  opening(planned: number): Opening | undefined {
    const { boots, periods } = this.context.starts;
    const needsRecording = this.#aiming.whyUnavailable === undefined || periods !== undefined;
    const isFirstOfServer = planned === 0 && this.context.space.base.program === undefined;
    if (needsRecording && (planned === 0 || boots.isFirstSharedRunDue))
      return { strategy: this.#aiming, candidate: this.#aiming.recording(0) };
    return isFirstOfServer || boots.isFirstSharedRunDue
      ? { strategy: this.#firstPreset, candidate: this.#firstPreset.propose()! }
      : undefined;
  }
}
