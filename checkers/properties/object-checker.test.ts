import { describe, expect, test } from 'vitest';
import { History } from '../../history/history.ts';
import type { Op, OpType } from '../../history/op.ts';
import type { Value } from '../../history/value.ts';
import { checkObjects, type KeyedVerdict, type ObjectCalls } from './object-checker.ts';
import { UncheckableOp, Untested } from './uncheckable-ops.ts';

/** Builds one op per key, with the given completion type. */
function historyOf(ends: Readonly<Record<string, OpType>>): History {
  const line = (type: OpType, key: string, process: number): Op => {
    return { index: 0, time: 0, process, type, f: 'do', key, value: null };
  };
  return History.from(
    Object.entries(ends).flatMap(([key, type], process) => [line('invoke', key, process), line(type, key, process)]),
  );
}

/** A fake checker whose verdict is determined by the key. */
function verdictOf({ key }: ObjectCalls) {
  const word = key as string;
  if (word.startsWith('unknown op')) throw new UncheckableOp(`${word} cannot be checked`);
  if (word.startsWith('untested')) throw new Untested(`${word} was not read`);
  if (word.startsWith('wrong')) return { valid: false, reason: `${word} is wrong`, findings: [] } as const;
  if (word.startsWith('crash')) throw new Error('a mistake');
  return { valid: true, findings: [] } as const;
}

const verdictOn = (...keys: readonly string[]) =>
  checkObjects(historyOf(Object.fromEntries(keys.map((key) => [key, 'ok']))), verdictOf) as KeyedVerdict<never>;

const keysOf = ({ results }: KeyedVerdict<never>): readonly Value[] => results.map(({ key }) => key);

describe('separately checked objects', () => {
  test('get the worst of their verdicts', () => {
    expect(verdictOn('right 1', 'right 2')).toEqual({ valid: true, keys: 2, untestedKeys: 0, results: [] });
    const verdict = verdictOn('right', 'unknown op', 'wrong 1', 'wrong 2');
    expect(verdict).toMatchObject({ valid: false, keys: 4, reason: 'key "wrong 1" (and 1 more): wrong 1 is wrong' });
    expect(keysOf(verdict)).toEqual(['wrong 1', 'wrong 2', 'unknown op']);
    expect(verdictOn('right', 'unknown op')).toMatchObject({
      valid: 'unknown',
      reason: 'key "unknown op": unknown op cannot be checked',
    });
  });

  test('are ignored if untested, unless all are', () => {
    const verdict = verdictOn('right', 'untested 1', 'untested 2');
    expect(verdict).toEqual({ valid: true, keys: 3, untestedKeys: 2, results: [] });
    expect(verdictOn('untested 1', 'untested 2')).toMatchObject({
      valid: 'unknown',
      untestedKeys: 2,
      reason: 'key "untested 1" (and 1 more): untested 1 was not read',
    });
  });

  test('are untested if none of their ops succeeded', () => {
    expect(checkObjects(historyOf({ right: 'ok', 'wrong 1': 'fail', 'wrong 2': 'info' }), verdictOf)).toEqual({
      valid: true,
      keys: 3,
      untestedKeys: 2,
      results: [],
    });
    expect(checkObjects(historyOf({ right: 'fail', 'wrong 1': 'info' }), verdictOf)).toEqual({
      valid: 'unknown',
      reason: 'no op succeeded (2 invoked), so nothing was tested',
      untested: true,
    });
  });

  test('are not wrapped if there is only one', () => {
    expect(verdictOn('wrong')).toEqual({ valid: false, reason: 'wrong is wrong', findings: [] });
  });

  test('are limited to ten results', () => {
    expect(verdictOn(...Array.from({ length: 12 }, (_, i) => `wrong ${i}`)).results).toHaveLength(10);
  });

  test('propagate unexpected exceptions from the checker', () => {
    expect(() => verdictOn('crash')).toThrow('a mistake');
  });
});
