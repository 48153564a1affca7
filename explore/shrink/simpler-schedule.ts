/**
 * Shrinks a schedule by replacing entries with milder ones. Removal alone would leave a duplicate where a delivery is
 * enough, or a kill of three nodes where one is, and the trace would then blame too much.
 */

import { countEach } from '../../checkers/group-by.ts';
import type { EpisodeEntry } from '../../harness/schedule/episodes/episode-syntax.ts';
import { readTimedStep, type Step, type TimedStep, writeTimedStep } from '../../harness/schedule/step-syntax.ts';
import { beginsFault, type Fault, type FaultOf, powerFailures } from '../../harness/spec/fault.ts';
import { nodeIdsOf, type ScheduleSpec, type TestSpec } from '../../harness/spec/spec.ts';

/** Returns the milder forms of a timed fault, or of an entry of an episode. */
export function milderEntries(entry: EpisodeEntry): readonly EpisodeEntry[] {
  const { at } = entry;
  if ('end' in entry) return entry.end === 'check' ? [{ at, end: 'end' }] : [];
  if ('burst' in entry) {
    const { burst } = entry;
    const counts = [...new Set([1, burst.count >> 1, burst.count - 1])].filter((n) => n > 0 && n < burst.count);
    return counts.map((count) => ({ at, burst: { ...burst, count, everyMs: count === 1 ? 1 : burst.everyMs } }));
  }
  return [
    ...(entry.trigger === undefined ? [] : [{ at, fault: entry.fault }]),
    ...(entry.skip ? [{ ...entry, skip: 0 }] : []),
    ...milderFaults(entry.fault).map((fault) => ({ ...entry, fault })),
  ];
}

export function milderStepsOf(text: string, spec: TestSpec): readonly string[] {
  const { at, step } = readTimedStep(text, nodeIdsOf(spec));
  return milderSteps(step).map((each) => writeTimedStep({ at, step: each }));
}

/** The steps that also happen in a healthy cluster. */
const ordinarySteps: ReadonlySet<Step['does']> = new Set(['deliver', 'sync', 'fire', 'ask', 'start']);

/** Returns the candidates in which one step that is a fault is missing or milder. */
export function withMilderFaultStep(spec: TestSpec): readonly TestSpec[] {
  const schedule = spec.schedule as ScheduleSpec;
  const { steps = [] } = schedule;
  const nodeIds = nodeIdsOf(spec);
  return steps.flatMap((text, i) => {
    if (ordinarySteps.has(readTimedStep(text, nodeIds).step.does)) return [];
    const lists = [steps.toSpliced(i, 1), ...milderStepsOf(text, spec).map((each) => steps.with(i, each))];
    return lists.map((list) => ({ ...spec, schedule: { ...schedule, steps: list } }));
  });
}

/**
 * Returns the candidates in which a duplicated message arrives only the first time. Steps that deliver a reply to the
 * second arrival get the reply to the first instead. Otherwise the duplicate would seem to be needed.
 */
export function withoutDuplicates(spec: TestSpec): readonly TestSpec[] {
  const { schedule } = spec;
  const nodeIds = nodeIdsOf(spec);
  const steps = (schedule?.steps ?? []).map((text) => readTimedStep(text, nodeIds));
  return steps.flatMap((first, i) => {
    if (first.step.does !== 'copy') return [];
    const { message } = first.step;
    const isSame = ({ step }: TimedStep): boolean =>
      'message' in step && JSON.stringify(step.message) === JSON.stringify(message);
    const second = steps.slice(i + 1).find(isSame);
    if (second === undefined) return [];
    const others = steps.flatMap((each): readonly TimedStep[] => {
      const { at, step } = each;
      if (each === first || each === second) return each === first ? [{ at, step: second.step }] : [];
      if (!('message' in step) || step.message.from !== message.to || step.message.since !== second.at) return [each];
      return [{ at, step: { ...step, message: { ...step.message, since: first.at } } }];
    });
    return [{ ...spec, schedule: { ...(schedule as ScheduleSpec), steps: others.map(writeTimedStep) } }];
  });
}

function milderSteps(step: Step): readonly Step[] {
  if (step.does === 'copy') return [{ ...step, does: 'deliver' }];
  // A crash that keeps some writes then shows that the violation needs exactly those.
  return step.does === 'crash' && step.kept > 0 ? [{ ...step, kept: 0 }] : [];
}

function milderFaults(fault: Fault): readonly Fault[] {
  if (fault.f === 'bump') return withoutOneNode(fault.deltaMs).map((deltaMs) => ({ ...fault, deltaMs }));
  if (fault.f === 'drift') {
    return withoutOneNode(fault.partsPerMillion).map((partsPerMillion) => ({ ...fault, partsPerMillion }));
  }
  if (fault.f === 'delay-connection') return milderConnectionDelays(fault);
  if (!('nodes' in fault) || !beginsFault(fault.f)) return [];
  const { nodes } = fault;
  return [
    ...(powerFailures.includes(fault.f) ? [{ f: 'kill', nodes } as const] : []),
    ...(nodes.length > 1 ? nodes.map((_, i) => ({ ...fault, nodes: nodes.toSpliced(i, 1) })) : []),
    ...('skip' in fault && fault.skip > 0 ? [{ ...fault, skip: 0 }] : []),
    ...(fault.f === 'stall' ? shorterTimes(fault.timeMs).map((timeMs) => ({ ...fault, timeMs })) : []),
  ];
}

function milderConnectionDelays(fault: FaultOf<'delay-connection'>): readonly Fault[] {
  const { links, percent, gapMs } = fault;
  return [
    ...(percent > 0 ? [{ ...fault, percent: 0 }] : []),
    ...(gapMs > 0 ? [{ ...fault, gapMs: 0 }] : []),
    ...(links.length > 1 ? links.map((_, i) => ({ ...fault, links: links.toSpliced(i, 1) })) : []),
    ...shorterTimes(fault.timeMs).map((timeMs) => ({ ...fault, timeMs })),
  ];
}

/** A shorter stall or delay also happens without a fault. */
const timeMsMin = 10;

const shorterTimes = (timeMs: number): readonly number[] =>
  [Math.floor(timeMs / 10), Math.floor(timeMs / 2)].filter((shorterMs) => shorterMs >= timeMsMin);

function withoutOneNode(byNode: Readonly<Record<string, number>>): readonly Readonly<Record<string, number>>[] {
  const entries = Object.entries(byNode);
  return entries.length > 1 ? entries.map((_, i) => Object.fromEntries(entries.toSpliced(i, 1))) : [];
}

/**
 * Returns the kinds of step that a schedule has several of, such as losses or the firings of one timer, the most frequent
 * first. They are spread over the whole run, so removing them in chunks would take an attempt for each.
 */
export function kindsOfSteps(spec: TestSpec): readonly string[] {
  const counts = countEach(kindsIn(spec));
  return [...counts].sort(([, a], [, b]) => b - a).flatMap(([kind, count]) => (count > 1 ? [kind] : []));
}

export function withoutSteps(kind: string, spec: TestSpec): TestSpec {
  const kinds = kindsIn(spec);
  const schedule = spec.schedule as ScheduleSpec;
  return { ...spec, schedule: { ...schedule, steps: (schedule.steps ?? []).filter((_, i) => kinds[i] !== kind) } };
}

function kindsIn(spec: TestSpec): readonly string[] {
  const nodeIds = nodeIdsOf(spec);
  return (spec.schedule?.steps ?? []).map((text) => kindOf(readTimedStep(text, nodeIds).step));
}

function kindOf(step: Step): string {
  if (step.does === 'deliver') return `deliver ${step.message.type}`;
  return step.does === 'fire' ? `fire ${step.timer}` : step.does;
}
