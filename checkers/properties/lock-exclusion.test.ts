import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { manyRuns as numRuns } from '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { History } from '../../history/history.ts';
import type { Value } from '../../history/value.ts';
import { historyOf } from '../testing/history-of.ts';
import { exclusionByLease, exclusionBySequencer } from './lock-exclusion.ts';
import { type PlainOp, plainOps, type RandomOp, randomHistories } from './testing/random-histories.ts';
import {
  type ClientRequest,
  type Draw,
  type SimulatedObject,
  simulatedHistories,
} from './testing/simulated-histories.ts';

/** An op that completes immediately with `result`. The process is also the client. */
const did = (process: number, f: string, result: object): string => {
  const value = JSON.stringify({ client: process, ...result });
  return `${process} invoke ${f} ${value} "a"\n${process} ok ${f} ${value} "a"`;
};
const acquired = (process: number, sequencer: number): string => did(process, 'acquire', { sequencer });
const used = (process: number, sequencer: number): string => did(process, 'use', { sequencer });
const stored = (process: number, sequencer: number, version: number, replaced: number | null): string =>
  did(process, 'store', { sequencer, version, replaced });

const bySequencer = (...ops: readonly string[]) => exclusionBySequencer.check(historyOf(ops.join('\n')));
const byLease = (...ops: readonly string[]) => exclusionByLease.check(historyOf(ops.join('\n')));

describe('exclusion by sequencer', () => {
  test('detects a write that follows a write by a later holder', () => {
    const before = [acquired(0, 1), stored(0, 1, 1, null), acquired(1, 2), stored(1, 2, 2, 1)];
    expect(bySequencer(...before)).toEqual({
      valid: true,
      acquireCount: 2,
      storeCount: 2,
      refusedCount: 0,
      findings: [],
    });
    expect(bySequencer(...before, stored(0, 1, 3, 2))).toMatchObject({
      valid: false,
      reason: mentioning('stale-write (1)', 'sequencer 1', '0.9 s', '0.7 s'),
      findings: [{ kind: 'stale-write', lines: [7, 9] }],
    });
  });

  test('infers an unacknowledged write from the write that replaced it', () => {
    const unanswered = '0 invoke store {"sequencer":1} "a"\n0 info store {"sequencer":1} "a"';
    const before = [acquired(0, 1), acquired(1, 2), stored(1, 2, 1, null), unanswered];
    expect(bySequencer(...before, stored(1, 2, 2, 2)).valid).toBe(true);
    expect(bySequencer(...before, stored(1, 2, 3, 1)).reason).toContain('stale-write');
  });

  test('lets a former holder write until its successor has written', () => {
    expect(bySequencer(acquired(0, 1), acquired(1, 2), stored(0, 1, 1, null), stored(1, 2, 2, 1)).valid).toBe(true);
  });

  test('detects lost writes and sequencers that do not increase', () => {
    expect(bySequencer(stored(0, 1, 1, null), stored(1, 1, 1, null)).reason).toContain('version 1 to two');
    expect(bySequencer(stored(0, 1, 2, 1), stored(1, 1, 1, null)).reason).toContain('lost-write');
    expect(bySequencer(stored(0, 1, 2, 1), stored(1, 3, 3, 2)).reason).toContain('version 2 to two');
    expect(bySequencer(acquired(0, 1), acquired(1, 1)).reason).toContain('sequencer-twice');
    expect(bySequencer(acquired(0, 2), acquired(1, 1)).reason).toContain('lesser-sequencer');
    expect(bySequencer(acquired(0, 1), acquired(0, 1), stored(0, 1, 1, null), acquired(1, 2)).valid).toBe(true);
  });

  test('counts rejected writes', () => {
    const ops = [
      ...historyOf(`${acquired(0, 1)}\n${stored(0, 1, 1, null)}`.replace('0 ok store', '0 fail store')).ops(),
    ];
    const refusedWith = (error: string) =>
      exclusionBySequencer.check(History.from([...ops.slice(0, -1), { ...ops.at(-1)!, error }]));
    expect(refusedWith('precondition-failed')).toMatchObject({ valid: 'unknown', storeCount: 0, refusedCount: 1 });
    expect(refusedWith('temporarily-unavailable')).toMatchObject({ refusedCount: 0 });
  });
});

describe('exclusion by lease', () => {
  test('detects a client that uses a lock after another has acquired it', () => {
    expect(byLease(acquired(0, 1), used(0, 1), acquired(1, 2), used(1, 2)).valid).toBe(true);
    expect(byLease(acquired(0, 1), acquired(1, 2), used(0, 1))).toEqual({
      valid: false,
      reason: mentioning('former-holder (1)', 'Client 0', '0.5 s', 'sequencer 1', 'client 1', '0.3 s'),
      acquireCount: 2,
      useCount: 1,
      findings: [expect.objectContaining({ lines: [3, 4, 5] })],
    });
  });

  test('is unknown if no lock changes hands', () => {
    expect(byLease(acquired(0, 1), used(0, 1)).reason).toEqual(mentioning('changed hands'));
  });

  test('accepts a use that overlaps the next acquire', () => {
    const use = '{"client":0,"sequencer":1} "a"';
    const text = `${acquired(0, 1)}\n0 invoke use ${use}\n${acquired(1, 2)}\n0 ok use ${use}`;
    expect(byLease(text).valid).toBe(true);
  });

  test('is unknown for unsupported or malformed ops', () => {
    expect(byLease('0 invoke read\n0 ok read').reason).toEqual(mentioning('line 1', 'read', 'exclusion'));
    expect(byLease('0 invoke acquire\n0 ok acquire').reason).toContain('`sequencer`');
  });
});

interface Returned {
  readonly client: number;
  readonly sequencer: number;
  readonly version: number;
  readonly replaced: number | null;
}

describe('on generated histories', () => {
  const madeUp: fc.Arbitrary<RandomOp> = fc
    .tuple(fc.constantFrom('acquire', 'acquire', 'store', 'use', 'use'), fc.nat(1), fc.nat(1), fc.nat(4), fc.nat(4))
    .map(([f, key, client, sequencer, version]) => {
      const value = { client, sequencer };
      const replaced = version === 0 ? null : Math.max(0, sequencer - (version % 2));
      return { f, key, value, result: f === 'store' ? { ...value, version: version + 1, replaced } : value };
    });

  const returned = ({ output }: PlainOp): Returned => output as unknown as Returned;

  test('both checkers agree with a pairwise comparison', () => {
    const tally = { stale: 0, fresh: 0, former: 0 };
    fc.assert(
      fc.property(randomHistories(madeUp, 14), (history) => {
        const ok = plainOps(history).filter(({ ends }) => ends === 'ok');
        fc.pre(ok.length > 0);
        const some = (fs: readonly [string, string], isWrong: (one: PlainOp, other: PlainOp) => boolean): boolean =>
          ok.some((one) =>
            ok.some(
              (other) =>
                one !== other && one.f === fs[0] && other.f === fs[1] && one.key === other.key && isWrong(one, other),
            ),
          );
        const former = some(['acquire', 'use'], (one, other) => {
          return one.ended < other.began && returned(one).sequencer > returned(other).sequencer;
        });
        const misgiven = some(['acquire', 'acquire'], (one, other) => {
          const [a, b] = [returned(one), returned(other)];
          if (a.sequencer === b.sequencer) return a.client !== b.client;
          return one.ended < other.began && a.sequencer > b.sequencer;
        });
        const shown = (op: PlainOp): (readonly [number, number])[] => {
          const { version, sequencer, replaced } = returned(op);
          return replaced === null
            ? [[version, sequencer]]
            : [
                [version, sequencer],
                [version - 1, replaced],
              ];
        };
        const contradicts = (one: PlainOp, other: PlainOp): boolean =>
          shown(one).some(([v, s]) => shown(other).some(([w, t]) => (v === w ? s !== t : v < w && s > t)));
        const disordered =
          some(['store', 'store'], (one, other) => {
            const [a, b] = [returned(one).version, returned(other).version];
            return a === b || (one.ended < other.began && a > b) || contradicts(one, other);
          }) || ok.some((op) => op.f === 'store' && contradicts(op, op));
        const isWrong = misgiven || disordered;
        tally[isWrong ? 'stale' : 'fresh']++;
        if (former) tally.former++;
        const hasChangedHands = some(
          ['acquire', 'acquire'],
          (one, other) => returned(one).sequencer !== returned(other).sequencer,
        );
        const unlessUntested = (f: string) => (hasChangedHands && ok.some((op) => op.f === f)) || 'unknown';
        expect(exclusionBySequencer.check(history).valid).toBe(!isWrong && unlessUntested('store'));
        expect(exclusionByLease.check(history).valid).toBe(!former && unlessUntested('use'));
      }),
      { numRuns },
    );
    for (const count of Object.values(tally)) expect(count).toBeGreaterThan(numRuns / 40);
  });

  test('expiring locks are accepted unless the resource ignores sequencers', () => {
    let convicted = 0;
    fc.assert(
      fc.property(
        simulatedHistories((draw) => new PlayedLock(draw, true), 30),
        simulatedHistories((draw) => new PlayedLock(draw, false), 30),
        (careful, careless) => {
          expect(exclusionBySequencer.check(careful.history).valid).not.toBe(false);
          expect(exclusionByLease.check(careful.history).valid).not.toBe(false);
          if (exclusionBySequencer.check(careless.history).valid !== false) return;
          convicted++;
          expect(careless.object.tookStale).toBe(true);
        },
      ),
      { numRuns },
    );
    expect(convicted).toBeGreaterThan(numRuns / 40);
  });
});

/**
 * Simulates a lock that can expire at any time, and its resource. A client learns of the expiry from a failed `use`.
 */
class PlayedLock implements SimulatedObject {
  tookStale = false;
  #sequencer = 0;
  #isHeld = false;
  readonly #known = new Map<number, number>();
  #stored: { readonly sequencer: number; readonly version: number } | undefined;
  readonly #draw: Draw;
  readonly #checks: boolean;

  constructor(draw: Draw, checks: boolean) {
    this.#draw = draw;
    this.#checks = checks;
  }

  ask(process: number): ClientRequest {
    const sequencer = this.#known.get(process);
    if (sequencer === undefined) return { f: 'acquire', value: { client: process } };
    return { f: this.#draw(3) === 0 ? 'use' : 'store', value: { client: process, sequencer } };
  }

  apply({ f, value }: ClientRequest, process: number): Value | undefined {
    if (this.#draw(3) === 0) this.#isHeld = false;
    if (f === 'acquire') {
      if (this.#isHeld) return undefined;
      this.#isHeld = true;
      this.#known.set(process, ++this.#sequencer);
      return { client: process, sequencer: this.#sequencer };
    }
    const { sequencer } = value as { readonly sequencer: number };
    if (f === 'use') {
      if (this.#isHeld && sequencer === this.#sequencer) return value;
      this.#known.delete(process);
      return undefined;
    }
    const replaced = this.#stored?.sequencer ?? null;
    if (replaced !== null && sequencer < replaced) {
      if (this.#checks) return undefined;
      this.tookStale = true;
    }
    const version = (this.#stored?.version ?? 0) + 1;
    this.#stored = { sequencer, version };
    return { client: process, sequencer, version, replaced };
  }
}
