import { expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { commandKinds } from '../../harness/generators/generator.ts';
import { onRunningNodes } from '../../harness/systems/command-selection.ts';
import { FinalChecks } from './final-checks.ts';

function commandOf(name, more = {}) {
  const [template, file] = name.split('/');
  return { name, template, kind: commandKinds.find((kind) => file.startsWith(kind)), node: 'tester', ...more };
}

const commandsOf = (...names) => names.map((name) => commandOf(name));
const verdictOf = (checks, outcomes = {}) =>
  checks.check(
    checks.due,
    async ({ f }) => ({ type: 'ok', value: null, ...outcomes[f] }),
    () => 0,
  );

test('beside a client, each check either runs or is named, and successive seeds run all', () => {
  const all = commandsOf('a/finally_1', 'a/finally_2', 'a/eventually_1', 'b/finally_1', 'b/parallel_driver_1');
  const seen = new Set();
  for (let seed = 0; seed < 6; seed++) {
    const { due, remarks } = new FinalChecks(all, seed, true);
    expect(all.filter(({ name }) => !remarks.join().includes(name))).toEqual(due);
    expect(new Set(due.map(({ template, kind }) => template + kind)).size).toBe(1);
    for (const { name } of due) seen.add(name);
  }
  expect(seen.size).toBe(4);
});

test('without a client, a check that no seed selects is told apart from those of other seeds', () => {
  const all = commandsOf('a/anytime_1', 'a/finally_1', 'a/eventually_1', 'b/anytime_1', 'c/finally_1');
  expect(new FinalChecks(all, 0, false)).toMatchObject({
    due: [],
    remarks: [mentioning('other seeds', 'a/eventually_1', 'b/anytime_1'), mentioning('never', 'c/finally_1')],
  });
});

test.each([
  [{}, true],
  [{ type: 'fail', value: { exitCode: 1 } }, false],
  [{ type: 'fail' }, 'unknown'],
  [{ type: 'info' }, 'unknown'],
])('a check that ends with %j makes the verdict %s', async (outcome, valid) => {
  const checks = new FinalChecks(commandsOf('t/finally_1', 't/finally_2'), 0, true);
  expect(await verdictOf(checks, { 't/finally_1': outcome })).toMatchObject({ valid });
});

test.each([true, false])('a check of which no copy can run makes the verdict unknown (client: %s)', async (client) => {
  const all = [...commandsOf('t/anytime_1', 't/finally_1'), commandOf('t/finally_1', { obstacle: 'x' })];
  expect((await verdictOf(new FinalChecks(all, 0, client)))?.valid).toBe(client || undefined);
  const checks = new FinalChecks([...all, commandOf('t/finally_2', { obstacle: 'x' })], 0, client);
  expect(await verdictOf(checks)).toMatchObject({ valid: 'unknown', reason: mentioning('t/finally_2') });
});

test('a copy in a node that does not run is dropped only if another copy runs', () => {
  const [up, copy, only] = [{}, { node: 'job' }, { node: 'job', name: 'other' }].map((more) =>
    commandOf('t/finally_1', more),
  );
  expect(onRunningNodes([up, copy, only], (node) => node !== 'job')).toEqual([up, only]);
});
