import { expect, test } from 'vitest';
import { violationKindOf } from './violation-kinds.ts';

test.each([
  ['exactly-once-result', 'changed', 'Job result changed'],
  ['jobs', 'changed', 'Job result changed'],
  ['consensus', 'changed', 'Decision changed'],
  ['file', 'doubled', 'Duplicate record'],
  ['siblings', 'doubled', 'Write applied twice'],
  ['etcd-store', 'skipped', 'Watch skipped an event'],
  ['custom', 'wrong-total', 'Account balances do not add up'],
  // Several checkers have this kind, with different meanings.
  ['custom', 'changed', 'Changed'],
  ['custom', 'constructor', 'Constructor'],
])('%s reports %s as "%s"', (checker, kind, name) => {
  expect(violationKindOf(checker, kind).name).toBe(name);
});
