import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { numRuns } from '../../dev/testing/cases.ts';
import { selectCalls } from '../models/calls.ts';
import { casRegister } from '../models/register.ts';
import { allRules } from '../models/search-rules.ts';
import { isLinearizable } from '../testing/permutations.ts';
import { isPossible } from '../testing/permutations-with-optional.ts';
import { anySmallHistory, crashedFirst } from '../testing/small-histories.ts';
import { conflictOf, conflictWithin, minimalSubset, type Queries } from './contradiction.ts';
import { BoundedSearch } from './evidence-budget.ts';
import { CallsPrefix } from './excerpt.ts';
import { Search } from './search.ts';

const search = new Search();
const model = casRegister();
const queries = (): Queries => ({ search: new BoundedSearch(search, 1e7), model });

const without = (calls: readonly number[], call: number): number[] => calls.filter((other) => other !== call);

describe('shrinking a non-linearizable history', () => {
  test('the conflict is minimal, and impossible whatever the other calls did', () => {
    let conflicts = 0;
    fc.assert(
      fc.property(anySmallHistory, (calls) => {
        if (isLinearizable(calls)) return;
        const conflict = conflictOf(queries(), new CallsPrefix(model, calls))?.calls;
        expect(conflict).toBeDefined();
        conflicts++;
        expect(isPossible(calls, conflict!)).toBe(false);
        for (const call of conflict!) expect(isPossible(calls, without(conflict!, call))).toBe(true);
      }),
      { numRuns },
    );
    expect(conflicts).toBeGreaterThan(numRuns / 10);
  }, 3_600_000);

  test('the conflict in an excerpt is minimal, and impossible whatever preceded it', () => {
    let excerpts = 0;
    fc.assert(
      fc.property(fc.oneof(anySmallHistory, crashedFirst), fc.integer({ min: 1, max: 4 }), (calls, shortest) => {
        const found = conflictOf(queries(), new CallsPrefix(model, calls), shortest);
        expect(found !== undefined).toBe(!isLinearizable(calls));
        if (found === undefined) return;
        if (found.first > 0) excerpts++;
        expect(isPossible(calls, found.calls, found.first)).toBe(false);
        for (const call of found.calls) {
          expect(isPossible(calls, without(found.calls, call), found.first)).toBe(true);
        }
      }),
      { numRuns },
    );
    expect(excerpts).toBeGreaterThan(numRuns / 20);
  }, 3_600_000);

  test('the conflict includes the first call that cannot return', () => {
    fc.assert(
      fc.property(anySmallHistory, (calls) => {
        const { call } = search.run(model.compile(calls), { budget: 1e6, rules: allRules });
        if (call < 0) return;
        expect(conflictOf(queries(), new CallsPrefix(model, calls, call))?.calls).toContain(call);
      }),
      { numRuns },
    );
  }, 3_600_000);

  test('an impossible excerpt implies a non-linearizable history', () => {
    let impossible = 0;
    fc.assert(
      fc.property(fc.oneof(anySmallHistory, crashedFirst), fc.integer({ min: 1, max: 6 }), (calls, size) => {
        const prefix = new CallsPrefix(model, calls);
        const begun = prefix.problemOf(prefix.excerpt(size)!)!;
        const { problem, states } = begun;
        const { outcome } = search.run(problem, { budget: 1e6, rules: allRules, states, crashedRepeat: true });
        if (outcome !== 'impossible') return;
        impossible++;
        expect(isLinearizable(calls)).toBe(false);
      }),
      { numRuns },
    );
    expect(impossible).toBeGreaterThan(numRuns / 20);
  }, 3_600_000);

  test('the result of conflictWithin is not linearizable on its own', () => {
    fc.assert(
      fc.property(anySmallHistory, (calls) => {
        if (isLinearizable(calls)) return;
        const conflict = conflictWithin(queries(), calls);
        expect(conflict).toBeDefined();
        expect(isLinearizable(selectCalls(calls, conflict!))).toBe(false);
      }),
      { numRuns },
    );
  }, 3_600_000);

  test('the minimal subset is not linearizable, but removing any call makes it so', () => {
    fc.assert(
      fc.property(anySmallHistory, (calls) => {
        if (isLinearizable(calls)) return;
        const minimal = minimalSubset(queries(), calls);
        expect(isLinearizable(selectCalls(calls, minimal))).toBe(false);
        for (const call of minimal) expect(isLinearizable(selectCalls(calls, without(minimal, call)))).toBe(true);
      }),
      { numRuns },
    );
  }, 3_600_000);
});
