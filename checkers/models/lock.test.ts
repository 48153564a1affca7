import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { hasRecorded, recordedPath } from '../../dev/testing/outside.ts';
import { parseHistory } from '../../history/read.ts';
import { checkLinearizable } from '../linearizable/linearizable.ts';
import { callDescriptionsOf, mismatchOf, sequential, statesOf, verdictOf } from '../linearizable/testing/verdict-of.ts';
import { fencedMutex, mutex, ownerMutex, reentrantFencedMutex, reentrantMutex } from './mutex.ts';

/** Expands lines of the form `process f [result]` into sequential ops. A `?` after `f` makes the op crash. */
const ops = (text: string): string =>
  text
    .trim()
    .split('\n')
    .map((line) => {
      const [process, f, value = 'null'] = line.trim().split(/\s+/);
      const name = f!.replace('?', '');
      return `${process} invoke ${name} ${name === f ? 'null' : value}\n${process} ${name === f ? `ok ${name} ${value}` : `info ${name}`}`;
    })
    .join('\n');

const twoHold = ops(`
  0 acquire
  1 acquire`);
const releasedByAnother = ops(`
  0 acquire
  1 release`);
const heldTwice = ops(`
  0 acquire
  0 acquire
  0 release
  0 release`);
const heldTwiceReleasedOnce = ops(`
  0 lock
  0 lock
  0 unlock
  1 lock`);
const inTurn = ops(`
  0 acquire
  0 release
  1 lock
  1 unlock`);
const releasedFree = ops('0 release');
const releasedTwice = ops(`
  0 acquire
  0 release
  0 release`);

describe('lock ownership', () => {
  test.each([
    ['two holders at once', twoHold, { mutex: false, owner: false, reentrant: false }],
    ['two holders in turn', inTurn, { mutex: true, owner: true, reentrant: true }],
    ['a release by another process', releasedByAnother, { mutex: true, owner: false, reentrant: false }],
    ['a reentrant acquire', heldTwice, { mutex: false, owner: false, reentrant: true }],
    [
      'an acquire while another process still has one hold',
      heldTwiceReleasedOnce,
      { mutex: false, owner: false, reentrant: false },
    ],
    ['a release of a lock that was never held', releasedFree, { mutex: false, owner: false, reentrant: false }],
    ['a double release', releasedTwice, { mutex: false, owner: false, reentrant: false }],
  ])('%s', (_, text, expected) => {
    expect({
      mutex: verdictOf(mutex(), text),
      owner: verdictOf(ownerMutex(), text),
      reentrant: verdictOf(reentrantMutex(), text),
    }).toEqual(expected);
  });

  test('holdsMax limits reentrant acquires', () => {
    const times = (count: number): string => ops('0 acquire\n'.repeat(count));
    expect(verdictOf(reentrantMutex(), times(50))).toBe(true);
    expect(verdictOf(reentrantMutex({ holdsMax: 2 }), times(2))).toBe(true);
    expect(verdictOf(reentrantMutex({ holdsMax: 2 }), times(3))).toBe(false);
    expect(() => reentrantMutex({ holdsMax: 0 })).toThrow(/holdsMax.* 0/);
  });
});

describe('crashed lock ops', () => {
  test('may have acquired or released a mutex', () => {
    expect(verdictOf(mutex(), ops('0 acquire\n0 release?\n1 acquire'))).toBe(true);
    expect(verdictOf(mutex(), ops('0 acquire\n0 release?\n1 acquire\n2 acquire'))).toBe(false);
    expect(verdictOf(mutex(), ops('0 acquire?\n1 release'))).toBe(true);
    expect(verdictOf(mutex(), ops('0 acquire?\n1 acquire'))).toBe(true);
    expect(verdictOf(mutex(), ops('0 acquire?\n1 release\n1 release'))).toBe(false);
  });

  test('do not pass the lock to a renumbered process', () => {
    expect(verdictOf(ownerMutex(), ops('0 acquire?\n5 release'))).toBe(false);
    expect(verdictOf(ownerMutex(), ops('0 acquire\n0 release?\n5 acquire'))).toBe(true);
  });

  test('may have acquired a lock that the same named client releases later', () => {
    expect(verdictOf(ownerMutex(), ops('0 acquire? {"client":"a"}\n5 release {"client":"a"}'))).toBe(true);
    expect(verdictOf(ownerMutex(), ops('0 acquire? {"client":"a"}\n5 release {"client":"b"}'))).toBe(false);
  });

  test('without a client belong to the client of their process, or else to any client', () => {
    const named = (releasedBy: string): string => `
      0 invoke acquire
      0 ok acquire {"client":"a"}
      0 invoke release
      0 ok release {"client":"a"}
      0 invoke acquire "some-id"
      0 info acquire "some-id"
      5 invoke release
      5 ok release {"client":"${releasedBy}"}`;
    expect(verdictOf(ownerMutex(), named('a'))).toBe(true);
    expect(verdictOf(ownerMutex(), named('b'))).toBe(false);
    expect(verdictOf(ownerMutex(), ops('0 acquire?\n5 release {"client":"b"}'))).toBe(true);
    expect(verdictOf(ownerMutex(), ops('0 acquire?\n5 release {"client":"b"}\n6 release {"client":"c"}'))).toBe(false);
    const released = ops('0 acquire {"client":"a"}\n1 release?\n2 acquire {"client":"b"}');
    expect(verdictOf(ownerMutex(), released)).toBe(true);
  });

  test('without a client may have released the lock for another client', () => {
    const text = ops(`
      0 acquire {"client":"a"}
      0 release?
      1 acquire? {"client":"b"}
      2 release {"client":"b"}`);
    expect(verdictOf(ownerMutex(), text)).toBe(true);
  });

  test('may have acquired a lock that a call without a client releases', () => {
    const text = ops(`
      0 acquire? {"client":"a"}
      1 acquire? {"client":"b"}
      2 release
      3 acquire {"client":"b"}
      4 release`);
    expect(verdictOf(ownerMutex(), text)).toBe(true);
  });
});

describe('fencing tokens', () => {
  test('must increase', () => {
    const tokens = (...held: readonly number[]): string =>
      ops(held.map((token) => `0 acquire ${token}\n0 release`).join('\n'));
    expect(verdictOf(fencedMutex(), tokens(1, 2, 7))).toBe(true);
    expect(verdictOf(fencedMutex(), tokens(1, 7, 2))).toBe(false);
    expect(verdictOf(fencedMutex(), tokens(1, 1))).toBe(false);
    expect(verdictOf(fencedMutex(), tokens(-5, 0))).toBe(true);
    expect(verdictOf(reentrantFencedMutex(), tokens(1, 1))).toBe(false);
  });

  test('can be given in a map, as in the Hazelcast tests', () => {
    const held = (second: number): string =>
      ops(`
        0 acquire {"client":"a","fence":3,"uid":"x"}
        0 release {"client":"a","fence":0,"uid":"y"}
        1 acquire {"client":"b","fence":${second},"uid":"z"}`);
    expect(verdictOf(fencedMutex(), held(4))).toBe(true);
    expect(verdictOf(fencedMutex(), held(3))).toBe(false);
  });

  test('must leave room for the tokens of crashed acquires', () => {
    const between = (second: number): string =>
      ops(`
      0 acquire {"client":"a","fence":1}
      0 release {"client":"a"}
      1 acquire? {"client":"b"}
      2 acquire? {"client":"b"}
      3 release {"client":"b"}
      4 release {"client":"b"}
      5 acquire {"client":"c","fence":${second}}`);
    expect(verdictOf(fencedMutex(), between(2))).toBe(false);
    expect(verdictOf(fencedMutex(), between(3))).toBe(false);
    expect(verdictOf(fencedMutex(), between(4))).toBe(true);
  });

  test('stay the same while a reentrant lock is held', () => {
    expect(verdictOf(reentrantFencedMutex(), ops('0 acquire 5\n0 acquire 5\n0 release\n0 release'))).toBe(true);
    expect(verdictOf(reentrantFencedMutex(), ops('0 acquire 5\n0 acquire 6'))).toBe(false);
    const learnt = (token: number): string =>
      ops(`
      0 acquire {"client":"a","fence":4}
      0 release {"client":"a"}
      1 acquire? {"client":"b"}
      2 acquire {"client":"b","fence":${token}}
      3 acquire {"client":"b","fence":6}
      4 release {"client":"b"}
      4 release {"client":"b"}
      4 release {"client":"b"}`);
    expect(verdictOf(reentrantFencedMutex(), learnt(6))).toBe(true);
    expect(verdictOf(reentrantFencedMutex(), learnt(5))).toBe(false);
    expect(verdictOf(reentrantFencedMutex(), learnt(4))).toBe(false);
  });

  test('must be integers', () => {
    for (const token of ['null', '"7"', '1.5', '{"client":"a"}']) {
      const name = JSON.stringify(token);
      expect(mismatchOf(fencedMutex(), ops(`0 acquire ${token}`)), name).toEqual(
        mentioning('op 0', 'fenced-mutex', 'fencing token'),
      );
    }
  });
});

describe('a lock model', () => {
  test('describes its states', () => {
    expect(statesOf(mutex(), ops('0 acquire\n0 release'))).toEqual(['a held lock', 'a free lock']);
    expect(statesOf(ownerMutex(), ops('3 acquire'))).toEqual(['a lock held by process 3']);
    expect(statesOf(reentrantMutex(), ops('3 acquire\n3 acquire'))).toEqual([
      'a lock held once by process 3',
      'a lock held 2 times by process 3',
    ]);
    expect(statesOf(fencedMutex(), ops('0 acquire {"client":"a","fence":7}\n0 release {"client":"a"}'))).toEqual([
      'a lock held by client "a" with token 7',
      'a free lock, last known token 7',
    ]);
    expect(statesOf(fencedMutex(), ops('1 acquire 3\n1 release\n0 acquire?\n0 release'))).toEqual([
      'a lock held by process 1 with token 3',
      'a free lock, last known token 3',
      'a lock held by process 0 with an unknown token, last known token 3',
      'a free lock, last known token 4',
    ]);
  });

  test('describes its calls', () => {
    expect(
      callDescriptionsOf(
        fencedMutex(),
        ops('0 acquire {"client":"a","fence":7}\n0 release {"client":"a"}\n1 acquire?'),
      ),
    ).toEqual({
      nouns: ['acquire as client a with token 7', 'release as client a', 'acquire'],
      pasts: ['acquired the lock as client a with token 7', 'released the lock as client a'],
    });
    expect(callDescriptionsOf(fencedMutex(), ops('0 lock 7')).pasts).toEqual(['acquired the lock with token 7']);
    expect(callDescriptionsOf(mutex(), ops('0 lock 7')).pasts).toEqual(['acquired the lock']);
  });

  test('rejects unsupported ops', () => {
    expect(mismatchOf(reentrantMutex(), sequential(['take', null, null]))).toEqual(
      mentioning('op 0', 'take', 'reentrant-mutex', 'acquire, lock, release, unlock'),
    );
  });
});

const recorded = recordedPath('histories/knossos');

describe.runIf(hasRecorded)('recorded histories', () => {
  test('the etcd mutex history is invalid, in agreement with Knossos', () => {
    const history = parseHistory(readFileSync(join(recorded, 'etcd.edn')));
    expect(checkLinearizable(history, { model: mutex() }).valid).toBe(false);
  });
});
