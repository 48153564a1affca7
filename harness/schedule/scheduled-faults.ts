/** Runs the faults of a schedule like a nemesis: each is injected at its time and undone at the heal. */

import type { RequestedNemesis } from '../../checkers/properties/faults.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { ignoringEvents, nothing } from '../generators/combinators.ts';
import type { Context, Generator } from '../generators/generator.ts';
import { askAgainAt, faultDraft, inversesOf, undoAll } from '../generators/undo-all.ts';
import { outlastsTimeLimit } from '../scenarios/scenario.ts';
import { armsFailpoint, beginsFault, durabilityFaults, type FaultName } from '../spec/fault.ts';
import { nodeIdsOf, type TestSpec } from '../spec/spec.ts';
import { episodeFaultsOf } from './episodes/episode-syntax.ts';
import { resolveSelectors } from './fault-selectors.ts';
import { readEntries, readTimedFault, ScheduleSyntaxError, type TimedFault } from './fault-syntax.ts';
import { readTimedOp } from './op-syntax.ts';
import { visitsWhileWaiting } from './trigger-visits.ts';

/** The retry interval for a fault whose selector matches no node. */
const retryNs = 10_000_000;

/** Explicit ops have no time limit, so the last fault waits only this long after it and all ops are due. */
const lastWaitNs = 60_000 * nsPerMs;

/** The generators and metadata for the faults of a schedule. */
export interface ScheduledFaults {
  readonly generator: Generator;
  readonly heal: Generator;
  /** All kinds of fault that may be injected, including inverses. */
  readonly faults: readonly FaultName[];
  /** One entry per kind of fault, each of which the run must inject. The faults of episodes are optional. */
  readonly requestedNemeses: readonly RequestedNemesis[];
  /** The versions that nodes are upgraded to. */
  readonly versions: readonly string[];
  /** The names of the target's operations that it runs. */
  readonly operations: readonly string[];
  /** The triggers that faults wait for. */
  readonly triggerNames: readonly string[];
  /** An upper bound on the number of nodes whose synced data is damaged. */
  readonly damagedMax: number;
}

/**
 * Parses one scheduled fault. Throws `ScheduleSyntaxError` on a syntax error, or if the fault is due after the time limit. The
 * limit does not apply to a schedule with explicit ops, or to a scenario whose faults may last longer.
 */
export function readScheduled(text: string, spec: TestSpec, hasOps = spec.schedule?.ops !== undefined): TimedFault {
  const timed = readTimedFault(text, nodeIdsOf(spec), spec.roles);
  if (hasOps || outlastsTimeLimit(spec) || timed.at < spec.timeLimitMs * nsPerMs) return timed;
  throw new ScheduleSyntaxError(
    0,
    `expected a time before the time limit of ${spec.timeLimitMs / 1000} s, got ${timed.at / 1e9} s`,
  );
}

/** Returns undefined if the spec has no schedule. Throws a `SpecError` that quotes the first invalid entry. */
export function scheduledFaults(spec: TestSpec): ScheduledFaults | undefined {
  if (spec.schedule === undefined) return undefined;
  const timed = readEntries(spec.schedule.faults, (text) => readScheduled(text, spec));
  const disruptions = [...new Set(timed.map(({ fault }) => fault.f))].filter(beginsFault);
  const all = [...timed, ...episodeFaultsOf(spec)];
  const inverseNames = inversesOf(all.map(({ fault }) => fault.f));
  const ops = spec.schedule.ops && readEntries(spec.schedule.ops, (text) => readTimedOp(text, spec.concurrency));
  const endNs = ops
    ? [...ops, ...timed].reduce((last, { at }) => Math.max(last, at), 0) + lastWaitNs
    : Number.POSITIVE_INFINITY;
  return {
    generator: timed.length === 0 ? nothing : timetable(timed, 0, endNs),
    heal: undoAll(inverseNames, nodeIdsOf(spec)),
    faults: [...new Set([...all.map(({ fault }) => fault.f), ...inverseNames])],
    requestedNemeses: requestedNemesesOf(disruptions),
    operations: all.flatMap(({ fault }) => (fault.f === 'operate' ? [fault.operation] : [])),
    triggerNames: all.flatMap(({ trigger }) => trigger ?? []),
    damagedMax: countDamaged(all, nodeIdsOf(spec)),
    versions: all.flatMap(({ fault }) => ('to' in fault && fault.to !== undefined ? [fault.to] : [])),
  };
}

/** The failpoints share an entry, because a schedule may arm more of them than its run reaches. */
function requestedNemesesOf(disruptions: readonly FaultName[]): readonly RequestedNemesis[] {
  const groups = [...disruptions.filter((f) => !armsFailpoint(f)).map((f) => [f]), disruptions.filter(armsFailpoint)];
  return groups.filter(({ length }) => length > 0).map((faults) => ({ name: faults.join(' or '), faults }));
}

/** Assumes the worst case: `leader` is a different node each time, and `primaries` matches all nodes. */
function countDamaged(timed: readonly TimedFault[], nodeIds: readonly string[]): number {
  const damaged = timed.flatMap(({ fault }) => (durabilityFaults.has(fault.f) && 'nodes' in fault ? fault.nodes : []));
  const selectors = damaged.filter((name) => !nodeIds.includes(name));
  const named = nodeIds.filter((id) => damaged.includes(id));
  return selectors.every((selector) => selector === 'leader') ? named.length + selectors.length : nodeIds.length;
}

function isTriggered(entry: TimedFault, context: Context): boolean {
  const { trigger = '', skip } = entry;
  if (skip && visitsWhileWaiting(entry, context.view.nodeIds, context) <= skip) return false;
  return context.view.atTrigger?.triggers.includes(trigger) === true;
}

/** Emits each fault at its time. If its selector matches no node, or its trigger has not fired, it waits until the next one is due. */
function timetable(timed: readonly TimedFault[], next: number, endNs: number): Generator {
  const generator = ignoringEvents((context, self) => {
    for (let i = next; i < timed.length; i++) {
      const entry = timed[i] as TimedFault;
      const { at, fault, trigger } = entry;
      if (at > context.time) return [askAgainAt(at), self];
      if (!context.free.includes('nemesis')) return ['pending', self];
      const isWaiting = trigger !== undefined && !isTriggered(entry, context);
      const resolved = isWaiting ? undefined : resolveSelectors(fault, context.view);
      if (resolved !== undefined) return [faultDraft(resolved), timetable(timed, i + 1, endNs)];
      const nextAt = timed[i + 1]?.at ?? endNs;
      if (nextAt <= context.time) continue;
      if (isWaiting) context.view.awaitTrigger?.(trigger);
      return [askAgainAt(Math.min(context.time + retryNs, nextAt)), self];
    }
    return null;
  });
  return Object.assign(generator, { quietUntil: timed[next]?.at ?? 0 });
}
