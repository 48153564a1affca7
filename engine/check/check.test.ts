import { describe, expect, test, vi } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import { parseHistory } from '../../history/read.ts';
import { check } from './check.ts';

const lines = (...ops: readonly object[]) => parseHistory(ops.map((op) => JSON.stringify(op)).join('\n'));
const both = (op: object, value: unknown = null) => [
  { type: 'invoke', ...op },
  { type: 'ok', ...op, value },
];

const overdrawn = lines(...both({ process: 0, f: 'read' }, { a: -20, b: 40 }));

describe('check with workload options', () => {
  test.each([
    [{}, true],
    [{ negativeBalances: false }, false],
    [{ total: 20 }, true],
    [{ total: 21 }, false],
    [{ accounts: ['a'] }, false],
  ])('%j', (options, valid) => {
    expect(check(overdrawn, { workload: 'bank', ...options }).valid).toBe(valid);
  });

  test("uses the library's option names in errors", () => {
    expect(() => check(overdrawn, { workload: 'bank', leaseNs: 3 })).toThrow(
      errorWith('conflict', 'leaseNs', 'lock-ownership', 'bank'),
    );
    expect(() => check(overdrawn, { workload: 'bank', totl: 1 } as { workload: string })).toThrow(
      errorWith('unknown-name', '"totl"', 'total?'),
    );
  });

  test('warns about an unknown option, but rejects one of another workload', () => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    const history = lines(...both({ process: 0, f: 'write', value: 1 }));
    expect(check(history, { workload: 'register', anything: 1 } as { workload: string }).valid).toBe(true);
    expect(warn).toHaveBeenCalledWith(expect.stringContaining('unknown option "anything"'), 'FtestWarning');
    warn.mockRestore();
    expect(() => check(history, { workload: 'register', total: 1 })).toThrow(
      errorWith('conflict', 'total', 'bank', 'register'),
    );
  });
});

test('check is unknown if the history is ambiguous', () => {
  const locks = lines(
    ...both({ process: 0, f: 'lock', value: 'a' }, 'a'),
    ...both({ process: 1, f: 'lock', value: 'b' }, 'b'),
  );
  expect(check(locks)).toMatchObject({ valid: 'unknown', reason: expect.stringContaining("workload: 'mutex'") });
  expect(check(locks, { workload: 'mutex' }).valid).toBe(false);
});
