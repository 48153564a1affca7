/**
 * Pairs periodic jobs with the requests whose half-done work they could find. A clean-up has nothing to do before such a request or
 * after it, so no serial run shows its writes.
 */

import { overlaps, resourcesOf, withoutWritesTo } from '../../../application/statements/access.ts';
import { groupBy } from '../../../checkers/group-by.ts';
import type { Background } from '../../model/trial.ts';
import type { Pair } from '../pairs.ts';
import type { RecordedTest } from '../recorded-test.ts';
import type { TestRequest } from '../test-requests.ts';
import type { TestJob } from './test-jobs.ts';

/** Returns the data that a request commits before its last lasting write. */
function earlyWritesOf({ statements }: TestRequest): readonly string[] {
  const commits = statements.filter(({ commits, isFromWorker }) => commits && !isFromWorker);
  return resourcesOf(commits.slice(0, -1).filter(({ queue }) => queue === undefined)).writes;
}

/** Returns the job's next run before the request, in which it need not find any work. */
function runBefore(tick: TestJob, trigger: TestRequest, background: Background): TestJob {
  const isDistant = tick.job.command === undefined && !background.sites.includes(tick.job.entry.site);
  return {
    ...tick,
    index: trigger.index,
    position: trigger.position,
    origin: trigger.origin,
    signature: `idle ${tick.signature}`,
    statements: tick.statements.map((each) => withoutWritesTo(each, each.writes)),
    isWriting: false,
    job: { ...tick.job, trigger, precedesTrigger: true, isDistant, dueMs: 0, idleMs: undefined },
  };
}

/**
 * @param others The other pairs of the jobs.
 * @param keepsAll Whether to include the requests with a single commit, as that of a finding may be after its fix.
 */
export function cleanUpPairsOf(test: RecordedTest, others: readonly Pair[], keepsAll: boolean): readonly Pair[] {
  const { jobs, idleTicks, requests, background } = test;
  // A frequent poller meets such a request in the form `job`.
  const periodic = [...idleTicks, ...jobs].filter(({ job }) => job.isPeriodic && !job.isFrequent);
  const ticks = groupBy(periodic, ({ name, job }) => `${name} ${job.entry.site}`);
  const writing = requests.filter(({ isWriting }) => isWriting);
  return [...ticks.values()].flatMap((runs) => {
    const tick = runs[0]!;
    const { reads, writes } = resourcesOf(runs);
    const isPaired = ({ signature }: TestRequest): boolean =>
      others.some(({ first, second }) => first.name === tick.name && second.signature === signature);
    return writing
      .filter((request) => !isPaired(request) && (keepsAll || overlaps(earlyWritesOf(request), [...reads, ...writes])))
      .map(
        (second): Pair => ({
          form: 'pair',
          first: runBefore(tick, second, background),
          second,
          setUps: [[]],
          copies: 1,
          rank: 'jobAndRequest',
        }),
      );
  });
}
