import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { checkListAppend } from '../checkers/transactional/list-append.ts';
import { checkRwRegister } from '../checkers/transactional/rw-register.ts';
import { databaseHistories } from './database-histories.ts';

describe.each([
  ['list-append', checkListAppend],
  ['rw-register', checkRwRegister],
] as const)('long %s histories', (workload, check) => {
  test.each([
    ['strict-serializable', 20, ['strict-serializable', 'strong-session-causal']],
    ['strict-serializable', 100, ['strict-serializable']],
    ['strong-snapshot-isolation', 20, ['snapshot-isolation', 'strong-session-causal']],
    ['strong-snapshot-isolation', 100, ['strong-snapshot-isolation']],
  ] as const)('a %s database with %i clients provably satisfies %j', (level, clients, models) => {
    const histories = databaseHistories({
      workload,
      level,
      clients,
      transactionsMax: 2000,
      crashPercent: 1,
      keyCount: 10,
    });
    const [history] = fc.sample(
      histories.filter(({ length }) => length > 2000),
      { seed: 1, numRuns: 1 },
    );
    for (const model of models)
      expect(check(history!, { consistencyModels: [model] })).toMatchObject({ valid: true, proof: 'order' });
    expect(check(history!, { consistencyModels: ['serializable'] }).valid).toBe(level === 'strict-serializable');
  });
});
