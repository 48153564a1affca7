import { describe, expect, test } from 'vitest';
import { expectGap } from '../../model/testing/expect-gap.ts';
import { post, racyDeposit, safeDeposit } from '../testing/scripted-application.ts';
import { outcomeOf, search } from '../testing/scripted-search.ts';
import { add, read, write } from '../testing/scripted-statements.ts';

describe('timers', () => {
  const requests = [{ ...safeDeposit, job: { handle: racyDeposit.handle, schedule: 'hourly', minute: 197 } }];

  test('a job behind a frequent timer is found at its own minute', async () => {
    const skippedTimers = { late: ['worker'], opaque: ['worker'], unreached: [] };
    expect(outcomeOf(await search({ requests, skippedTimers }), 'pair')).toBe('state in accounts.value');
  });

  test('late and unreached timers are gaps, and need no survey if they cannot hide others', async () => {
    const results = await search({ requests, skippedTimers: { late: ['worker'], opaque: [], unreached: ['app'] } });
    expectGap('skipped-timers', results, 'worker');
    expectGap('distant-timers', results, 'app');
    expect(results.trials.map(({ script }) => script)).not.toContain('survey');
  });
});

describe('a clean-up that finds nothing in serial runs', () => {
  function* removeEmptyCart() {
    if ((yield* read('carts')) > (yield* read('items'))) yield* write('carts', 0);
  }

  function searchWithWritesTo(...tables) {
    function* handle() {
      for (const table of tables) yield* add(table);
    }
    return search({ requests: [post('/carts', handle, { job: { handle: removeEmptyCart, schedule: 'hourly' } })] });
  }

  test('is a finding if it removes what a request has half done', async () => {
    const results = await searchWithWritesTo('carts', 'items');
    expect(outcomeOf(results, 'pair')).toBe('state in carts.value');
    expect(results.counts).toMatchObject({ jobs: 1, jobsTested: 1 });
  });

  test('passes if it leaves that alone, and still counts as idle', async () => {
    const results = await searchWithWritesTo('items', 'carts');
    expect(outcomeOf(results, 'pair')).toBe('passed');
    expectGap('idle-jobs', results, 'job SELECT carts');
  });

  test('is not paired with a request that writes its data only last', async () => {
    expect(outcomeOf(await searchWithWritesTo('visits', 'items'), 'pair')).toBe('unpaired');
  });
});
