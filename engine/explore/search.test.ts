import { expect, test } from 'vitest';
import { Exploration } from '../../explore/exploration.ts';
import { Tally } from '../../explore/runs/job.ts';
import { spaceOf } from '../../explore/space/settings.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { randomStream } from '../../harness/support/random.ts';
import { createRegistry } from '../registry.ts';
import { Search } from './search.ts';

const registry = createRegistry();
const base = defaultSpec('raft', 'register', 1, 3);
const space = spaceOf(base, new Set(['nemesis']), registry.targets.get('raft'), registry, () => false);
const violation = { checker: 'set', kind: 'lost', reason: '', isVisible: true };
const policy = { forMs: 1e6, graceMs: 1000, reportsLateJobs: true, afterFinding: 'finish-round' };

/** Ends the running jobs one by one in a random order. Their coverage depends on their settings, so that it steers later rounds. */
async function searchWith(width, { rounds, fails = () => false, throws = () => false }) {
  const random = randomStream(width, 'workers');
  const [started, running, found] = [[], [], []];
  let runningMax = 0;
  const reportOf = (job) => ({
    ...{ ...new Tally().sums(), runs: 1, validWhole: 1, simulatedMs: 1, coverageFeatures: [`${job.spec.seed % 97}`] },
    findings: fails(job) ? [{ spec: job.spec, violation: { ...violation, checker: `check ${job.before}` } }] : [],
  });
  const run = ({ job }) =>
    new Promise((resolve, reject) => {
      if (throws(job)) return reject(new Error('broken'));
      started.push(job);
      runningMax = Math.max(
        runningMax,
        running.push(() => resolve(reportOf(job))),
      );
      setImmediate(() => running.splice(random.below(running.length), 1)[0]());
    });
  const emit = (event) => event.type === 'found' && found.push(event.finding.violation.checker);
  const session = { signal: new AbortController().signal, emit };
  const search = new Search(new Exploration(space, 1), { width, run }, policy, { rounds, store: 'store' }, session);
  await search.run();
  return { started, runningMax, found: found.sort(), progress: search.exploration.progress };
}

test('the runs are the same with any number of workers, although rounds overlap', async () => {
  const [one, three, many] = await Promise.all([1, 3, 64].map((width) => searchWith(width, { rounds: 20 })));
  expect(one.started).toHaveLength(20 * 12);
  expect([three.started, many.started]).toEqual([one.started, one.started]);
  expect([one.runningMax, three.runningMax]).toEqual([1, 3]);
  expect(many.runningMax).toBeGreaterThan(4 * 12);
});

test('a search that ends at a finding ignores the rounds that have begun after it', async () => {
  const fails = ({ before }) => before >= 12 * 12 + 10;
  const [one, many] = await Promise.all([1, 64].map((width) => searchWith(width, { rounds: 20, fails })));
  expect(many.started.length).toBeGreaterThan(one.started.length);
  expect(one).toMatchObject({ found: ['check 154', 'check 155'], progress: { rounds: 13, longRuns: 156 } });
  expect([many.found, many.progress]).toEqual([one.found, one.progress]);
});

test('an error in a later round does not replace the finding of an earlier one', async () => {
  const options = { rounds: 20, fails: ({ before }) => before === 154, throws: ({ before }) => before === 170 };
  expect((await searchWith(64, options)).found).toEqual(['check 154']);
  await expect(searchWith(64, { ...options, fails: () => false })).rejects.toThrow('broken');
});
