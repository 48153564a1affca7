import { describe, expect, test } from 'vitest';
import { expectGap, expectNoGap } from '../../model/testing/expect-gap.ts';
import { post, racyDeposit, reply, safeDeposit } from '../testing/scripted-application.ts';
import { outcomeOf, search } from '../testing/scripted-search.ts';
import { add, claim, count, enqueue, insert, read, sendMail, write } from '../testing/scripted-statements.ts';

/** Returns a request that enqueues the task `ship`. */
const order = (handle, { library, ...job } = {}) =>
  post('/orders', () => enqueue('ship', library), { job: { handle, ...job } });

/** Returns a request that gives work to a periodic job. */
const scheduling = (schedule, handle) => post('/plans', () => insert('plans'), { job: { handle, schedule } });

const markShipped = () => write('parcels', 1);
const requests = [order(markShipped)];

const jobPairsOf = ({ pairs }) => pairs.filter(({ jobs }) => jobs).map(({ form, status }) => `${form} ${status}`);

describe('finding jobs', () => {
  test('a job on two workers is crashed, paused, and raced, and only its queue is not compared', async () => {
    const results = await search({ requests, workers: 2 });
    expect(jobPairsOf(results)).toEqual(['crash passed', 'pause passed', 'twice passed']);
    expectGap('queue-data', results, 'Celery');
    expect(results.gaps).toHaveLength(1);
    expect(results.counts).toMatchObject({ jobs: 1, jobsTested: 1 });
  });

  test('background work is not tested in real time', async () => {
    const results = await search({ requests, runtime: 'process', onIdle: () => read('plans') });
    expectGap('background-work', results, 'app1', 'worker1');
    expect(jobPairsOf(results)).toEqual([]);
    expectNoGap('background-work', await search({ requests: [safeDeposit], runtime: 'process' }));
  });

  test('a worker that sends nothing is named, unless it is behind a proxy', async () => {
    const application = { requests: [safeDeposit], workers: 1 };
    expectGap('silent-workers', await search(application), 'worker');
    expectNoGap('silent-workers', await search({ ...application, recording: { backendRoles: ['worker'] } }));
  });

  test('tasks, pollers, and commands that change nothing are idle', async () => {
    const idle = [order(() => read('parcels')), scheduling('hourly', () => count('plans'))];
    const results = await search({ requests: idle, cron: { sweep: { command: ['sweep'] } } });
    expectGap('idle-jobs', results, 'job SELECT plans', 'job ship', 'cron sweep');
    expectNoGap('untested-jobs', results);
    expect(results.counts).toMatchObject({ jobs: 3, jobsTested: 0 });
  });

  test('a failed command is named with its failure', async () => {
    expectGap(
      'cron-failed',
      await search({ requests, failedCommands: { sweep: 'exit code 2' } }),
      'sweep (exit code 2)',
    );
  });

  test('a request whose watch fails is named with the failure', async () => {
    const report = ({ script }) => script === 'watch' && { watched: undefined, failure: 'it ended' };
    expectGap('unwatched-requests', await search({ requests, report }), 'POST /orders (it ended)');
  });

  test('40 requests are watched beside the last', async () => {
    const triggers = Array.from({ length: 42 }, (_, index) =>
      post(`/v${index + 1}`, () => add(`table${index}`), { job: { handle: () => read(`table${index}`) } }),
    );
    expectGap('unwatched-requests', await search({ requests: triggers }, { forMs: 0 }), 'POST /v41');
    expectNoGap('unwatched-requests', await search({ requests: triggers.slice(1) }, { forMs: 0 }));
  });
});

describe('jobs that are not fully tested', () => {
  test('a job is untested until one of its pairs has an order', async () => {
    expectGap('untested-jobs', await search({ requests }, { forMs: 1 }), 'job ship');
    expectNoGap('untested-jobs', await search({ requests }, { forMs: 2 }));
  });

  test.for([
    ['does not start', { report: ({ experiment }) => experiment?.jobs && { missingJob: 0 } }],
    ['does not end', { observation: ({ experiment }) => experiment.jobs && { isUnfinished: true } }],
    ['does no work', { requests: [order(({ experiment }) => (experiment?.jobs ? read('parcels') : markShipped()))] }],
  ])('a job that %s in its experiments cannot pass', async ([, fields]) => {
    const results = await search({ requests, ...fields });
    expectGap('job-varies', results, 'job ship with a crash', 'job ship twice');
    expectGap('untested-jobs', results, 'job ship');
    expect(jobPairsOf(results)).toEqual(['crash not-tested', 'twice not-tested']);
  });

  test('a request that never works beside a job does not count as a pair', async () => {
    const searchWith = (isRefused) => {
      const recall = post('/recalls', function* ({ experiment }) {
        const parcels = yield* read('parcels');
        return experiment?.jobs && isRefused(parcels) ? reply(409) : yield* insert('recalls');
      });
      return search({ requests: [...requests, recall] });
    };
    const results = await searchWith(() => true);
    expectGap('job-apart', results, 'job ship and POST /recalls');
    expect(outcomeOf(results, 'pair')).toBe('unpaired');
    expect(outcomeOf(await searchWith((parcels) => parcels === 0), 'pair')).toBe('passed');
    expect(outcomeOf(await searchWith((parcels) => parcels === 1), 'pair')).toBe('passed');
  });

  test('a pair whose second job is missing only in a race counts as not tested', async () => {
    const report = ({ script, experiment }) => script === 'race' && experiment.jobs && { missingJob: 1 };
    const results = await search({ requests, report });
    expectGap('job-apart', results, 'job ship twice');
    expect(jobPairsOf(results)).toEqual(['crash passed', 'twice not-tested']);
  });

  test('a single worker is not paused', async () => {
    const results = await search({ requests, workers: 1 });
    expectGap('one-worker', results, 'job ship');
    expect(jobPairsOf(results)).toEqual(['crash passed', 'twice passed']);
  });

  test('a job that changes data in every run is only raced', async () => {
    const searchWith = (schedule) => search({ requests: [scheduling(schedule, () => add('ticks'))], workers: 2 });
    const results = await searchWith('constant');
    expectGap('constant-jobs', results, 'job UPDATE ticks');
    expect(jobPairsOf(results)).toEqual(['twice passed']);
    expectNoGap('constant-jobs', await searchWith('hourly'));
  });

  test('a job of a queue without redelivery gets only a reset', async () => {
    const results = await search({ requests: [order(markShipped, { library: 'Sidekiq' })], workers: 2 });
    expectGap('no-redelivery', results, 'job ship');
    expect(new Set(results.trials.flatMap(({ experiment }) => experiment?.fault ?? []))).toEqual(new Set(['reset']));
  });
});

describe('faults', () => {
  const mailThenMark = (...recipients) =>
    function* () {
      if ((yield* read('parcels')) > 0) return;
      for (const to of recipients) yield* sendMail(to);
      yield* markShipped();
    };

  test('a mail that the job could not record may be repeated', async () => {
    const results = await search({ requests: [order(mailThenMark('ann'))], workers: 2 });
    expectGap('repeated-call', results, 'job ship (inbox)');
    expectNoGap('repeated-batch', results);
    expect([outcomeOf(results, 'crash'), outcomeOf(results, 'pause')]).toEqual(['passed', 'passed']);
  });

  test('several such mails are a warning', async () => {
    const results = await search({ requests: [order(mailThenMark('ann', 'bob'))] });
    expectGap('repeated-batch', results, 'job ship (inbox)');
    expect(outcomeOf(results, 'crash')).toBe('passed');
    expect(results.warnings).toHaveLength(1);
  });

  test('a mail that is repeated although a commit has followed it is a finding', async () => {
    function* handle() {
      yield* sendMail();
      yield* markShipped();
    }
    expect(outcomeOf(await search({ requests: [order(handle)] }), 'crash')).toBe('crash in inbox');
  });

  test('a mail that the job has recorded first may be lost', async () => {
    function* handle() {
      if (yield* claim('parcels')) yield* sendMail();
    }
    const results = await search({ requests: [order(handle)] });
    expectGap('lost-call', results, 'job ship (inbox)');
    expect(outcomeOf(results, 'crash')).toBe('passed');
  });

  test('a mail that is lost with its task is a finding', async () => {
    const results = await search({ requests: [order(() => sendMail(), { isLostInCrash: true })] });
    expectNoGap('lost-call', results);
    expect(outcomeOf(results, 'crash')).toBe('crash in inbox');
  });

  test('a periodic job may omit a whole run', async () => {
    const job = { handle: markShipped, schedule: 'hourly', isLostInCrash: true };
    expect(outcomeOf(await search({ requests: [{ ...safeDeposit, job }] }), 'crash')).toBe('passed');
  });

  test('a job that takes effect twice is a finding after a crash and after a pause', async () => {
    const results = await search({ requests: [order(() => add('parcels'))], workers: 2 });
    expect(jobPairsOf(results)).toEqual(['crash finding', 'pause finding', 'twice passed']);
    expect(outcomeOf(results, 'crash')).toBe('crash in parcels.value');
  });

  test('missing work gets more time, but a further row does not', async () => {
    const lost = order(markShipped, { isLostInCrash: true });
    expectGap('not-confirmed', await search({ requests: [lost], lateWork: markShipped }), 'job ship with a crash');
    const { trials } = await search({ requests: [order(() => insert('parcels'))] });
    expect(trials.filter(({ boot }) => boot === 'confirming')).toMatchObject([{ experiment: { isPatient: false } }]);
  });

  test('a worker may exit after a fault', async () => {
    expect(outcomeOf(await search({ requests, exits: ({ script }) => script === 'crash' }), 'crash')).toBe('passed');
  });

  test("a rare job's data is not compared after another job's fault, unless both write it", async () => {
    function searchWithHourlyWriteTo(table) {
      const hourly = scheduling('hourly', () => insert(table));
      return search({ requests: [order(() => add('parcels')), hourly] });
    }
    expectGap('other-jobs-data', await searchWithHourlyWriteTo('snapshots'), 'snapshots');
    const shared = await searchWithHourlyWriteTo('parcels');
    expectNoGap('other-jobs-data', shared);
    expect(outcomeOf(shared, 'crash')).toBe('crash in parcels.value');
  });
});

test('a task may be enqueued twice only if its effects are compared instead', async () => {
  function* handle() {
    if ((yield* read('carts')) > 0) return;
    yield* write('carts', 1);
    yield* enqueue('ship');
  }
  const seen = await search({ requests: [post('/orders', handle, { job: { handle: markShipped } })] });
  expectGap('queue-data', seen, 'Celery');
  expect(outcomeOf(seen)).toBe('passed');

  const unseen = await search({ requests: [post('/orders', handle)] });
  expectNoGap('queue-data', unseen);
  expect(outcomeOf(unseen)).toBe('state in cache celery');
});

test('a job that overtakes its request is a finding if it then leaves other data', async () => {
  async function outcomeWith(handle) {
    function* enqueueEarly() {
      yield* enqueue('ship');
      yield* write('carts', 1);
    }
    const polled = scheduling('constant', () => count('plans'));
    return outcomeOf(await search({ requests: [post('/orders', enqueueEarly, { job: { handle } }), polled] }), 'job');
  }
  function* shipCart() {
    yield* write('parcels', yield* read('carts'));
  }
  expect(await outcomeWith(shipCart)).toBe('state in parcels.value');
  expect(await outcomeWith(markShipped)).toBe('passed');
});

test('a race of two jobs is a finding unless later work repairs it', async () => {
  const racy = { requests: [order(racyDeposit.handle)] };
  expect(jobPairsOf(await search(racy))).toContain('twice finding');
  expect(jobPairsOf(await search({ ...racy, lateWork: () => write('accounts', 99) }))).toContain('twice passed');
});

describe('a scheduled job on two nodes', () => {
  function searchWith(effect) {
    function* handle() {
      yield* count('plans');
      yield* effect();
    }
    return search({ requests: [scheduling('hourly', handle)], workers: 2 });
  }
  const racesOf = ({ findings }) => findings.filter(({ form }) => form === 'twice');

  test('is a gap if it does further work', async () => {
    const results = await searchWith(function* () {
      yield* insert('snapshots', { page: yield* add('cursors') });
    });
    expectGap('runs-on-each-node', results, 'job SELECT plans (cursors)', 'job SELECT plans (snapshots)');
    expect(racesOf(results)).toEqual([]);
    expectNoGap('runs-on-each-node', await searchWith(markShipped));
  });

  test('is a finding if it sends the same mail again', async () => {
    const results = await searchWith(sendMail);
    expectNoGap('runs-on-each-node', results);
    expect(racesOf(results)).toMatchObject([{ kind: 'state', places: ['inbox'], order: { holds: [] } }]);
  });

  test('may skip its run while the other has the lock, but may not lose an update', async () => {
    function* withLock() {
      if (!(yield* claim('guards'))) return;
      yield* racyDeposit.handle();
      yield* write('guards', 0);
    }
    const results = await searchWith(withLock);
    expect(racesOf(results)).toEqual([]);
    expectGap('skipped-runs', results, 'job SELECT plans');
    expect(racesOf(await searchWith(racyDeposit.handle))).toMatchObject([{ places: ['accounts.value'] }]);
  });
});
