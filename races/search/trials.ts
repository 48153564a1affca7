/** Runs the trials of one test as ordinary specs. */

import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import type { Results } from '../../harness/results/results.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { ServerDefinition } from '../../harness/systems/server-definition.ts';
import { type GapCode, gapKinds } from '../model/gaps.ts';
import type { RequestSource } from '../model/request-source.ts';
import type { Experiment, Observation, Trial, TrialReport } from '../model/trial.ts';
import { type Boot, Boots, confirms, smallClockShiftMs } from './boots.ts';
import { type CheckedReport, reportOf, type Violations } from './checked-report.ts';
import { namesAllSenders } from './known-senders.ts';

export type { Boot };

/** One source of requests. */
export interface RacedTest {
  readonly spec: TestSpec;
  /** The same test with two copies of the application. Absent if the target has only one. */
  readonly withTwoCopies?: TestSpec | undefined;
  /** The roles that have no clients, and are neither databases nor stand-ins. */
  readonly workerRoles?: readonly string[];
  readonly webhooks?: ServerDefinition['webhooks'];
  readonly notifications?: ServerDefinition['notifications'];
  readonly cron?: ServerDefinition['cron'];
}

export type RunSpec = (spec: TestSpec) => Promise<Results>;

export interface Run extends Observation, Violations {}

/** Thrown if a pair cannot be tested. The message is a clause. */
export class Untestable extends Error {
  readonly code: GapCode;

  constructor(code: GapCode, reason: string = gapKinds[code].reason) {
    super(reason);
    this.code = code;
  }
}

/** Skipped time reaches code that the test does not, and that may fail. That must not end the search. */
function asUntestable(error: unknown): never {
  if (error instanceof BadInput || error instanceof RuntimeFailed)
    throw new Untestable('job-varies', error.message.split('\n')[0]);
  throw error;
}

/** A harvest's server often fails at first, and each failure would need a further boot without the code for source lines. */
const loadsStackTagsEarly = ({ runtime, trial }: TestSpec): boolean =>
  capabilitiesOf(runtime).deterministic && trial!.source.kind !== 'harvest';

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
  readonly #runSpec: RunSpec;
  readonly #boots: Boots;

  constructor(test: RacedTest, run: RunSpec, boots = new Boots(loadsStackTagsEarly(test.spec))) {
    this.test = test;
    this.#runSpec = run;
    this.#boots = boots;
  }

  get source(): RequestSource {
    return this.test.spec.trial!.source;
  }

  /** Jobs need hours of waiting, and the responses to their statements. */
  get canTestJobs(): boolean {
    return capabilitiesOf(this.test.spec.runtime).virtualTime;
  }

  /** Whether the clocks of `confirming` are ahead of the fixed times in harvested rows, which could change a difference. */
  get confirmsAfterFixedTimes(): boolean {
    return this.#boots.confirmsHarvestInOther;
  }

  async record(): Promise<CheckedReport> {
    const results = await this.#run('other', { watchesIdle: true });
    this.#boots.learnFrom(results);
    return reportOf(results);
  }

  /** Returns new trials of the same test, in which only confirmations get the code for source lines, unless that is already so. */
  withLateStackTags(): Trials | undefined {
    return this.#boots.otherLoadsStackTags ? new Trials(this.test, this.#runSpec, new Boots(false)) : undefined;
  }

  /** Returns new trials whose boots have nearly the same clocks, unless the test has failed before any request. */
  withSmallClockShift(): Trials | undefined {
    return this.#boots.hasRequests
      ? new Trials(this.test, this.#runSpec, new Boots(false, smallClockShiftMs))
      : undefined;
  }

  /** Uses the boot of the experiments. A Node.js program that does not work under the supervisor goes without it. */
  async recordAgain(first: TrialReport): Promise<CheckedReport> {
    const watchesIdle = Boolean(first.recording?.idle?.changes.length);
    const attempt = (): Promise<CheckedReport> => this.#run('main', { watchesIdle }).then(reportOf);
    if (!this.#boots.isSupervised) return attempt();
    const report = await attempt().catch(() => undefined);
    const statusesOf = ({ recording }: TrialReport): string =>
      String(recording?.requests.map(({ reply }) => reply.status));
    const failsAlike = report !== undefined && first.failure !== undefined && statusesOf(report) === statusesOf(first);
    if (report !== undefined && (report.failure === undefined || failsAlike)) return report;
    this.#boots.isSupervised = false;
    return attempt();
  }

  /** Throws an Untestable if the run does not get as far as the experiment's end. */
  async perform(experiment: Experiment, boot: Boot): Promise<Run> {
    const { observation, failure, missingJob, ...violations } = reportOf(
      await this.#runExperiment(
        { ...experiment, isRare: boot !== 'main', isCold: experiment.isCold || confirms(boot) },
        boot,
      ).catch(experiment.jobs === undefined ? undefined : asUntestable),
    );
    if (missingJob === 0 && !experiment.jobs?.[0]?.precedesTrigger) throw new Untestable('job-varies');
    if (missingJob !== undefined) throw new Untestable('job-apart');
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

  /** Runs the script `survey`. Throws an Untestable, as `watch` does. */
  async survey(outline: Outline): Promise<NonNullable<TrialReport['surveyed']>> {
    const { surveyed, failure } = await this.#runExperiment(plainExperiment(outline), 'main').then(
      reportOf,
      asUntestable,
    );
    if (surveyed === undefined) throw new Untestable('test-varies', failure?.split('\n')[0]);
    return surveyed;
  }

  async #runExperiment(experiment: Experiment, boot: Boot): Promise<Results> {
    if (confirms(boot) && experiment.isTraced) return this.#runConfirmation(experiment, boot);
    if (boot !== 'other' || !this.#boots.tagsNodejsInOther) return this.#run(boot, { experiment });
    // No recording has shown that the program works with the code for source lines.
    const results = await this.#run(boot, { experiment }).catch(() => undefined);
    return results?.trial?.observation ? results : this.#run(boot, { experiment, loadsStackTags: false });
  }

  /**
   * A confirmation goes without stack tags if the application does not work with them. It is repeated in a third boot if a
   * Node.js program may then give a better explanation.
   */
  async #runConfirmation(experiment: Experiment, boot: Boot): Promise<Results> {
    const attempt = (hasStackTags: boolean): Promise<Results> =>
      this.#run(boot, { experiment: { ...experiment, hasStackTags } });
    const results = await attempt(true).catch(() => undefined);
    const { observation } = results?.trial ?? {};
    const hasReachedHold =
      observation !== undefined && (observation.holdsReached > 0 || !('holds' in experiment.script));
    if (!hasReachedHold) return attempt(false);
    const mayLackLines = boot === 'confirming' && (this.#boots.tagsNodejsInOther || this.#boots.confirmsHarvestInOther);
    const needsThird = mayLackLines && !namesAllSenders(observation, experiment.background);
    return needsThird ? this.#runConfirmation(experiment, 'third') : results!;
  }

  #run(boot: Boot, fields: Partial<Trial>): Promise<Results> {
    const base = (fields.experiment?.copies === 2 && this.test.withTwoCopies) || this.test.spec;
    return this.#runSpec(this.#boots.specOf(base, boot, { source: this.source, ...fields }));
  }
}
