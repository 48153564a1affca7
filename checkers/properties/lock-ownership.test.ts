import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { History } from '../../history/history.ts';
import type { Value } from '../../history/value.ts';
import { historyOf } from '../testing/history-of.ts';
import { lockOwnership } from './lock-ownership.ts';
import { plainOps, type RandomOp, randomHistories } from './testing/random-histories.ts';
import {
  type ClientRequest,
  type Draw,
  type SimulatedObject,
  simulatedHistories,
} from './testing/simulated-histories.ts';

const checkLockOwnership = (history, options = {}) => lockOwnership(options).check(history);

const check = (text: string) => checkLockOwnership(historyOf(text));

describe('the lock-ownership checker', () => {
  test('detects two simultaneous holders', () => {
    const verdict = check(`
      0 invoke acquire null "a"
      1 invoke acquire null "a"
      0 ok     acquire null "a"
      1 ok     acquire null "a"
      1 invoke acquire null "b"
      1 ok     acquire null "b"
    `);
    expect(verdict).toEqual({
      valid: false,
      reason: mentioning('two-holders (1)', 'Process 1', '0.3 s', 'process 0', '0.2 s'),
      lockCount: 2,
      acquireCount: 3,
      overlapCount: 1,
      overlaps: [{ lock: 'a', acquires: [2, 3] }],
      staleTokenCount: 0,
      findings: [expect.objectContaining({ lines: [0, 1, 2, 3] })],
    });
  });

  test('allows an acquire as soon as the holder invokes release', () => {
    const text = '0 invoke acquire\n0 ok acquire\n1 invoke acquire\n0 invoke release\n1 ok acquire\n0 ok release';
    expect(check(text)).toMatchObject({ valid: true, acquireCount: 2 });
    expect(check(text.replace('0 ok release', '0 info release')).valid).toBe(true);
    expect(check(text.replace('0 ok release', '0 fail release')).valid).toBe(false);
  });

  test('makes no assumption about the locks of a crashed process', () => {
    const crashed =
      '0 invoke acquire null "a"\n0 ok acquire null "a"\n0 invoke acquire null "b"\n0 info acquire null "b"';
    expect(check(`${crashed}\n1 invoke acquire null "a"\n1 ok acquire null "a"`).valid).toBe(true);
    expect(
      check(`${crashed.replace('0 info acquire null "b"', '')}\n1 invoke acquire null "a"\n1 ok acquire null "a"`)
        .valid,
    ).toBe(true);
    expect(check(`${crashed}\n1 invoke acquire null "b"\n1 ok acquire null "b"`).valid).toBe(true);
  });

  test('lets an indeterminate release by a surviving client take effect at any time', () => {
    const did = (process: number, f: string, client: string, type = 'ok') =>
      `${process} invoke ${f} {"client":"${client}"}\n${process} ${type} ${f} {"client":"${client}"}`;
    const again = [did(5, 'release', 'x'), did(5, 'acquire', 'x'), did(1, 'acquire', 'y')];
    expect(check([did(0, 'acquire', 'x'), did(0, 'release', 'x', 'info'), ...again].join('\n')).valid).toBe(true);
    expect(check([did(0, 'acquire', 'x'), did(0, 'release', 'x', 'fail'), ...again].join('\n')).valid).toBe(false);
  });

  test('distinguishes clients from processes if the values name them', () => {
    const acquire = (process: number, client: string) =>
      `${process} invoke acquire {"client":"${client}"}\n${process} ok acquire {"client":"${client}"}`;
    expect(check(`${acquire(0, 'x')}\n${acquire(5, 'x')}`).valid).toBe(true);
    expect(check(`${acquire(0, 'x')}\n5 invoke release {"client":"x"}\n${acquire(1, 'y')}`).valid).toBe(true);
    expect(check(`${acquire(0, 'x')}\n${acquire(1, 'y')}`)).toMatchObject({
      valid: false,
      reason: expect.stringContaining('Client "y" acquired the lock'),
    });
  });

  test('infers the client from other ops of the same process', () => {
    const holds = '0 invoke acquire {"client":"x"}\n0 ok acquire';
    const next = '1 invoke acquire {"client":"y"}\n1 ok acquire';
    expect(check(`${holds}\n${next}`).valid).toBe(false);
    expect(check(`${holds}\n0 invoke release\n${next}`).valid).toBe(true);
    expect(check(`${holds}\n${next}\n1 invoke release\n1 ok release {"client":"z"}`).valid).toBe(false);
    // Process 2 acts for two clients, so the owner of this release is unknown.
    const either = '2 invoke acquire {"client":"z"} "b"\n2 invoke acquire {"client":"x"} "c"\n2 invoke release';
    expect(check(`${holds}\n${either}\n${next}`).valid).toBe(false);
    // The owner of this acquire is unknown.
    expect(check(`${holds}\n7 invoke acquire\n7 ok acquire`)).toMatchObject({ valid: true, acquireCount: 1 });
  });

  test('treats a lock as released when its lease expires', () => {
    const text = '0 invoke acquire\n0 ok acquire\n1 invoke acquire\n1 ok acquire';
    expect(checkLockOwnership(historyOf(text), { leaseNs: 3e8 }).valid).toBe(true);
    expect(checkLockOwnership(historyOf(text), { leaseNs: 3e8 + 1 }).valid).toBe(false);
  });

  test('is unknown if holders overlap and the lease cannot be timed', () => {
    const untimed = (text) => History.from([...historyOf(text).ops()].map((op) => ({ ...op, time: Number.NaN })));
    const check = (release) =>
      checkLockOwnership(untimed(`0 invoke acquire\n0 ok acquire\n${release}\n1 invoke acquire\n1 ok acquire`), {
        leaseNs: 1e9,
      });
    expect(check('')).toMatchObject({ valid: 'unknown', reason: expect.stringContaining('no timestamps') });
    expect(check('0 invoke release\n0 ok release').valid).toBe(true);
  });

  test('requires increasing tokens from a fenced lock', () => {
    const acquire = (process: number, token: number) => `
      ${process} invoke acquire
      ${process} ok     acquire ${token}
      ${process} invoke release
      ${process} ok     release
    `;
    const fenced = (text: string) => checkLockOwnership(historyOf(text), { fenced: true });
    expect(fenced(acquire(0, 1) + acquire(1, 2) + acquire(0, 7)).valid).toBe(true);
    expect(fenced(acquire(0, 5) + acquire(1, 5))).toMatchObject({
      valid: false,
      staleTokenCount: 1,
      reason: mentioning('stale-token (1)', 'Process 1', 'token 5', '0.5 s', '0.1 s'),
    });
    expect(fenced(acquire(0, 9) + acquire(0, 4))).toMatchObject({ valid: false, staleTokenCount: 1 });
    expect(fenced(acquire(0, 9) + acquire(0, 9)).valid).toBe(false);
    expect(fenced(`0 invoke acquire\n0 ok acquire 9${acquire(0, 9)}`).valid).toBe(true);
    expect(fenced('0 invoke acquire\n0 ok acquire')).toEqual({
      valid: 'unknown',
      reason: mentioning('line 2', 'returned nil', 'a fencing', '`fence`'),
    });
  });

  test('is unknown if no op succeeded or an op is unsupported', () => {
    expect(check('0 invoke acquire\n0 info acquire').valid).toBe('unknown');
    expect(check('0 invoke read\n0 ok read').reason).toEqual(mentioning('line 1', 'read', 'lock-ownership', 'acquire'));
  });

  const madeUp: fc.Arbitrary<RandomOp> = fc
    .tuple(fc.constantFrom('acquire', 'release'), fc.nat(1), fc.nat(6))
    .map(([f, key, token]) => ({ f, key, value: null, result: f === 'acquire' ? token : null }));

  test('agrees with a pairwise comparison of acquires', () => {
    const tally = { overlapping: 0, apart: 0, stale: 0 };
    fc.assert(
      fc.property(randomHistories(madeUp, 24), (history) => {
        const ops = plainOps(history);
        const granted = ops.filter(({ f, ends }) => f === 'acquire' && ends === 'ok');
        fc.pre(ops.some(({ ends }) => ends === 'ok'));
        const infos = [...history.ops()].filter(({ type }) => type === 'info');
        const heldUntil = (acquire: (typeof ops)[number]) => {
          const releases = ops.filter(
            ({ f, key, process, began: startLine, ends }) =>
              f === 'release' &&
              ends !== 'fail' &&
              key === acquire.key &&
              process === acquire.process &&
              startLine > acquire.ended,
          );
          const death = infos.filter(({ process }) => process === acquire.process).map(({ index }) => index);
          const never = ops.filter(({ process, ends, began: startLine }) => {
            return process === acquire.process && ends === 'info' && history.completionOf(startLine) < 0;
          });
          return Math.min(...[...releases, ...never].map(({ began: startLine }) => startLine), ...death);
        };
        const overlaps = granted.some((one) =>
          granted.some(
            (other) =>
              one.key === other.key &&
              one.process !== other.process &&
              one.ended < other.ended &&
              other.ended < heldUntil(one),
          ),
        );
        const mayHold = ({ key, process, began: startLine }) =>
          ops
            .filter((op) => op.key === key && op.process === process && op.began < startLine && op.ends === 'ok')
            .reduce((holds, { f }) => Math.max(0, holds + (f === 'acquire' ? 1 : -1)), 0) > 0;
        const stale = granted.filter((one) =>
          granted.some(
            (other) =>
              one.key === other.key &&
              other.ended < one.began &&
              (one.output < other.output ||
                (one.output === other.output && (one.process !== other.process || !mayHold(one)))),
          ),
        );
        tally[overlaps ? 'overlapping' : 'apart']++;
        if (stale.length > 0) tally.stale++;
        expect(checkLockOwnership(history).valid).toBe(!overlaps);
        const fenced = checkLockOwnership(history, { fenced: true });
        expect(fenced).toMatchObject({ valid: !overlaps && stale.length === 0, staleTokenCount: stale.length });
      }),
      { numRuns },
    );
    for (const count of Object.values(tally)) expect(count).toBeGreaterThan(numRuns / 40);
  });

  test('accepts a correct lock and detects one that forgets its holder', () => {
    let convicted = 0;
    fc.assert(
      fc.property(
        simulatedHistories((draw) => new PlayedLock(draw, 0), 24),
        simulatedHistories((draw) => new PlayedLock(draw, 4), 24),
        (lock, forgetful) => {
          expect(lockOwnership({ fenced: true }).check(lock.history).valid).not.toBe(false);
          const isConvicted = lockOwnership().check(forgetful.history).valid === false;
          if (isConvicted) convicted++;
          if (isConvicted) expect(forgetful.object.forgot).toBe(true);
        },
      ),
      { numRuns },
    );
    expect(convicted).toBeGreaterThan(numRuns / 40);
  });
});

/**
 * Simulates a lock that is released when its holder crashes. With probability `faults`/16 it admits a second holder.
 */
class PlayedLock implements SimulatedObject {
  forgot = false;
  #holder: number | undefined;
  #token = 0;
  readonly #holds = new Set<number>();
  readonly #dead = new Set<number>();
  readonly #draw: Draw;
  readonly #faults: number;

  constructor(draw: Draw, faults: number) {
    this.#draw = draw;
    this.#faults = faults;
  }

  ask(process: number): ClientRequest {
    return { f: this.#holds.has(process) ? 'release' : 'acquire', value: null };
  }

  apply({ f }: ClientRequest, process: number): Value | undefined {
    if (f === 'release') {
      this.#holds.delete(process);
      if (this.#holder !== process) return undefined;
      this.#holder = undefined;
      return null;
    }
    if (this.#holder !== undefined && this.#dead.has(this.#holder)) this.#holder = undefined;
    if (this.#holder !== undefined) {
      if (this.#draw(16) >= this.#faults) return undefined;
      this.forgot = true;
    }
    this.#holder = process;
    this.#holds.add(process);
    return ++this.#token;
  }

  crashed(process: number): void {
    this.#dead.add(process);
  }
}
