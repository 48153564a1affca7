/** Tests the final-read checkers on simulated converging replicas, with one mutation per anomaly. */
import { describe, expect, test } from 'vitest';
import { seeds } from '../../dev/testing/cases.ts';
import { randomStream } from '../../harness/support/random.ts';
import { parseHistory } from '../../history/read.ts';
import { eventualCounter } from './eventual-counter.ts';
import { finalReads } from './final-reads.ts';
import { set } from './set.ts';
import { setFull } from './set-full.ts';

/**
 * Adds and stale reads on several nodes, followed by a final read of each node in random order. `mutate` changes what
 * one of the nodes holds in the end, or returns undefined to make its read fail. Adds are distinct powers of two.
 */
function converging(seed, marking, show, mutate = (held) => held) {
  const random = randomStream(seed, 'final-round');
  const processes = Array.from({ length: random.between(2, 5) }, (_, node) => node);
  const lines = [];
  const call = (node, f, type, value, fields = {}) => {
    const op = { process: processes[node], node: `n${node}`, f, ...fields };
    lines.push({ ...op, type: 'invoke', value: f === 'add' ? value : null }, { ...op, type, value });
    if (type === 'info') processes[node] += processes.length;
  };
  const adds = { ok: [], fail: [], applied: [], dropped: [] };
  for (let i = 0, count = random.between(4, 12); i < count; i++) {
    const outcome = ['ok', 'fail', 'applied'][i] ?? random.pick(Object.keys(adds));
    const type = outcome === 'ok' || outcome === 'fail' ? outcome : 'info';
    call(random.below(processes.length), 'add', type, 2 ** i);
    adds[outcome].push(2 ** i);
    const stale = [...adds.ok, ...adds.applied].filter(() => random.chance(1, 2));
    if (random.chance(1, 2)) call(random.below(processes.length), 'read', random.pick(['ok', 'info']), show(stale));
  }
  if (marking === 'a phase') lines.push({ process: 'nemesis', type: 'info', f: 'phase', value: 'final-reads' });
  const victim = random.below(processes.length);
  for (const node of random.shuffle([...processes.keys()])) {
    const converged = [...adds.ok, ...adds.applied];
    const held = node === victim ? mutate(converged, adds) : converged;
    call(node, 'read', held ? 'ok' : 'fail', held ? show(held) : null, marking === 'marks' ? { 'final?': true } : {});
  }
  return parseHistory(lines.map((line) => JSON.stringify(line)).join('\n'));
}

const asList = (held) => (held.length === 0 ? null : held);
const asSum = (held) => held.reduce((sum, amount) => sum + amount, 0);

const mutations = {
  'nothing is wrong': (held) => held,
  'a node lacks an acknowledged add': (held, { ok }) => held.filter((value) => value !== ok[0]),
  'a node has lost everything': () => [],
  'a node has a failed add': (held, { fail }) => [...held, fail[0]],
  'a node lacks a crashed add that the others have': (held, { applied }) =>
    held.filter((value) => value !== applied[0]),
  'a node fails its final read': () => undefined,
};

describe.each([
  // The expected verdicts are in the order of the mutations. Null means that the checker makes no claim.
  ['set', set, asList, [true, false, false, false, true, true]],
  ['set-full', setFull(), asList, [true, false, false, false, null, true]],
  ['final-reads', finalReads, asList, [true, false, false, false, false, 'unknown']],
  ['eventual-counter', eventualCounter, asSum, [true, false, false, false, true, 'unknown']],
])('%s', (name, checker, show, verdicts) => {
  // In set-full, an unmarked read at the end is an ordinary read, which may be stale.
  const markings = name === 'set-full' ? ['marks', 'a phase'] : ['marks', 'a phase', 'nothing'];
  const cases = Object.keys(mutations).map((mutation, i) => [mutation, verdicts[i]]);

  test.each(cases.filter(([, valid]) => valid !== null))('if %s, valid is %s', (mutation, valid) => {
    for (const marking of markings) {
      for (const seed of seeds(9)) {
        const verdict = checker.check(converging(seed, marking, show, mutations[mutation]));
        expect(verdict.valid, `seed ${seed}, final reads identified by ${marking}`).toBe(valid);
      }
    }
  });
});

test.each([
  ['n1:[] n2:[1]', false],
  ['n1:[] n2:[] n1:[1] n2:[1]', true],
  ['n1:[] n1:[1]', true],
])('if one process reads %s, valid is %s', (reads, valid) => {
  const ops = reads.split(' ').map((read) => ({ f: 'read', node: read.slice(0, 2), value: JSON.parse(read.slice(3)) }));
  const lines = [{ f: 'add', node: 'n1', value: 1 }, ...ops].flatMap((op) =>
    ['invoke', 'ok'].map((type) => JSON.stringify({ process: 0, type, ...op })),
  );
  const history = parseHistory(lines.join('\n'));
  expect([set.check(history).valid, finalReads.check(history).valid]).toEqual([valid, valid]);
});
