/**
 * Turns the faults of a real-time run into a schedule. A replay elects other leaders than the original run, so a fault that
 * hit only the leader, or the node at a trigger, is written with a selector.
 */

import type { NodeChange } from '../../harness/results/execution.ts';
import { FaultPeriod } from '../../harness/scenarios/fault-period.ts';
import { isScenarioFault, outlastsTimeLimit } from '../../harness/scenarios/scenario.ts';
import { writeInjectedFault } from '../../harness/schedule/fault-syntax.ts';
import { type Fault, faultsWhere, inverses, isFaultOp } from '../../harness/spec/fault.ts';
import { defaultNemesisIntervalMs, nodeIdsOf, type TestSpec } from '../../harness/spec/spec.ts';
import type { History } from '../../history/history.ts';
import { nsPerMs } from '../../history/time-units.ts';

/** A replay starts to wait for a trigger this long before it fired. Syncs are frequent, so they need less. */
const leadNs = (trigger: string): number => (trigger.startsWith('fsync:') ? 100 : 1000) * nsPerMs;

/** Returns the test with a schedule of the run's faults in place of its nemeses. It keeps their options. */
export function withRecordedFaults(spec: TestSpec, history: History, changes: readonly NodeChange[]): TestSpec {
  if (spec.nemesis.length === 0 && spec.schedule !== undefined) return spec;
  const { paced: _, ...others } = spec;
  return {
    ...others,
    nemesis: [],
    nemesisIntervalMs: defaultNemesisIntervalMs(spec.timeLimitMs),
    schedule: { file: 'schedule.yaml', ...spec.schedule, options: [], faults: faultsOf(spec, history, changes) },
  };
}

function faultsOf(spec: TestSpec, history: History, changes: readonly NodeChange[]): readonly string[] {
  const nodeIds = nodeIdsOf(spec);
  const { startNs } = FaultPeriod.of([...history.nemesisLines()].map((line) => history.op(line)));
  const lines = history
    .nemesisLines()
    .filter((line) => history.time(line) >= startNs)
    .filter((line) => history.f(line) !== 'phase' || history.value(line) === 'heal');
  const stopped = { start: new Set<string>(), resume: new Set<string>() };
  const entries: string[] = [];
  let previous = 0;
  // Each fault has two lines: its invocation and its completion.
  for (let i = 0; i + 1 < lines.length && history.f(lines[i]!) !== 'phase'; i += 2) {
    const op = history.op(lines[i]!);
    if (!isFaultOp(op) || isScenarioFault(op.value)) continue;
    const fault = op.value;
    const time = op.time - startNs;
    if (time >= spec.timeLimitMs * nsPerMs && !outlastsTimeLimit(spec)) break;
    const [trigger] = (history.value(lines[i + 1]!) as { readonly moments?: readonly string[] } | null)?.moments ?? [];
    const node = soleNodeOf(fault, nodeIds);
    const isLeader = nodeIds.length > 1 && node === leaderAt(op.time, changes);
    const selector = trigger !== undefined ? 'triggered' : isLeader ? 'leader' : undefined;
    const selectors = new Map(node === undefined || selector === undefined ? [] : [[node, selector]]);
    const due = trigger === undefined ? time : Math.max(previous, time - leadNs(trigger));
    const at = Math.floor(due / nsPerMs) * nsPerMs;
    previous = time;
    if (fault.f === 'start' || fault.f === 'resume') {
      // A selector may have hit another node, so the last node to return brings back all.
      for (const each of fault.nodes) stopped[fault.f].delete(each);
      const all = new Map(stopped[fault.f].size === 0 ? [[fault.nodes[0]!, 'all']] : []);
      const nodes = all.size === 0 ? fault.nodes : [...all.keys()];
      if (fault.nodes.length > 0) entries.push(writeInjectedFault({ at, fault: { ...fault, nodes } }, nodeIds, all));
      continue;
    }
    for (const end of ['start', 'resume'] as const) {
      if ('nodes' in fault && inverses[end]?.includes(fault.f)) for (const each of fault.nodes) stopped[end].add(each);
    }
    entries.push(writeInjectedFault({ at, fault, ...(trigger !== undefined && { trigger }) }, nodeIds, selectors));
  }
  return entries;
}

/** The faults that a single entry aims at a node. Disk damage and upgrades take several, which must agree on the node. */
const singleEntryFaults: ReadonlySet<string> = new Set(faultsWhere(({ stops, family }) => stops && family !== 'disk'));

/** Returns the only node that a fault stops or isolates, if there is one. */
function soleNodeOf(fault: Fault, nodeIds: readonly string[]): string | undefined {
  if (fault.f !== 'partition') {
    return 'nodes' in fault && singleEntryFaults.has(fault.f) && fault.nodes.length === 1 ? fault.nodes[0] : undefined;
  }
  const isIsolated = (node: string): boolean => fault.cut.every(({ from, to }) => from === node || to === node);
  return fault.direction === 'both' && fault.cut.length === 2 * (nodeIds.length - 1)
    ? nodeIds.find(isIsolated)
    : undefined;
}

/** Returns the leader if exactly one node claimed that role just before `time`. */
function leaderAt(time: number, changes: readonly NodeChange[]): string | undefined {
  const latest = new Map(changes.filter((change) => change.time < time).map((change) => [change.node, change]));
  const leaders = [...latest.values()].filter(({ primary, isObserved }) => primary && !isObserved);
  return leaders.length === 1 ? leaders[0]?.node : undefined;
}
