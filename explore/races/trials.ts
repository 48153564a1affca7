/** Runs the trials of one test as ordinary specs, and decides which of them share a boot. */

import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import { specOptions, withOptions } from '../../harness/options/spec-options.ts';
import { type GapCode, gapKinds } from '../../harness/races/gaps.ts';
import type { RequestSource } from '../../harness/races/request-source.ts';
import type { Experiment, Observation, Recording, Replay, Trial, TrialReport } from '../../harness/races/trial.ts';
import type { AssertionsVerdict } from '../../harness/results/assertions.ts';
import type { Results } from '../../harness/results/results.ts';
import { trialBootPlanOf } from '../../harness/run/boot-plan.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { ContainerSystem } from '../../harness/systems/container-system.ts';
import { namesAllSenders } from './known-senders.ts';

/** One source of requests. */
export interface RacedTest {
  readonly spec: TestSpec;
  /** The same test with two copies of the application. Absent if the target has only one. */
  readonly withTwoCopies?: TestSpec | undefined;
  /** The roles that have no clients, and are neither databases nor stand-ins. */
  readonly workerRoles?: readonly string[];
  readonly webhooks?: ContainerSystem['webhooks'];
  readonly cron?: ContainerSystem['cron'];
}

export type RunSpec = (spec: TestSpec) => Promise<Results>;

/**
 * Branches of one boot share the state of the application's random generators, so only `other` can show what is generated.
 * `confirming` is a branch of `other` with a seed of its own. It equals `third` if `other` would give no source lines. A run with an
 * extra seed has no checkpoint.
 */
export type Boot = keyof typeof seedOffsets | { readonly extraSeed: number };
const seedOffsets = { main: 0, other: 1, confirming: 2, third: 2 };

export const confirms = (boot: Boot): boolean => boot === 'confirming' || boot === 'third';

/** The clocks of `other` differ in their minutes and seconds. Webhooks commonly refuse a signature that is five minutes off. */
const clockShiftMs = 197_300;

/** A whole trial is one step of a scenario, and may skip several days. */
const trialMsMax = 7 * 86_400_000;

/** The results of the checks that apply to every run. */
interface Violations {
  /** The names of the audit's rules and the application's assertions that were violated, and a description. */
  readonly brokenRules?: { readonly names: readonly string[]; readonly reason: string };
  /** Describes the exit of a node that ftest did not kill. */
  readonly exit?: string;
  /** Set if the failure is not the test's own, as with an audit that cannot run. */
  readonly isFatal?: true;
}

export interface Run extends Observation, Violations {
  /** Whether a second copy has taken the place of the restart after a crash. */
  readonly hasUsedSpare?: boolean;
}

/** Thrown if a pair cannot be tested. The message is a clause. */
export class Untestable extends Error {
  readonly code: GapCode;

  constructor(code: GapCode, reason: string = gapKinds[code].reason) {
    super(reason);
    this.code = code;
  }
}

/** Skipped time and a spare copy reach code that the test does not, and that may fail. That must not end the search. */
function asUntestable(error: unknown): never {
  if (error instanceof BadInput || error instanceof RuntimeFailed)
    throw new Untestable('job-varies', error.message.split('\n')[0]);
  throw error;
}

function reportOf({ trial, checkers, warnings = [] }: Results): TrialReport & Violations {
  const { nodes, audit } = checkers;
  const assertions = checkers.assertions as AssertionsVerdict | undefined;
  const failed = trial === undefined ? Object.values(checkers).find(({ valid }) => valid !== true) : audit;
  const failure = failed ? String(failed.reason) : trial?.failure;
  const missingHosts = warnings.filter((warning) => warning.includes('standIns'));
  return {
    ...trial,
    ...(failure !== undefined && { failure: [failure, ...missingHosts].join('\n') }),
    ...(failed && { isFatal: true }),
    ...(nodes?.valid === false && { exit: String(nodes.reason) }),
    ...(assertions?.valid === false && {
      brokenRules: { names: assertions.violated.map(({ message }) => message), reason: String(assertions.reason) },
    }),
  };
}

type Outline = Pick<Experiment, 'position' | 'name' | 'script' | 'background' | 'isCold'>;

/** Returns an experiment that holds nothing, and has no second request. */
export const plainExperiment = (outline: Outline): Experiment => ({
  ...outline,
  setUp: [],
  sequenceMove: 'none',
  copies: 1,
  writtenTables: [],
  stallMs: 0,
  hasFollowUps: false,
});

export class Trials {
  readonly test: RacedTest;
  /** Whether a start of the application costs several runs from a checkpoint. Known after `record`. */
  hasCostlyStart = false;
  /** Whether the application and the test have no checkpoints, and repeat all earlier requests in every run. Known after `record`. */
  repeatsEarlierRequests = false;
  readonly #run: RunSpec;
  /** Whether runs that share a boot have Node.js programs under the supervisor. They have checkpoints there, but fewer source lines. */
  #bootSupervised = false;
  /** Whether `other` has the code for the source lines of supervised programs. */
  #otherLoadsStackTags: boolean;
  /** Whether the application has a Node.js program that does not need the supervisor. */
  #hasPlainNodejs = false;
  /** The time for which the application runs before the test, so that the jobs of its start do not fall into experiments. */
  #warmUpMs: number | undefined;
  #warmUp: Trial['warmUp'];

  constructor(test: RacedTest, run: RunSpec) {
    this.test = test;
    this.#run = run;
    // Harvested rows have fixed times, so the clocks of `other` could make a difference disappear.
    this.#otherLoadsStackTags = capabilitiesOf(test.spec.runtime).deterministic && this.source.kind !== 'harvest';
  }

  get source(): RequestSource {
    return this.test.spec.trial!.source;
  }

  get hasWarmUp(): boolean {
    return this.#warmUp !== undefined;
  }

  get hasAudit(): boolean {
    return specOptions(this.test.spec).audit !== undefined;
  }

  /** Jobs need hours of waiting, and the responses to their statements. */
  get canTestJobs(): boolean {
    return capabilitiesOf(this.test.spec.runtime).virtualTime;
  }

  /** Whether the experiments of `other` have the code for source lines in a program that its recording ran without the supervisor. */
  get #tagsNodejsInOther(): boolean {
    return this.#bootSupervised && this.#otherLoadsStackTags;
  }

  /** The cost of this run decides whether Node.js programs get checkpoints too. */
  async record(): Promise<TrialReport & Violations> {
    const results = await this.#run(this.#specOf('other', { watchesIdle: true }));
    const servers = this.test.spec.roles?.flatMap(({ hasClients, nodes }) => (hasClients ? nodes : [])) ?? [];
    const plan = trialBootPlanOf(results.cost, servers);
    this.#bootSupervised = plan.bootSupervised;
    this.#hasPlainNodejs = Object.keys(results.cost?.nodejsStarts ?? {}).length > 0;
    this.hasCostlyStart = plan.hasCostlyStart;
    this.repeatsEarlierRequests = plan.startsInEachRun && ['scenario', 'har'].includes(this.source.kind);
    const { idle } = results.trial?.recording ?? {};
    if (idle?.hasDelayedStart) this.#warmUpMs = idle.background.watchedMs;
    return reportOf(results);
  }

  /** Returns new trials of the same test, in which only confirmations get the code for source lines, unless that is already so. */
  withLateStackTags(): Trials | undefined {
    if (!this.#otherLoadsStackTags) return undefined;
    const trials = new Trials(this.test, this.#run);
    trials.#otherLoadsStackTags = false;
    return trials;
  }

  /** Uses the boot of the experiments. A Node.js program that does not work under the supervisor goes without it. */
  async recordAgain(first: TrialReport): Promise<TrialReport & Violations> {
    const watchesIdle = Boolean(first.recording?.idle?.changes.length);
    const attempt = (): Promise<TrialReport & Violations> =>
      this.#run(this.#specOf('main', { watchesIdle })).then(reportOf);
    if (!this.#bootSupervised) return attempt();
    const report = await attempt().catch(() => undefined);
    const statusesOf = ({ recording }: TrialReport): string =>
      String(recording?.requests.map(({ reply }) => reply.status));
    const failsAlike = report !== undefined && first.failure !== undefined && statusesOf(report) === statusesOf(first);
    if (report !== undefined && (report.failure === undefined || failsAlike)) return report;
    this.#bootSupervised = false;
    return attempt();
  }

  /** Records the test after a warm-up, which later experiments then have too if the recording is accepted. */
  async tryWarmUp(warmUp: readonly Replay[], accepts: (recording: Recording) => boolean): Promise<void> {
    const report = await this.#run(this.#specOf('main', { warmUp })).then(reportOf, () => undefined);
    const { recording, failure, exit, brokenRules } = report ?? {};
    if (recording !== undefined && (failure ?? exit ?? brokenRules) === undefined && accepts(recording))
      this.#warmUp = warmUp;
  }

  /** Throws an Untestable if the run does not get as far as the experiment's end. */
  async perform(experiment: Experiment, boot: Boot): Promise<Run> {
    const { observation, failure, missingJob, ...violations } = reportOf(
      await this.#runExperiment(
        { ...experiment, isRare: boot !== 'main', isCold: experiment.isCold || confirms(boot) },
        boot,
      ).catch((experiment.jobs ?? experiment.spareRole) === undefined ? undefined : asUntestable),
    );
    if (missingJob !== undefined) throw new Untestable(missingJob === 0 ? 'job-varies' : 'job-apart');
    if (observation === undefined || failure !== undefined)
      throw new Untestable('test-varies', failure?.split('\n')[0]);
    if (observation.isUnfinished)
      throw new Untestable('job-varies', 'the background work had not ended when the run did');
    return { ...observation, ...violations };
  }

  /** Runs the script `watch`. Throws an Untestable if the application cannot run for a day, as if a rare job needs an unknown host. */
  async watch(outline: Outline): Promise<NonNullable<TrialReport['watched']>> {
    const experiment = { ...plainExperiment(outline), isTraced: true };
    const { watched, failure } = await this.#runExperiment(experiment, 'main').then(reportOf, asUntestable);
    if (watched === undefined) throw new Untestable('test-varies', failure?.split('\n')[0]);
    return watched;
  }

  /**
   * A confirmation goes without stack tags if the application does not work with them. It is repeated outside the supervisor if a
   * Node.js program would then give a better explanation.
   */
  async #runExperiment(experiment: Experiment, boot: Boot): Promise<Results> {
    const hasOneCopy = experiment.copies === 1 && experiment.spareRole === undefined;
    if (boot === 'main' && hasOneCopy && !experiment.isCold)
      return this.#run(this.#specOf(boot, { experiment, warmUp: this.#warmUp }));
    if (boot === 'other' && this.#tagsNodejsInOther) {
      // No recording has shown that the program works with the code for source lines.
      const results = await this.#run(this.#specOf(boot, { experiment })).catch(() => undefined);
      return results?.trial?.observation
        ? results
        : this.#run(this.#specOf(boot, { experiment, loadsStackTags: false }));
    }
    if (!confirms(boot) || !experiment.isTraced) return this.#run(this.#specOf(boot, { experiment }));
    const attempt = (hasStackTags: boolean): Promise<Results> =>
      this.#run(this.#specOf(boot, { experiment: { ...experiment, hasStackTags } }));
    const results = await attempt(true).catch(() => undefined);
    const { observation } = results?.trial ?? {};
    const hasReachedHold =
      observation !== undefined && (observation.holdsReached > 0 || !('holds' in experiment.script));
    if (!hasReachedHold) return attempt(false);
    const hadSupervisedNodejs = boot === 'confirming' && this.#tagsNodejsInOther;
    const needsPlainNodejs = hadSupervisedNodejs && !namesAllSenders(observation, experiment.background);
    return needsPlainNodejs ? this.#runExperiment(experiment, 'third') : results!;
  }

  #specOf(boot: Boot, fields: Partial<Trial>): TestSpec {
    const base = (fields.experiment?.copies === 2 && this.test.withTwoCopies) || this.test.spec;
    const seed =
      (base.seed + (typeof boot === 'string' ? seedOffsets[boot] : seedOffsets.confirming + 1 + boot.extraSeed)) >>> 0;
    const hasStackTags = fields.experiment?.hasStackTags === true;
    const hasLinesInOther = this.#otherLoadsStackTags && (this.#bootSupervised || !this.#hasPlainNodejs);
    const isFromOther = boot === 'other' || (boot === 'confirming' && hasStackTags && hasLinesInOther);
    const loadsStackTags = isFromOther ? this.#otherLoadsStackTags : hasStackTags;
    const bootSeed = isFromOther ? (base.seed + seedOffsets.other) >>> 0 : seed;
    const spec = {
      ...base,
      seed,
      opTimeoutMs: trialMsMax,
      trial: {
        source: this.source,
        testSeed: base.seed,
        loadsStackTags,
        ...(isFromOther && { clockShiftMs }),
        ...fields,
      },
    };
    const isShared = capabilitiesOf(spec.runtime).deterministic && typeof boot === 'string';
    return withOptions(spec, {
      warmUpMs: this.#warmUpMs,
      ...(isShared && { bootSeed, bootSupervised: this.#bootSupervised && (isFromOther || !confirms(boot)) }),
    });
  }
}
