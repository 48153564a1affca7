/** Accounts for the jobs of a search: each has a tested pair, or a gap. */

import type { Gaps } from '../../model/gaps.ts';
import type { RaceCounts, RacePair } from '../../model/results.ts';
import type { RecordedTest } from '../recorded-test.ts';
import { isPartOfRequest } from './job-pairs.ts';

function namesOf(tests: readonly RecordedTest[], pairs: readonly RacePair[]) {
  const done = pairs.filter(({ status }) => status !== 'not-tested' && status !== 'left-out');
  const raced = new Set(done.flatMap(({ requests }) => requests));
  const jobs = tests.flatMap((test) => test.jobs);
  const tested = new Set(
    jobs.flatMap((each) =>
      raced.has(each.name) || (isPartOfRequest(each) && raced.has(each.job.trigger.name)) ? each.name : [],
    ),
  );
  const untested = new Set(jobs.flatMap(({ name }) => (tested.has(name) ? [] : name)));
  const idle = new Set(
    tests.flatMap(({ idleJobs }) => idleJobs).filter((name) => !tested.has(name) && !untested.has(name)),
  );
  const idleRaced = new Set([...idle].filter((name) => raced.has(name)));
  return { tested, untested, idle, idleRaced };
}

export function jobCountsOf(
  tests: readonly RecordedTest[],
  pairs: readonly RacePair[],
): Pick<RaceCounts, 'jobs' | 'jobsTested'> {
  const { tested, untested, idle, idleRaced } = namesOf(tests, pairs);
  const jobs = tested.size + untested.size + idle.size;
  return jobs === 0 ? {} : { jobs, jobsTested: tested.size + idleRaced.size };
}

export function noteUntestedJobs(gaps: Gaps, tests: readonly RecordedTest[], pairs: readonly RacePair[]): void {
  const { untested, idle, idleRaced } = namesOf(tests, pairs);
  gaps.add('untested-jobs', untested);
  gaps.add(
    'idle-jobs',
    [...idle].filter((name) => !idleRaced.has(name)),
  );
  gaps.add(
    'idle-jobs',
    idleRaced,
    'these jobs changed no data after any request, so they were only raced with half-done requests',
  );
}
