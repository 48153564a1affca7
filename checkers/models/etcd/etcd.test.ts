import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns, sized } from '../../../dev/testing/cases.ts';
import { parseHistory } from '../../../history/read.ts';
import type { LinearizableVerdict } from '../../linearizable/evidence.ts';
import { checkLinearizable } from '../../linearizable/linearizable.ts';
import { etcdRequests, etcdServer, firstRead, mutated } from '../testing/etcd-server.ts';
import { correctHistories, hasLinearization } from '../testing/porcupine-operations.ts';
import { etcdStore } from './etcd.ts';

const verdictOf = (operations: readonly object[]): LinearizableVerdict =>
  checkLinearizable(parseHistory(JSON.stringify(operations)), { model: etcdStore() });

describe('agrees with a reference server', () => {
  test('on short histories in which one response was changed', () => {
    const counts = { true: 0, false: 0 };
    fc.assert(
      fc.property(correctHistories(etcdServer, etcdRequests, 7), fc.nat(), fc.nat(), (correct, which, choice) => {
        const changed = correct.map((one, i) =>
          i === which % correct.length ? { ...one, Output: mutated(one.Output, choice) } : one,
        );
        const isValid = hasLinearization(etcdServer, changed);
        counts[`${isValid}`]++;
        expect(verdictOf([firstRead, ...changed]).valid).toBe(isValid);
      }),
    );
    expect(Math.min(counts.true, counts.false)).toBeGreaterThan(numRuns / 10);
  });

  test('on longer correct histories', () => {
    fc.assert(
      fc.property(correctHistories(etcdServer, etcdRequests, sized(25, 40)), (correct) => {
        expect(verdictOf([firstRead, ...correct]).valid).toBe(true);
      }),
    );
  });

  test('on the end of a correct history, which is valid or has a gap', () => {
    let checked = 0;
    fc.assert(
      fc.property(correctHistories(etcdServer, etcdRequests, 12), fc.nat(8), (correct, skipped) => {
        const history = parseHistory(JSON.stringify(correct.slice(skipped)));
        // A history that may have started in a new cluster is checked as if it did, as in etcd's own tests.
        if (history.notes.length === 0) return;
        checked++;
        const { valid } = checkLinearizable(history, { model: etcdStore() });
        expect(valid === true || history.gaps.some(({ blocks }) => blocks === 'invalid')).toBe(true);
      }),
    );
    expect(checked).toBeGreaterThan(numRuns / 10);
  });
});

const inOrder = (...exchanges: readonly (readonly [object, object])[]): readonly object[] =>
  exchanges.map(([Input, Output], i) => ({ ClientId: 0, Input, Call: 10 * i, Output, Return: 10 * i + 5 }));
const put = (Key: string, Value: string, Revision: number): readonly [object, object] => [
  { Type: 'txn', Txn: { OperationsOnSuccess: [{ Type: 'put-operation', Put: { Key, Value: { Value } } }] } },
  { Txn: { Results: [{}] }, Revision },
];
const get = (Range: object, KVs: readonly object[], Revision: number): readonly [object, object] => [
  { Type: 'range', Range },
  { Range: { KVs, Count: KVs.length }, Revision },
];

test('a decreasing revision is a violation, whichever revision the history starts at', () => {
  const read = (revision: number) => get({ Start: 'a' }, [{ Key: 'a', Value: { Value: '1' } }], revision);
  expect(verdictOf(inOrder(put('a', '1', 202), read(202))).valid).toBe(true);
  expect(verdictOf(inOrder(put('a', '1', 202), read(202), read(102))).valid).toBe(false);
});

test('the explanation of a long history names the op whose revision decreased', () => {
  const lost = Array.from({ length: 1200 }, (_, i) => put('a', `${i}`, i + 2));
  // The put at revision 600 timed out, and a later put gets that revision again.
  lost[598] = [lost[598]![0], { Error: 'timed out' }];
  const { failures } = verdictOf(inOrder(...lost, put('a', 'again', 600)));
  expect(failures[0]!.story[0]).toMatch(/revision 1201\b.*revision 600\b/);
});

test('a long value that a transaction wrote matches its hash', () => {
  const read = (Hash: number) => get({ Start: 'a' }, [{ Key: 'a', Value: { Hash } }], 2);
  const write = put('a', 'The quick brown fox jumps over the lazy dog', 2);
  expect([0x048fff90, 1].map((hash) => verdictOf(inOrder(write, read(hash))).valid)).toEqual([true, false]);
});

test('keys are ordered by their bytes, and the end "\\0" includes all of them', () => {
  const keys = ['\uff5e', '\u{1f600}'];
  const range = get(
    { Start: 'a', End: '\0', KeysOnly: true },
    keys.map((Key) => ({ Key })),
    3,
  );
  expect(verdictOf(inOrder(put(keys[1]!, '1', 2), put(keys[0]!, '2', 3), range)).valid).toBe(true);
});

test('an acknowledged put with a lease took effect, even if the grant timed out', () => {
  const Put = { Key: 'a', Value: { Value: '1' }, LeaseID: 7 };
  const verdictWith = (KVs) =>
    verdictOf(
      inOrder(
        get({ Start: 'a' }, [], 1),
        [{ Type: 'leaseGrant', LeaseGrant: { LeaseID: 7 } }, { Error: 'timed out' }],
        [put('b', '1', 2)[0], { Error: 'timed out' }],
        [{ Type: 'txn', Txn: { OperationsOnSuccess: [{ Type: 'put-operation', Put }] } }, put('a', '1', 2)[1]],
        get({ Start: 'a', Revision: 2 }, KVs, 2),
      ),
    ).valid;
  expect([verdictWith([{ Key: 'a', Value: { Value: '1' } }]), verdictWith([])]).toEqual([true, false]);
});
