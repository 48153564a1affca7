import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { exactRules } from '../serial/generated-values.ts';
import { Findings } from './findings.ts';
import { runInOrder } from './ordered-tasks.ts';
import { digestOf } from './route-digests.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const pick = (count, ...key) => Number.parseInt(digestOf(key), 16) % count;

function suspectOf(site, rules, places = rules) {
  const run = { statements: [], changes: [], replies: [], steps: [], brokenRules: { names: rules, reason: '' } };
  const order = { first: 0, copies: 1, holds: [{ site, skip: 0 }] };
  return { kind: 'state', run, nearest: run, order, places, differences: [], notes: [], rules: exactRules };
}

/** Like a pair's first stage, each task ends at its first new cause. */
async function search(pairs, width, delayOf) {
  const [announced, reports, confirming] = [[], pairs.map(() => []), new Set()];
  const findings = new Findings({ isAccepted: ({ places }) => places.includes('p0') }, (each) => announced.push(each));
  let confirmations = 0;
  const confirm = async (suspect, index) => {
    const { site } = suspect.order.holds[0];
    expect(confirming).not.toContain(site);
    confirmations++;
    confirming.add(site);
    await sleep(5 * delayOf(index, site));
    confirming.delete(site);
    return suspect.places.includes('p1') ? undefined : suspect;
  };
  const tasks = pairs.map(({ names, suspects, isUnrecorded }, index) => {
    const statements = isUnrecorded ? [] : suspects.map(({ order }) => order.holds[0]);
    const [first, second] = names.map((name) => ({ name, statements }));
    const label = { form: 'pair', requests: names, requestNumbers: [1, index] };
    const run = async (turn) => {
      for (const [at, suspect] of suspects.entries()) {
        await sleep(delayOf(index, at));
        reports[index].push(await findings.add(label, suspect, turn, () => confirm(suspect, index)));
        if (reports[index].at(-1)?.isNew) return;
      }
    };
    return { subject: { form: 'pair', first, second }, writes: [], run };
  });
  const startMs = Date.now();
  await Promise.all([runInOrder(tasks, width), vi.runAllTimersAsync()]);
  const results = { all: findings.all, accepted: findings.accepted, announced, reports };
  return { results, confirmations, ms: Date.now() - startMs };
}

test.each([false, true])('the order of completion does not matter; unrecorded statements: %s', async (isUnrecorded) => {
  for (let seed = 0; seed < 10; seed++) {
    const pairs = Array.from({ length: 25 }, (_, i) => ({
      isUnrecorded,
      names: [0, 1].map((at) => `POST /${pick(3 + 2 * seed, seed, i, at)}`),
      suspects: [0, 1, 2].map((at) => {
        const of = (count, name) => pick(count, seed, i, at, name);
        return suspectOf(`s${of(2 + seed, 'site')}`, [['a'], ['b'], ['a', 'b']][of(3, 'rules')], [
          `p${of(4, 'place')}`,
        ]);
      }),
    }));
    const alone = await search(pairs, 1, () => 1);
    expect(alone.results.all.some(({ alsoWith }) => alsoWith.length > 0)).toBe(true);
    for (const width of [2, 3, 8, 32]) {
      const { results, confirmations } = await search(pairs, width, (...key) => 1 + pick(100, width, key));
      expect(results).toEqual(alone.results);
      if (!isUnrecorded) expect(confirmations).toBe(alone.confirmations);
    }
  }
});

test('unrelated causes are confirmed at the same time', async () => {
  const pairs = [...'abcd'].map((name) => ({ names: [name, name], suspects: [suspectOf(name, [name])] }));
  expect(await search(pairs, 4, () => 10)).toMatchObject({ confirmations: 4, ms: 60 });
});

test('a known cause keeps no pair waiting', async () => {
  const pairs = [...'abcd'].map((name) => ({ names: [name, name], suspects: Array(5).fill(suspectOf('s', ['a'])) }));
  expect(await search(pairs, 4, () => 10)).toMatchObject({ confirmations: 1, ms: 100 });
});
