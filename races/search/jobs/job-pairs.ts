/** Chooses the faults of each job, and the jobs and requests with which it races. */

import { conflicts, overlaps, resourcesOf } from '../../../application/statements/access.ts';
import type { Resources } from '../../../application/statements/footprint.ts';
import type { TestSpec } from '../../../harness/spec/spec.ts';
import type { JobFault } from '../../model/jobs.ts';
import { losesJobOnKill } from '../../model/queues.ts';
import { followersOf, mayWriteItself } from '../followers.ts';
import { jobInterruptionsOf } from '../orders.ts';
import type { Pair } from '../pairs.ts';
import type { RecordedTest } from '../recorded-test.ts';
import { Replays } from '../replays.ts';
import type { TestRequest } from '../test-requests.ts';
import { cleanUpPairsOf } from './clean-up-pairs.ts';
import { afterClaim, type TestJob } from './test-jobs.ts';

/** Work that starts this soon after a reply is already held as a part of its request. */
const immediateMs = 30;

export const isPartOfRequest = ({ job }: TestJob): boolean => job.kind === 'follow-up' && job.dueMs <= immediateMs;

/** The recording of a request includes the work that a worker has done at the same time. */
function ownResourcesOf(request: TestRequest): Resources {
  const own = request.statements.filter(({ isFromWorker, queue }) => !isFromWorker && queue === undefined);
  return own.length === request.statements.length || request.job ? request : resourcesOf(own);
}

/** The order of two jobs of one trigger must not depend on the seed, because a finding's file refers to it. */
const comesLater = (one: TestJob, other: TestJob): boolean => one.name + one.signature > other.name + other.signature;

class JobPairs {
  readonly #test: RecordedTest;
  readonly #replays: Replays;
  readonly #keepsAll: boolean;

  constructor(test: RecordedTest, keepsAll: boolean) {
    this.#test = test;
    this.#replays = new Replays(test.requests);
    this.#keepsAll = keepsAll;
  }

  of(job: TestJob): readonly Pair[] {
    const claimed = this.#copiesWithSecondWorker(job) && afterClaim(job);
    return [
      ...this.#faults(job),
      ...this.#twice(job),
      ...(claimed ? this.#twice(claimed) : []),
      ...this.#withOthers(job, claimed),
    ];
  }

  /** Returns undefined if the target declares only one. */
  #copiesWithSecondWorker({ job: { role, command } }: TestJob): 1 | 2 | undefined {
    const { spec, withTwoCopies, cron } = this.#test.trials.test;
    if (command !== undefined) return cron?.[command]?.single ? undefined : 1;
    const hasTwo = (each: TestSpec | undefined): boolean =>
      each?.roles?.some((other) => other.role === role && other.nodes.length > 1) === true;
    return hasTwo(spec) ? 1 : hasTwo(withTwoCopies) ? 2 : undefined;
  }

  #faults(first: TestJob): readonly Pair[] {
    const { kind, library, isPerpetual } = first.job;
    if (isPerpetual) this.#test.gaps.add('constant-jobs', [first.name]);
    if (isPerpetual || jobInterruptionsOf(first).length === 0) return [];
    const fault: JobFault = library !== undefined && losesJobOnKill(library) ? 'reset' : 'crash';
    if (fault === 'reset') this.#test.gaps.add('no-redelivery', [first.name]);
    const crash: Pair = { form: 'crash', first, second: first, setUps: [[]], rank: 'jobCrash', fault, copies: 1 };
    const copies = this.#copiesWithSecondWorker(first);
    if (copies === undefined || kind === 'follow-up' || fault === 'reset') return [crash];
    return [crash, { ...crash, form: 'pause', rank: 'pause', fault: 'pause', copies }];
  }

  #twice(first: TestJob): readonly Pair[] {
    const { kind, isPeriodic, isDistant, hasTwin, isOnePerNode } = first.job;
    const copies = this.#copiesWithSecondWorker(first);
    if (copies === undefined && kind !== 'follow-up') this.#test.gaps.add('one-worker', [first.name]);
    if (isPartOfRequest(first) || (copies === undefined && isOnePerNode) || (isDistant && kind !== 'tick')) return [];
    const sharesTrigger = isPeriodic || hasTwin;
    const pair: Pair = {
      form: 'twice',
      first,
      second: first,
      setUps: [[]],
      rank: 'twice',
      copies: copies ?? 1,
      sharesTrigger,
    };
    const isScheduled =
      isDistant && first.job.command === undefined && !this.#test.background.sites.includes(first.job.entry.site);
    return isScheduled ? [pair, { ...pair, expectsOnce: true }] : [pair];
  }

  #withOthers(first: TestJob, claimed: TestJob | undefined): readonly Pair[] {
    const { trigger, isDistant } = first.job;
    const { requests, jobs } = this.#test;
    const usesSameData = (other: TestRequest): boolean => this.#keepsAll || conflicts(first, ownResourcesOf(other));
    const jobsOf = (request: TestRequest): readonly TestJob[] => jobs.filter(({ job }) => job.trigger === request);
    const updates =
      trigger.changes.some(
        ({ table, before }) => before !== undefined && overlaps([table], ownResourcesOf(trigger).writes),
      ) && !isPartOfRequest(first);
    const followers = followersOf(trigger, requests, mayWriteItself);
    const nearest = followers.find(usesSameData);
    return [trigger, ...followers].flatMap((request) => {
      const isTrigger = request === trigger;
      const choices = isTrigger ? [[]] : this.#replays.setUpsAfter(trigger, request);
      const base = {
        form: 'pair',
        first,
        copies: 1,
        setUps: choices.map((choice) => choice.map((each) => this.#replays.replayOf(each))),
        ...(!isTrigger && { replay: this.#replays.replayOf(request) }),
      } as const;
      const pairs: Pair[] = [];
      if (usesSameData(request) && (!isTrigger || updates)) {
        pairs.push({ ...base, second: request, rank: request === nearest ? 'jobAndRequest' : 'sameTable' });
        // Another worker can then run the request's own job during the hold.
        if (claimed && request.signature === trigger.signature && !isTrigger)
          pairs.push({
            ...base,
            first: claimed,
            second: request,
            copies: this.#copiesWithSecondWorker(first)!,
            rank: 'sameTable',
          });
      }
      const others = isTrigger ? jobsOf(request).filter((each) => comesLater(each, first)) : jobsOf(request);
      for (const second of others.filter((each) => each.signature !== first.signature && usesSameData(each))) {
        const canMeet =
          isTrigger && isDistant ? Math.abs(first.job.dueMs - second.job.dueMs) < 1000 : !second.job.isDistant;
        if (canMeet)
          pairs.push(...this.#withJob({ ...base, second, sharesTrigger: isTrigger, rank: 'twoJobs' }, first, second));
      }
      return pairs;
    });
  }

  /** Two ticks of one poller are different jobs only after their claims. */
  #withJob(pair: Pair, first: TestJob, second: TestJob): readonly Pair[] {
    if (isPartOfRequest(first) && isPartOfRequest(second)) return [];
    if (first.job.kind !== 'tick' || first.job.entry.site !== second.job.entry.site) return [pair];
    const [one, other, copies] = [afterClaim(first), afterClaim(second), this.#copiesWithSecondWorker(first)];
    return one && other && copies ? [{ ...pair, first: one, second: other, copies }] : [];
  }
}

/** Returns the pairs of all jobs, with those first whose requests are closest. Several may do the same thing. */
export function jobPairsOf(test: RecordedTest, keepsAll: boolean): readonly Pair[] {
  const chooser = new JobPairs(test, keepsAll);
  const distanceOf = ({ first, second }: Pair): number => second.index - first.index;
  const pairs = test.jobs
    .flatMap((job) => chooser.of(job))
    .sort((a, b) => distanceOf(a) - distanceOf(b) || Number(a.first.job!.isDistant) - Number(b.first.job!.isDistant));
  return [...pairs, ...cleanUpPairsOf(test, pairs, keepsAll)];
}

/** Returns each job with the other jobs and requests that use its data, whether or not they can be paired. */
export function rivalsOfJobs({ jobs, requests }: RecordedTest): readonly Pick<Pair, 'first' | 'second'>[] {
  const distinct = <Each extends TestRequest>(all: readonly Each[]): readonly Each[] => [
    ...new Map(all.map((each) => [each.signature, each])).values(),
  ];
  const separate = jobs.filter((each) => !isPartOfRequest(each));
  if (separate.length === 0) return [];
  const others = distinct([...separate, ...requests.filter((each) => each.isWriting && mayWriteItself(each))]);
  return distinct(separate).flatMap((first) => {
    const related = [first.name, ...jobs.flatMap(({ name, job }) => (name === first.name ? job.trigger.name : []))];
    return others
      .filter((each) => !related.includes(each.name) && conflicts(first, ownResourcesOf(each)))
      .map((second) => ({ first, second }));
  });
}
