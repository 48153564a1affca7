import { describe, expect, test } from 'vitest';
import { checkListAppend } from '../../checkers/transactional/list-append.ts';
import { checkRwRegister } from '../../checkers/transactional/rw-register.ts';
import { generateTransactions } from './transaction-histories.ts';

const shape = { transactions: 3000, crashedPerMille: 10, anomaly: 'none', seed: 1 };

describe.each([
  ['list-append', checkListAppend],
  ['rw-register', checkRwRegister],
])('generated %s histories', (workload, check) => {
  test.each([
    ['strict-serializable', 'strict-serializable', 20],
    ['strict-serializable', 'strict-serializable', 100],
    ['strict-serializable', 'strong-session-causal', 20],
    ['snapshot-isolation', 'snapshot-isolation', 20],
    ['snapshot-isolation', 'strong-snapshot-isolation', 100],
    ['snapshot-isolation', 'strong-session-causal', 20],
  ])('a %s database provably satisfies %s with %i clients', (isolation, model, concurrency) => {
    const history = generateTransactions({ ...shape, workload, isolation, concurrency });
    expect(check(history, { consistencyModels: [model] })).toMatchObject({ valid: true, proof: 'order' });
  });

  test('a snapshot-isolation database is not serializable', () => {
    const history = generateTransactions({ ...shape, workload, isolation: 'snapshot-isolation', concurrency: 20 });
    expect(check(history, { consistencyModels: ['serializable'] }).valid).toBe(false);
  });
});
