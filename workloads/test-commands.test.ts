/** Runs the scheduler in virtual time against commands with random durations, and checks its rules on the history. */
import { expect, test } from 'vitest';
import { nemesis, observed, phase } from '../harness/generators/combinators.ts';
import { commandKinds } from '../harness/generators/generator.ts';
import { Interpreter } from '../harness/run/interpreter.ts';
import { defaultSpec } from '../harness/spec/spec.ts';
import { History } from '../history/history.ts';
import { testCommandsWorkload } from './test-commands.ts';

const commandOf = (name) => {
  const [template, file] = name.split('/');
  return { name, template, kind: commandKinds.find((kind) => file.startsWith(kind)), node: 'tester' };
};

/** `endOf` returns a command's duration in milliseconds and the fields of its completion. */
function simulate(names, seed, endOf = (_, index) => [20 + ((index * 7919) % 300), {}]) {
  const spec = { ...defaultSpec('stack', 'test-commands', seed, 2), timeLimitMs: 10_000 };
  const nodeIds = ['app', 'tester'];
  const parts = testCommandsWorkload.create({ spec, nodeIds });
  const interpreter = new Interpreter({
    ...spec,
    nodeIds,
    generator: observed(parts.watch, parts.wholeRun([], nemesis(phase('heal')))),
    isRead: () => false,
    view: { nodeIds, stateOf: () => 'running', primaries: () => [], testCommands: names.map(commandOf) },
  });
  const lines = [];
  let [now, pending] = [0, []];
  for (let done = false; !done; ) {
    const due = pending.filter(({ at }) => at <= now);
    pending = pending.filter(({ at }) => at > now);
    const decision = interpreter.next(now, due);
    lines.push(...decision.record);
    for (const { f, index, process } of decision.invoke) {
      const [ms, fields] = endOf(f, index);
      pending.push({ at: now + ms * 1e6, process, invocation: index, type: 'ok', value: null, ...fields });
    }
    done = decision.done;
    now = Math.min(decision.wakeAt, ...pending.map(({ at }) => at));
  }
  const history = History.from(lines);
  const runs = [...history.clientInvocations()].map((from) => ({
    ...commandOf(lines[from].f),
    node: lines[from].node,
    from,
    to: history.completionOf(from),
  }));
  const heal = lines.findIndex(({ value }) => value === 'heal');
  return { runs, heal, lines, verdict: parts.checkers[0].check(history) };
}

const everyKind = ['a', 'b'].flatMap((template) =>
  commandKinds.flatMap((kind) => [1, 2].map((n) => `${template}/${kind}_${n}`)),
);

test('every run obeys the rules, and successive seeds run every command', () => {
  const seen = new Set();
  for (let seed = 0; seed < 48; seed++) {
    const { runs, heal, verdict } = simulate(everyKind, seed);
    const ofKind = (pattern) => runs.filter(({ kind }) => pattern.test(kind));
    expect(verdict.valid).toBe(true);
    expect(new Set(runs.map(({ template, node }) => `${template} ${node}`)).size).toBe(1);
    expect(ofKind(/first/)).toEqual([runs[0]]);
    expect(ofKind(/eventually|finally/)).toEqual(runs.slice(-2));
    expect(runs.slice(-2).map(({ name }) => name.slice(2))).toEqual([1, 2].map((n) => `${runs.at(-1).kind}_${n}`));
    expect(runs.at(-2).from).toBeGreaterThan(heal);
    if (ofKind(/singleton/).length > 0) expect(ofKind(/driver/)).toHaveLength(1);
    for (const run of runs) {
      seen.add(run.name);
      const beside = runs.filter((other) => other !== run && other.from < run.to && run.from < other.to);
      const allowed = {
        parallel_driver: /parallel|anytime/,
        anytime: /driver|anytime/,
        serial_driver: /anytime/,
        singleton_driver: /anytime/,
      };
      expect(beside.filter(({ kind }) => !allowed[run.kind]?.test(kind))).toEqual([]);
    }
  }
  expect(seen).toEqual(new Set(everyKind));
});

const killedOnce = (_, index) => [50, index > 20 && index < 30 ? { type: 'info', error: 'killed' } : {}];

test('after a killed command, the verdict is unknown, and the eventually_ commands run instead of the finally_ commands', () => {
  const names = ['t/parallel_driver_x', 't/finally_x'];
  expect(simulate(names, 0).runs.at(-1).kind).toBe('finally');
  const { runs, verdict } = simulate(names, 0, killedOnce);
  expect([runs.at(-1).kind, verdict.valid]).toEqual(['parallel_driver', 'unknown']);
  const replaced = simulate([...names, 't/eventually_x'], 0, killedOnce);
  expect([replaced.runs.at(-1).kind, replaced.verdict.valid]).toEqual(['eventually', 'unknown']);
});

test.each([0, 1, 2])('with seed %i, a failing final check neither hides nor is hidden by another', (seed) => {
  const names = ['t/anytime_x', 't/finally_a', 't/finally_b', 't/finally_c'];
  const endOf = (f) => [500, f === 't/finally_b' ? { type: 'fail', value: { exitCode: 1 } } : {}];
  const { runs, verdict } = simulate(names, seed, endOf);
  expect(runs.slice(-3).map(({ name }) => name)).toEqual(names.slice(1));
  expect(verdict).toMatchObject({ valid: false, failed: 1 });
});

test('the verdict is unknown if the eventually_ commands cannot run because no driver started', () => {
  const endOf = (f) => (/driver/.test(f) ? [0.1, { type: 'fail', error: 'not-started' }] : [500, {}]);
  const { verdict } = simulate(['t/parallel_driver_x', 't/anytime_x', 't/eventually_x'], 0, endOf);
  expect(verdict).toMatchObject({ valid: 'unknown', reason: expect.stringContaining('t/eventually_x') });
});

test('an eventually_ command starts at the time limit, although a driver is still running', () => {
  const { runs, lines } = simulate(['t/singleton_driver_x', 't/eventually_x'], 0, (f) => [
    /driver/.test(f) ? 1e7 : 5,
    {},
  ]);
  expect(lines[runs.at(-1).from].time / 1e9).toBeCloseTo(10, 1);
});

test('a failed first_ command is a violation and ends the run', () => {
  const failing = () => [5, { type: 'fail', value: { exitCode: 3, output: ['no table'] } }];
  const { runs, verdict } = simulate(['t/first_x', 't/parallel_driver_x', 't/finally_x'], 0, failing);
  expect(runs).toHaveLength(1);
  expect(verdict).toMatchObject({ valid: false, failed: 1, reason: expect.stringMatching(/first_x.*3.*no table/) });
});

test.each([
  [['t/singleton_driver_x'], /driver/],
  [['t/singleton_driver_x', 't/finally_x'], /finally/],
])('the verdict for %j is unknown if %s never ends', (names, hanging) => {
  expect(simulate(names, 0, (f) => [hanging.test(f) ? 1e7 : 5, {}]).verdict.valid).toBe('unknown');
});
