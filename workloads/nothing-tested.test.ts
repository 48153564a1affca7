/** Tests that a system cannot pass by doing almost nothing. */
import { expect, test } from 'vitest';
import { exactlyOnceResult } from '../checkers/properties/exactly-once-result.ts';
import { exclusionByLease, exclusionBySequencer } from '../checkers/properties/lock-exclusion.ts';
import { stats } from '../checkers/properties/stats.ts';
import { History } from '../history/history.ts';
import { targets } from '../targets/reference/index.ts';
import { runOnRaft } from './testing/on-raft.ts';

const failing = (f) => (op, isHealed) => (op.f === f && !isHealed ? { type: 'fail' } : {});
const givingUp =
  (areProbes) =>
  ({ key, value }) =>
    `${key}`.startsWith('recovery') === areProbes && value?.state === 'done' ? { value: { state: 'failed' } } : {};

test.each([
  ['no write succeeded before the heal', 'write', 'dynamo', 'siblings', stats(), failing('write')],
  ['no store by a holder succeeded', 'store', 'lock-service', 'fencing', exclusionBySequencer, failing('store')],
  ['no use by a holder succeeded', 'use', 'lock-service', 'fencing', exclusionByLease, failing('use')],
  ['all probe jobs failed', 'failed', 'map-reduce', 'jobs', exactlyOnceResult, givingUp(true)],
  ['no job of the load finished', 'load', 'map-reduce', 'jobs', exactlyOnceResult, givingUp(false)],
])('the verdict is unknown if %s', async (_, term, target, workload, checker, change) => {
  const { history } = await runOnRaft({ system: targets.get(target), workload, nemesis: [] });
  expect(checker.check(history).valid).toBe(true);
  const ops = Array.from({ length: history.length }, (_, line) => history.op(line));
  const heal = ops.findIndex(({ value }) => value === 'heal');
  const changed = ops.map((op, line) => (op.type === 'ok' ? { ...op, ...change(op, line > heal) } : op));
  expect(checker.check(History.from(changed))).toMatchObject({
    valid: 'unknown',
    reason: expect.stringContaining(term),
  });
});
