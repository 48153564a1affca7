import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { manyRuns, numRuns as usualRuns } from '../../dev/testing/cases.ts';
import type { Value } from '../../history/value.ts';
import { expectAgreement } from '../linearizable/testing/agreement.ts';
import { isLinearizableBy, type Specification } from '../testing/permutations.ts';
import { type Player, playedHistories } from '../testing/played-histories.ts';
import {
  bagPlayer,
  counterPlayer,
  fifoQueuePlayer,
  kvPlayer,
  lockPlayer,
  multiRegisterPlayer,
  setPlayer,
  stackPlayer,
} from '../testing/players.ts';
import { anySmallHistory } from '../testing/small-histories.ts';
import {
  bagSpecification,
  counterSpecification,
  fifoQueueSpecification,
  freeCounterSpecification,
  freeRegisterSpecification,
  kvSpecification,
  lockSpecification,
  multiRegisterSpecification,
  setSpecification,
  stackSpecification,
} from '../testing/specifications.ts';
import { selectCalls } from './calls.ts';
import { counter } from './counter.ts';
import { fifoQueue } from './fifo-queue.ts';
import { unknownValue } from './initial-values.ts';
import { kv } from './kv.ts';
import type { Model } from './model.ts';
import { multiRegister } from './multi-register.ts';
import { fencedMutex, mutex, ownerMutex, reentrantFencedMutex, reentrantMutex } from './mutex.ts';
import { casRegister } from './register.ts';
import { set } from './set.ts';
import { stack } from './stack.ts';
import { unorderedQueue } from './unordered-queue.ts';

/** Each case is checked in several ways, so run fewer of them. */
const numRuns = Math.ceil(usualRuns / 3);

const unbounded = Number.POSITIVE_INFINITY;
const initial: { readonly [key: string]: Value } = { x: 1, z: 2 };

/** Whether repeating crashed ops produces an unbounded number of states. */
const GROWS = true;
const BOUNDED = false;

const cases: readonly (readonly [string, Model, Specification, Player, boolean])[] = [
  ['fifo-queue', fifoQueue(), fifoQueueSpecification, fifoQueuePlayer, GROWS],
  ['unordered-queue', unorderedQueue(), bagSpecification, bagPlayer, GROWS],
  ['stack', stack(), stackSpecification, stackPlayer, GROWS],
  ['set', set(), setSpecification, setPlayer(true), BOUNDED],
  ['set without full reads', set(), setSpecification, setPlayer(false), BOUNDED],
  ['counter', counter(), counterSpecification, counterPlayer, GROWS],
  ['kv', kv(), kvSpecification, kvPlayer, GROWS],
  [
    'multi-register',
    multiRegister(),
    multiRegisterSpecification(undefined, false),
    multiRegisterPlayer({ x: 1, y: 2, z: 3 }),
    BOUNDED,
  ],
  [
    'multi-register, initial values given',
    multiRegister({ initial }),
    multiRegisterSpecification(initial, false),
    multiRegisterPlayer(initial),
    BOUNDED,
  ],
  [
    'multi-register, nil unknown',
    multiRegister({ nilReadIsUnknown: true }),
    multiRegisterSpecification(undefined, true),
    multiRegisterPlayer({ y: 2 }),
    BOUNDED,
  ],
  ['mutex', mutex(), lockSpecification(false, false, 1), lockPlayer(false, 1, 'none'), BOUNDED],
  ['owner-mutex', ownerMutex(), lockSpecification(true, false, 1), lockPlayer(false, 1, 'none'), BOUNDED],
  ['owner-mutex with clients', ownerMutex(), lockSpecification(true, false, 1), lockPlayer(false, 1, 'all'), BOUNDED],
  ['fenced-mutex', fencedMutex(), lockSpecification(true, true, 1), lockPlayer(true, 1, 'none'), GROWS],
  [
    'fenced-mutex with clients',
    fencedMutex(),
    lockSpecification(true, true, 1),
    lockPlayer(true, 1, 'completions'),
    GROWS,
  ],
  [
    'reentrant-mutex',
    reentrantMutex(),
    lockSpecification(true, false, unbounded),
    lockPlayer(false, unbounded, 'none'),
    GROWS,
  ],
  [
    'reentrant-mutex, held twice at most',
    reentrantMutex({ holdsMax: 2 }),
    lockSpecification(true, false, 2),
    lockPlayer(false, 2, 'completions'),
    BOUNDED,
  ],
  [
    'reentrant-fenced-mutex',
    reentrantFencedMutex(),
    lockSpecification(true, true, unbounded),
    lockPlayer(true, unbounded, 'none'),
    GROWS,
  ],
  [
    'reentrant-fenced-mutex, held twice at most',
    reentrantFencedMutex({ holdsMax: 2 }),
    lockSpecification(true, true, 2),
    lockPlayer(true, 2, 'all'),
    GROWS,
  ],
];

describe('with an unknown initial value, models agree with a brute-force check', () => {
  const initial = unknownValue;
  test('cas-register', () => {
    expectAgreement(casRegister({ initial }), freeRegisterSpecification, anySmallHistory, manyRuns, true);
  }, 3_600_000);

  test('counter', () => {
    expectAgreement(counter({ initial }), freeCounterSpecification, playedHistories(counterPlayer), numRuns, false);
  }, 3_600_000);

  test('the polynomial register algorithm', () => {
    const model = casRegister({ initial });
    let decided = 0;
    fc.assert(
      fc.property(anySmallHistory, (calls) => {
        const decision = model.decide!(calls);
        if (decision === undefined) return;
        decided++;
        expect(decision.linearizable).toBe(isLinearizableBy(freeRegisterSpecification, calls));
        if (decision.linearizable) return;
        expect(isLinearizableBy(freeRegisterSpecification, selectCalls(calls, decision.core))).toBe(false);
      }),
      { numRuns },
    );
    expect(decided).toBeGreaterThan(numRuns / 5);
  }, 3_600_000);
});

describe('models agree with a brute-force check of a plain specification', () => {
  test.each(cases)(
    '%s',
    (_, model, specification, player, grows) => {
      expectAgreement(model, specification, playedHistories(player), numRuns, !grows);
    },
    3_600_000,
  );
});
