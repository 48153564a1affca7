import { describe, expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import { defaultSpec, type ScheduleSpec, type TestSpec } from '../../harness/spec/spec.ts';
import { indexTargets } from '../../harness/systems/target-kind.ts';
import { History } from '../../history/history.ts';
import type { NodeSystem } from '../../node-contract/system.ts';
import { causalPastOf } from '../../reports/explain/causal-past.ts';
import { withHeadline } from '../../reports/explain/headline.ts';
import { shrunkFacts } from '../../reports/explain/shrunk-headline.ts';
import { StepLog } from '../../reports/explain/step-log.ts';
import { cache } from '../../targets/reference/cache/system.ts';
import { createRegistry } from '../registry.ts';
import { perform } from '../runs/perform.ts';
import { describeFinding as describeFor } from './finding-text.ts';
import { type ShrunkRun, storeFinding as storeIn } from './shrink-finding.ts';

const store = temporaryFolder();

const ops = ['at 1 s client 2 write 3 of 4', 'at 5 s client 2 read of 4'];
const schedule: ScheduleSpec = { file: '', options: [], faults: ['at 2 s kill n1', 'at 3 s start n1'], ops };
const spec: TestSpec = { ...defaultSpec('cache', 'cache', 1, 3), bug: 'never-syncs', schedule };
const violation = { checker: 'bounded-staleness', kind: '', reason: '', isVisible: true };

const storeFinding = (finding, registry) =>
  storeIn(finding, registry, { store, report: false }, { commandLine: undefined });
const describeFinding = (small, stored) => describeFor({ small, stored }, { columns: 120, colours: false });

const described = async (small: ShrunkRun, registry = createRegistry()): Promise<string> =>
  describeFinding(small, await storeFinding(small, registry));

test('explains a lost unsynced write with a trace and the broken invariant', async () => {
  const text = await described({ spec, violation, isSmallest: true });
  expect(/^Trace:\n(?: {2}.*\n)+/m.exec(text)?.[0]).toMatchSnapshot();
  expect(text).toMatch(/first invariant .*nothing-older/);
  expect(text).not.toContain('Warning');
  expect(text).toMatch(/^ {2}Triggered by: kill n1 from 2\.000 s\.$/m);
  expect(text).toContain('Acknowledged write missing');
});

test('names a cause only if shrinking finished and the fault precedes the evidence', async () => {
  const causeOf = async (faults, isSmallest) => {
    const small = { spec: { ...spec, schedule: { ...schedule, faults } }, violation, isSmallest };
    const { outcome } = await storeFinding(small, createRegistry());
    expect(withHeadline(outcome.results, outcome.history).headline).toEqual(outcome.results.headline);
    return outcome.results.headline.cause;
  };
  expect(await causeOf(schedule.faults, false)).toBeUndefined();
  expect(await causeOf([...schedule.faults, 'at 5.5 s pause n1'], true)).toBe('Triggered by: kill n1 from 2.000 s.');
});

test('names a crash as the cause if the restart in the same instant breaks an invariant', () => {
  const log = new StepLog();
  const journal = log.wrapJournal(unrecorded);
  const start = { type: 'start', nowMs: 0, incarnation: 1, durable: { values: new Map(), logs: new Map() } };
  for (const atNs of [0, 5e6]) log.stepped(atNs, 'n1', start, [], { role: 'peer', primary: false, term: 0 });
  const broken = { name: 'kept', node: 'n1', time: 5e6, reason: 'n1 forgot' };
  journal.invariantBroken(broken);
  const history = History.from([]);
  const past = causalPastOf(
    { checkers: { invariants: { valid: false } }, brokenInvariants: [broken] },
    history,
    log.entries,
  );
  const steps = ['n1', 'n2'].map((node) => ({ at: 5e6, step: { does: 'crash', node, kept: 0 } }));
  expect(shrunkFacts({ history, log: log.entries, past, nodeIds: ['n1', 'n2'], steps }, true)).toEqual({
    cause: 'Triggered by: crash of n1 at 0.005 s.',
  });
});

test('says on which disks a write was when a read missed it', async () => {
  const ops = ['at 1 s client 0 write 3 of 4', 'at 2 s client 2 read of 4'];
  const faults = ['at 0.1 s isolate n3'];
  const raft = { ...defaultSpec('raft', 'register', 1, 3), bug: 'reads-from-followers' };
  const small = { spec: { ...raft, schedule: { ...schedule, faults, ops } }, violation, isSmallest: true };
  const { outcome } = await storeFinding(small, createRegistry());
  expect(outcome.results.headline.onDisk).toMatch(/write 3 on key 4 .* n1 and n2\.$/);
});

test('recording the steps does not change the run of any target', async () => {
  const registry = createRegistry();
  for (const { name, kind, defaultWorkload } of registry.targets.values()) {
    if (kind !== 'state-machine') continue;
    const short = { ...defaultSpec(name, defaultWorkload, 1, 5), timeLimitMs: 300, rate: 40 };
    const plain = await perform(short, registry, unrecorded);
    const watched = await perform(short, registry, new StepLog().wrapJournal(unrecorded));
    expect([...watched.history.ops()], name).toEqual([...plain.history.ops()]);
  }
});

test('traces a run up to the error that ended it', async () => {
  const step: typeof cache.step = (node, event) => {
    if (event.type === 'message' && event.message.body.type === 'read') throw new Error('no reads');
    return cache.step(node, event);
  };
  const targets = indexTargets([{ ...cache, step } as unknown as NodeSystem]);
  const threw = { checker: 'nodes', kind: 'threw', reason: 'no reads', isVisible: false };
  const text = await described({ spec, violation: threw, isSmallest: true }, { ...createRegistry(), targets });
  expect(text).toMatch(/5\.000 s .*read of key 4\.\n.*error: no reads\n/);
});

describe('the description of a finding', () => {
  const stored = { outcome: undefined, history: History.from([]), schedule: 'small.yaml', violation };
  const textOf = (changed: Partial<TestSpec>, isSmallest = true): string =>
    describeFinding({ spec: { ...spec, ...changed }, violation, isSmallest }, stored);

  test('calls the faults necessary only if shrinking tried to remove each one', () => {
    expect(textOf({})).toContain('Each fault is needed');
    expect(textOf({}, false)).toMatch(/timed out.*may be unnecessary/);
    expect(textOf({ nemesis: ['kill'] })).toMatch(/may be unnecessary.*schedule/);
    expect(textOf({ schedule: { ...schedule, faults: [] } })).toMatch(/^No fault/m);
  });

  test('says so if the trace is empty', () => {
    expect(textOf({})).toEqual(mentioning('no ops', 'no faults'));
  });
});

test('a nondeterministic finding has no trace and does not overwrite another schedule', async () => {
  let reads = 0;
  const step: typeof cache.step = (node, event) =>
    event.type === 'message' && event.message.body.type === 'read' && reads++ === 1 ? [] : cache.step(node, event);
  const registry = { ...createRegistry(), targets: indexTargets([{ ...cache, step } as unknown as NodeSystem]) };
  const first = await storeFinding({ spec, violation }, createRegistry());
  const small = { spec: { ...spec, bug: null }, violation, isSmallest: true };
  const stored = await storeFinding(small, registry);
  expect(stored.violation?.reason).toEqual(mentioning('not deterministic', 'line 10'));
  expect(describeFinding(small, stored)).toMatch(/^ {2}compare .*ftest replay \S+\n$/);
  expect(stored.schedule).not.toBe(first.schedule);
  expect((await storeFinding(small, registry)).violation).toBeUndefined();
});
