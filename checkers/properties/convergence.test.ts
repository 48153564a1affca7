import { expect, test } from 'vitest';
import { History } from '../../history/history.ts';
import { checkConvergence, withDigests, withPositions } from './convergence.ts';

const nemesis = (f, value, error?) =>
  [{}, { error }].map((end) => ({ process: 'nemesis', type: 'info', f, value, ...end }));

/** Checks a run with `writes`, each `[outcome, f, value]`, and one final read per node, starting at n1. */
function check(writes, results, { error = undefined as string | undefined, read = ['read', null] as unknown[] } = {}) {
  const ops = [
    ...writes.flatMap(([end, f, value], i) => ['invoke', end].map((type) => ({ process: 10 + i, type, f, value }))),
    ...nemesis('settle', null, error),
    ...nemesis('phase', 'final-reads'),
    ...results.flatMap((value, process) => {
      const common = { process, f: read[0], node: `n${process + 1}` };
      return [
        { ...common, type: 'invoke', value: read[1] },
        { ...common, type: 'ok', value },
      ];
    }),
  ];
  return checkConvergence(History.from(ops.map((op, index) => ({ ...op, index, time: index }))));
}

const adds = [
  ['ok', 'add', 1],
  ['ok', 'add', 2],
  ['info', 'add', 3],
  ['info', 'add', 4],
];
const sets = (text: string) => text.split(' ').map((digits) => [...digits].map(Number));
const diverged = { valid: false, sides: [['n1'], ['n2', 'n3']], findings: [{ kind: 'diverged' }] };

test.each([
  ['the order of elements', '12 21 12', { valid: true, comparedReads: 3 }],
  ['an add that may have arrived between the reads', '12 123 1234', { valid: true }],
  ['an acknowledged element', '1 12 12', diverged],
  ['two indeterminate elements, one on each side', '123 124 124', diverged],
  ['nothing, although all lost an element', '1 1 1', { valid: true }],
])('sets that differ in %s', (_, reads, verdict) => {
  expect(check(adds, sets(reads))).toMatchObject(verdict);
});

test('a replica that only lags has not diverged if the system did not settle', () => {
  expect(check(adds, sets('1 12 12'), { error: 'timeout' })).toMatchObject({ valid: true });
  expect(check(adds, sets('13 12 12'), { error: 'timeout' })).toMatchObject(diverged);
});

test('registers diverge unless an indeterminate write explains one of the values', () => {
  const writes = (end) => [
    ['ok', 'write', 1],
    [end, 'cas', [1, 2]],
  ];
  expect(check(writes('ok'), [1, 2, 2])).toMatchObject(diverged);
  expect(check(writes('ok'), [null, 2, 2])).toMatchObject(diverged);
  expect(check(writes('info'), [1, 2, 2])).toMatchObject({ valid: true });
  expect(check(writes('info'), [2, 1, 1])).toMatchObject({ valid: true });
});

test('lists diverge if their order differs', () => {
  const appends = [1, 2].map((element) => ['info', 'txn', [['append', 'x', element]]]);
  const lists = (text) =>
    check(
      appends,
      sets(text).map((list) => [['r', 'x', list]]),
      { read: ['txn', [['r', 'x', null]]] },
    );
  expect(lists('21 12 12')).toMatchObject(diverged);
  expect(lists('1 12 12')).toMatchObject({ valid: true });
});

test('counters and rows that the system numbers are not compared', () => {
  expect(check(adds, [3, 6, 6])).toMatchObject({ valid: true, comparedReads: 0 });
  expect(check([['info', 'add', null]], sets('1 12 12'))).toMatchObject({ valid: true, comparedReads: 0 });
});

test('digests are compared only at the same position', () => {
  const compare = (text: string) =>
    withDigests(
      undefined,
      text.split(' ').map(([position, digest], i) => ({ node: `n${i + 1}`, position, digest })),
    );
  expect(compare('1a 2b 2b')).toEqual({ valid: true, comparedDigests: 2 });
  expect(compare('2a 2b 2b 1a')).toMatchObject({ ...diverged, comparedDigests: 3 });
  expect(withDigests(check(adds, sets('1 12 12')), [])).toMatchObject(diverged);
});

test('a failed recovery names the node whose position differs', () => {
  const reasonAt = (...all) =>
    withPositions(
      { valid: false, reason: 'late' },
      all.map((index, i) => ({ node: `n${i + 1}`, position: `index ${index}` })),
    ).reason;
  expect(reasonAt(9, 4, 9)).toContain('n2 at index 4, and n1, n3 at index 9');
  expect(reasonAt(9, 9, 9)).toBe('late');
});
