/** Checks that the number of workers does not affect the verdict on a history that is large enough to use them. */
import { expect, test } from 'vitest';
import { ftest } from '../../cli/testing/ftest.ts';
import { encodeOp } from '../../history/jsonl.ts';
import { generateHistory } from './histories.ts';

/** Builds a history with separate clients for each key. The first key must be large enough to start the workers. */
function historyOfKeys(sizes: readonly number[]): string {
  const lines = sizes.flatMap((invocations, key) => {
    const shape = { family: 'few-values', concurrency: 50, crashedPerMille: 10, stale: false, seed: key } as const;
    return [...generateHistory({ ...shape, invocations }).ops()].map((op) => {
      return { ...op, key, process: (op.process as number) + key * 1_000_000 };
    });
  });
  // A read of a value that was never written makes the last key invalid.
  const process = 99_000_000;
  const garbage = { time: 0, process, f: 'read', key: sizes.length - 1 } as const;
  const last = [
    { ...garbage, type: 'invoke', value: null },
    { ...garbage, type: 'ok', value: 77 },
  ] as const;
  return [...lines, ...last].map((op, index) => encodeOp({ ...op, index })).join('\n');
}

test('one worker and two workers give the same verdict', async () => {
  const input = historyOfKeys([30_000, 500, 400, 300]);
  const [one, two] = await Promise.all(
    ['1', '2'].map(async (workers) => {
      const args = ['check', '-', '--workload', 'cas-register', '--json', '--workers', workers];
      const { stdout, code } = await ftest(args, { input });
      const { parseMs, checkMs, ...verdict } = JSON.parse(stdout) as Record<string, unknown>;
      return { code, verdict };
    }),
  );
  expect(one).toMatchObject({ code: 1, verdict: { valid: false, evidence: { keys: 4, failures: [{ key: 3 }] } } });
  expect(two).toEqual(one);
}, 120_000);
