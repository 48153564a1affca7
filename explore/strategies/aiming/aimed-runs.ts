/** Repeats earlier runs of any strategy up to a visit of an I/O site, and adds a fault there. */

import type { Candidate, Entry } from '../../corpus/entry.ts';
import { FairQueue, type QueueState } from '../../scheduler/fair-queue.ts';
import type { Strategy } from '../../scheduler/strategy.ts';
import { trimmed, withCommonSize } from '../../scheduler/trimming.ts';
import { siteBudgets } from '../../space/presets.ts';
import { chooseProgramRun } from '../../space/program-settings.ts';
import { withoutUnusedOptions } from '../../space/settings.ts';
import { type ProgramContext, whyTurnedOff } from '../context.ts';
import { type PendingSiteRun, SiteFaults, type SiteFaultsState } from './site-faults.ts';

/** The presets weigh 8 together. They find the shallowest bugs, and have the failovers that a system with leaders needs. */
const weights = { whilePending: 16, earlyOrWithLeaders: 8, afterwards: 3 };
const earlyJobs = 12;

/** One run in this many has no faults, even if aimed runs are pending, because other settings may reveal other sites. */
const recordingInterval = 8;

export interface AimingState extends SiteFaultsState {
  readonly queue: QueueState<PendingSiteRun>;
  readonly recordings: number;
}

export class AimedRuns implements Strategy {
  readonly name = 'aiming';
  readonly #context: ProgramContext;
  readonly #queue = new FairQueue<PendingSiteRun>();
  readonly #siteFaults: SiteFaults;
  #proposed = 0;
  #recordings = 0;

  constructor(context: ProgramContext) {
    this.#context = context;
    this.#siteFaults = new SiteFaults(context, this.#queue);
  }

  get whyUnavailable(): string | undefined {
    const { space } = this.#context;
    if (space.base.program !== undefined) return 'a Maelstrom program has no I/O sites';
    return this.#siteFaults.isEnabled ? whyTurnedOff(space, this.name) : 'none of its faults is allowed';
  }

  get weight(): number {
    const { space, corpus } = this.#context;
    if (this.#queue.isEmpty) return weights.afterwards;
    return space.hasPrimaries || corpus.jobs < earlyJobs ? weights.earlyOrWithLeaders : weights.whilePending;
  }

  propose(): Candidate {
    const { random } = this.#context;
    const isRecordingDue = this.#proposed++ % recordingInterval === 2;
    const aimed = isRecordingDue ? undefined : (this.#takePending() ?? this.#siteFaults.chooseAny(random));
    return aimed ?? this.recording(++this.#recordings);
  }

  #takePending(): Candidate | undefined {
    const pending = this.#queue.take();
    if (pending === undefined) return undefined;
    const candidate = this.#siteFaults.candidateFor(this.#context.random, pending);
    return {
      ...candidate,
      onResult: (entry) => {
        this.#queue.finish(pending);
        candidate.onResult?.(entry);
      },
    };
  }

  save(): AimingState {
    return {
      ...this.#siteFaults.save(),
      queue: this.#queue.save(),
      recordings: this.#recordings,
    };
  }

  restore(state: AimingState): void {
    this.#siteFaults.restore(state);
    this.#queue.restore(state.queue);
    this.#recordings = state.recordings;
  }

  onNovelRun(entry: Entry): void {
    if (whyTurnedOff(this.#context.space, 'novel-runs') === undefined) this.#siteFaults.aimAtDiscoveries(entry);
  }

  /** Returns a run without faults, which reveals sites. Every third one of a scenario also reveals those of its background work. */
  recording(number: number): Candidate {
    const { space, random, starts } = this.#context;
    const { periods, boots } = starts;
    const chosen = chooseProgramRun(random, space, siteBudgets[number % siteBudgets.length]!);
    const plain = withoutUnusedOptions({ ...chosen, nemesis: [], seed: random.below(2 ** 31) });
    const spec = periods !== undefined && number % 3 === 2 ? periods.prolonged(random, plain) : plain;
    return {
      spec: boots.costs === undefined ? spec : trimmed(withCommonSize(spec, space), space, boots.costs),
      withStart: (each, before) => starts.shared(each, before, false),
      onResult: (entry) => {
        // The runs that aim at the sites of the first one would all have to boot.
        if (!boots.isFirstSharedRunDue) this.#siteFaults.record(entry);
      },
    };
  }
}
