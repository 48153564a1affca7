import fc from 'fast-check';
import { expect, test } from 'vitest';
import { numRuns } from '../../dev/testing/cases.ts';
import { parseHistory } from '../../history/read.ts';
import type { Validity } from '../checker.ts';
import { checkLinearizable } from '../linearizable/linearizable.ts';
import { correctHistories, hasLinearization, type Server } from './testing/porcupine-operations.ts';
import { versionedKv } from './versioned-kv.ts';

interface Input {
  readonly Op: number;
  readonly Key: string;
  readonly Value: string;
  readonly Version: number;
}

interface Output {
  readonly Value: string;
  readonly Version: number;
  readonly Err: string;
}

const status = (Err: string): Output => ({ Value: '', Version: 0, Err });

/** The server as the lab specifies it. */
const server: Server<Map<string, Output>, Input, Output> = {
  initial: () => new Map(),
  execute(state, { Op, Key, Value, Version }) {
    const entry = state.get(Key);
    if (Op === 0) return entry ?? status('ErrNoKey');
    if (entry === undefined && Version !== 0) return status('ErrNoKey');
    if (entry !== undefined && Version !== entry.Version) return status('ErrVersion');
    state.set(Key, { Value, Version: Version + 1, Err: 'OK' });
    return status('OK');
  },
  timeout: status('ErrTimeout'),
  matches: (recorded, actual) =>
    recorded.Err === 'ErrMaybe' ||
    (recorded.Err === 'ErrVersion' && actual.Err === 'ErrNoKey') ||
    JSON.stringify(recorded) === JSON.stringify(actual),
};

const values = fc.constantFrom('a', 'b');
const inputs = fc.record({
  Op: fc.constantFrom(0, 1, 1),
  Key: fc.constantFrom('x', 'x', 'y'),
  Value: values,
  Version: fc.constantFrom(0, 0, 1, 1, 2),
});

const verdictOf = (operations: readonly object[]): Validity =>
  checkLinearizable(parseHistory(JSON.stringify(operations)), { model: versionedKv() }).valid;

test('agrees with a reference server on histories in which one response was replaced', () => {
  const found = fc.record({ Value: values, Version: fc.constantFrom(1, 2), Err: fc.constant('OK') });
  const ofGet = fc.oneof(found, fc.constant(status('ErrNoKey')));
  const ofPut = fc.constantFrom('OK', 'ErrVersion', 'ErrNoKey', 'ErrMaybe').map(status);
  const counts = { true: 0, false: 0 };
  fc.assert(
    fc.property(correctHistories(server, inputs, 8), fc.nat(), ofGet, ofPut, (correct, which, got, put) => {
      expect(verdictOf(correct)).toBe(true);
      const changed = correct.map((one, i) =>
        i === which % correct.length ? { ...one, Output: one.Input.Op === 0 ? got : put } : one,
      );
      const isValid = hasLinearization(server, changed);
      counts[`${isValid}`]++;
      expect(verdictOf(changed)).toBe(isValid);
    }),
  );
  expect(Math.min(counts.true, counts.false)).toBeGreaterThan(numRuns / 10);
});

test('a put that returns ErrMaybe has been executed by then', () => {
  const history = (found: Output): readonly object[] => [
    { Input: { Op: 1, Key: 'x', Value: 'a', Version: 0 }, Call: 1, Output: status('ErrMaybe'), Return: 2 },
    { Input: { Op: 0, Key: 'x' }, Call: 3, Output: found, Return: 4 },
  ];
  expect(verdictOf(history({ Value: 'a', Version: 1, Err: 'OK' }))).toBe(true);
  expect(verdictOf(history(status('ErrNoKey')))).toBe(false);
});
