import { describe, expect, test } from 'vitest';
import { entriesOf, withScheduleOf } from '../../../explore/space/site-schedules.ts';
import { defaultSpec } from '../../../harness/spec/spec.ts';
import { History } from '../../../history/history.ts';
import { describeClusterCause } from '../../../reports/explain/cluster-cause-text.ts';
import { withClusterCause } from './cluster-cause.ts';

const registry = { targets: new Map() };
const base = defaultSpec('etcd', 'set', 1, 3);
const passed = { valid: true, checkers: { set: { valid: true } } };
const failed = { valid: false, checkers: { set: { valid: false } } };
const unknown = { valid: 'unknown' };
const withVerdicts = (valid, checkers) => ({ valid, checkers: { ...passed.checkers, ...checkers } });
const skippedChecks = [{ check: 'digests', reason: 'no digests' }];

const fileSteps = ['write /new', 'unlink /old', 'rename /new to /old'].map((text, index) => ({
  kind: 'file',
  from: 'n1',
  sentNs: 1e9 + index * 1e6,
  text,
  isLost: index === 0,
}));

/** The node makes its file operations until the last fault of the schedule. */
function runOf(spec) {
  const { at = 0, trigger, fault = { f: 'heal' } } = entriesOf(spec).at(-1) ?? {};
  const time = fileSteps.find(({ text }) => trigger === `io:${text}`)?.sentNs ?? at;
  const ops = [0, 1].map((index) => ({ index, time, process: 'nemesis', type: 'info', f: fault.f, value: fault }));
  return { spec, fault, history: History.from(ops), steps: fileSteps.filter(({ sentNs }) => sentNs <= time) };
}

/** `experiment` gives the results of each run that avoids the bug. `original` adds to those of the failing run. */
async function explain({ crash, hasBug }, { experiment = () => passed, original, ...controls } = {}) {
  const perform = async (spec, _, journal) => {
    const run = runOf(spec);
    journal.programSteps(run.steps);
    return { ...run, results: hasBug(run) ? failed : experiment() };
  };
  const outcome = { ...runOf(withScheduleOf(base, [crash])), results: { ...failed, ...original } };
  const { results } = await withClusterCause(outcome, outcome.steps, registry, { ...controls, perform });
  return describeClusterCause(results);
}

const badRename = {
  name: 'a crash window',
  crash: 'at 1 s kill n1 on io:unlink /old',
  hasBug: ({ steps }) => steps.length === 2,
  explanation: [
    'Cause: n1 is killed at 1.001 s, directly after:',
    '  unlink /old',
    'Its next file operation would have been:',
    '  rename /new to /old',
    'Confirmed: the run passes if the crash comes 1 file operation earlier, after:',
    '  write /new',
    'Confirmed: the run passes if the crash comes 1 file operation later, after:',
    '  rename /new to /old',
    'Every kind of log line also occurs in 3 similar runs that pass.',
  ],
};

const missingSync = {
  name: 'a missing sync',
  crash: 'at 1 s lose-unfsynced n1 on io:unlink /old',
  hasBug: ({ fault }) => fault.f === 'lose-unfsynced',
  explanation: [
    'Cause: the power failure of n1 at 1.001 s hits 1 file operation that no sync had made durable:',
    '  1.000 s n1: write /new',
    'Confirmed: the run passes if power failures from then on are only kills, which keep unsynced data.',
  ],
};

const expectNoClaim = (lines) => expect(lines.join('\n')).not.toMatch(/Cause:|Confirmed|pass/);

describe.each([badRename, missingSync])('$name', (bug) => {
  test.each([
    ['passes', passed, {}],
    ['is too short for another checker', withVerdicts('unknown', { stats: unknown }), {}],
    ['skips the same check as the failing run', { ...passed, skippedChecks }, { skippedChecks }],
  ])('is confirmed if the experiment %s', async (_, results, original) => {
    expect(await explain(bug, { experiment: () => results, original })).toEqual(bug.explanation);
  });

  test.each([
    ['fails too', failed],
    ['fails another checker', withVerdicts(false, { nodes: { valid: false } })],
    ['is unknown to the violated checker', withVerdicts('unknown', { set: unknown })],
    ['lacks the violated checker', { valid: true, checkers: {} }],
    ['ends early', withVerdicts('unknown', { run: unknown })],
    ['skips a check', { ...passed, skippedChecks }],
  ])('is not confirmed if the experiment %s', async (_, results) => {
    expectNoClaim(await explain(bug, { experiment: () => results }));
  });

  test('is not confirmed if the experiment throws', async () => {
    const experiment = () => {
      throw new Error('n1 did not start');
    };
    expectNoClaim(await explain(bug, { experiment }));
  });

  test('is not confirmed by an interrupted experiment, which is also the last', async () => {
    const interrupt = new AbortController();
    const notices = [];
    let runs = 0;
    const experiment = () => {
      runs++;
      interrupt.abort();
      return passed;
    };
    expectNoClaim(await explain(bug, { experiment, signal: interrupt.signal, notify: (text) => notices.push(text) }));
    expect(runs).toBe(1);
    expect(notices.at(-1)).toContain('experiments were interrupted');
  });

  test.each([
    ['is not deterministic', { checkers: { ...failed.checkers, determinism: unknown } }],
    ['has no violation', passed],
  ])('is not looked for if the original run %s', async (_, original) => {
    expect(await explain(bug, { original })).toEqual([]);
  });
});

test('a moved crash is said to fail only if it has the same violation', async () => {
  const sentence = 'The run also fails if the crash comes 1 file operation later.';
  const crashed = withVerdicts(false, { nodes: { valid: false } });
  expect(await explain(badRename, { experiment: () => failed })).toContain(sentence);
  expect(await explain(badRename, { experiment: () => crashed })).not.toContain(sentence);
});

test('a bug that needs both a window and a power failure gets both causes', async () => {
  const lines = await explain({ ...missingSync, hasBug: (run) => missingSync.hasBug(run) && run.steps.length > 1 });
  expect(lines.filter((line) => line.startsWith('Cause:'))).toEqual([
    missingSync.explanation[0],
    'Cause: n1 loses power at 1.001 s, directly after:',
  ]);
});

test('a Node.js program gets only the window of a triggered crash', async () => {
  const original = { cost: { nodejsStarts: { n1: 1 } } };
  expect(await explain(badRename, { original })).toEqual(badRename.explanation);
  expect(await explain({ ...badRename, crash: 'at 1.0015 s kill n1' }, { original })).toEqual([]);
  expect(await explain(missingSync, { original })).not.toContain(missingSync.explanation[0]);
});

test('a finding whose faults are still random gets no experiments, and says so', async () => {
  const outcome = { spec: { ...base, nemesis: ['lose-unfsynced'] }, results: failed };
  const notices = [];
  const notify = (message) => notices.push(message);
  expect(await withClusterCause(outcome, [], registry, { notify })).toBe(outcome);
  expect(notices).toEqual([expect.stringContaining('no experiments')]);
});

test('a finding without any fault is not said to have random ones', async () => {
  const notices = [];
  const perform = async (spec) => ({ ...runOf(spec), results: passed });
  const outcome = { ...runOf(base), results: failed };
  await withClusterCause(outcome, [], registry, { perform, notify: (message) => notices.push(message) });
  expect(notices.join()).not.toContain('no experiments');
});
