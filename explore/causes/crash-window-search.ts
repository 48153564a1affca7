/** Finds out by experiment between which file operations of a node its crash must fall. */

import type { CrashWindow, MovedCrash } from '../../harness/explanations/crash-window.ts';
import { triggerLeadNs } from '../../harness/recording/io-sites.ts';
import { type ProgramStep, shortened } from '../../harness/recording/program-steps.ts';
import { matchesSite, siteNamesOf } from '../../harness/recording/site-names.ts';
import { type TimedFault, writeTimedFault } from '../../harness/schedule/fault-syntax.ts';
import { nodeIdsOf, type TestSpec } from '../../harness/spec/spec.ts';
import { nsPerMs, nsPerS } from '../../history/time-units.ts';
import { entriesOf, withScheduleOf } from '../space/site-schedules.ts';
import type { Repeat, SteppedRun } from './experiments.ts';
import { logTextOf, rareLogsOf, textLengthMax } from './unusual-logs.ts';

interface Crash {
  /** Its place in the schedule. */
  readonly index: number;
  readonly fault: CrashWindow['fault'];
  readonly atNs: number;
  /** The last file operation of the node before it. */
  readonly step: ProgramStep;
  readonly isTriggered: boolean;
}

const distanceMax = 128;
/** A crash cannot land after every step, because one call may make several. */
const missesMax = 3;
const lookAheadNs = nsPerS;
const lastLogsMax = 4;

const textOf = ({ text }: ProgramStep): string => shortened(text, textLengthMax);

const fileStepsOf = ({ steps }: SteppedRun, node: string): readonly ProgramStep[] =>
  steps.filter(({ kind, from }) => kind === 'file' && from === node);

/**
 * Returns the step of another run that is the last one before a crash, or undefined unless the node has made the same file
 * operations in both runs up to it. A crash within a program's event dates that event's steps back to its own time.
 */
function counterpartOf({ step, atNs }: Crash, crashed: SteppedRun, other: SteppedRun): ProgramStep | undefined {
  const [own, others] = [fileStepsOf(crashed, step.from), fileStepsOf(other, step.from)];
  const made = own.slice(0, own.indexOf(step) + 1);
  const isSame = (one: ProgramStep, another: ProgramStep | undefined): boolean =>
    another !== undefined &&
    one.sentNs === Math.min(another.sentNs, atNs) &&
    (one.text === another.text || siteNamesOf(one)[0] === siteNamesOf(another)[0]);
  return made.every((each, index) => isSame(each, others[index])) ? others[made.length - 1] : undefined;
}

/** Returns the crash of a schedule's entry, if a file operation has triggered it, or if it hits one node at a fixed time. */
function crashOf(run: SteppedRun, { at, fault: { f }, trigger }: TimedFault, index: number): Crash | undefined {
  if (f !== 'kill' && f !== 'lose-unfsynced') return undefined;
  const injected = run.faults.find((each) => each.at >= at && each.fault.f === f);
  if (injected === undefined || !('nodes' in injected.fault)) return undefined;
  const { nodes } = injected.fault;
  const site = trigger?.startsWith('io:') ? trigger.slice('io:'.length) : undefined;
  const isVisit = (step: ProgramStep): boolean =>
    step.kind === 'file' && step.sentNs >= at && matchesSite(siteNamesOf(step), site!);
  const onlyNode = nodes.length === 1 ? nodes[0] : undefined;
  const node = site === undefined ? onlyNode : run.steps.find(isVisit)?.from;
  if (node === undefined || !nodes.includes(node)) return undefined;
  const step = fileStepsOf(run, node).findLast(({ sentNs }) => sentNs <= injected.at);
  return step && { index, fault: f, atNs: injected.at, step, isTriggered: site !== undefined };
}

class CrashWindowSearch {
  readonly #spec: TestSpec;
  readonly #failing: SteppedRun;
  readonly #crash: Crash;
  readonly #repeat: Repeat;
  readonly #entries: readonly TimedFault[];

  constructor(spec: TestSpec, failing: SteppedRun, crash: Crash, repeat: Repeat) {
    this.#spec = spec;
    this.#failing = failing;
    this.#crash = crash;
    this.#repeat = repeat;
    this.#entries = entriesOf(spec);
  }

  /** The crash cannot move before the entry that precedes it. */
  get #earliestNs(): number {
    return this.#entries[this.#crash.index - 1]?.at ?? 0;
  }

  /** Resolves with undefined if nothing suggests that the moment of the crash matters. */
  async find(): Promise<CrashWindow | undefined> {
    const { fault, atNs, step, isTriggered } = this.#crash;
    const node = step.from;
    const own = fileStepsOf(this.#failing, node);
    const preceding = own.slice(0, own.indexOf(step)).filter(({ sentNs }) => sentNs >= this.#earliestNs);
    const delayedNs = atNs + lookAheadNs;
    const delayed = await this.#repeat(this.#withCrash({ at: delayedNs }, delayedNs));
    const counterpart = delayed && counterpartOf(this.#crash, this.#failing, delayed);
    // The last file operation before a fixed time may be long past, and then says nothing about the crash.
    if (
      !isTriggered &&
      !(counterpart && delayed.hasPassed && (await this.#crashAfter(step, this.#failing)) === 'fails')
    )
      return undefined;
    const uninterrupted = delayed ? fileStepsOf(delayed, node).filter(({ sentNs }) => sentNs < delayedNs) : [];
    const following = counterpart ? uninterrupted.slice(own.indexOf(step) + 1) : [];
    const earlier = await this.#moveAlong(preceding.toReversed(), this.#failing);
    const later = delayed && (await this.#moveAlong(following, delayed));
    const { steps } = this.#failing;
    const logs = rareLogsOf(steps.filter(({ from }) => from === node)).filter(
      ({ sentNs }) => sentNs >= this.#earliestNs && sentNs <= atNs,
    );
    return {
      node,
      fault,
      atNs,
      after: textOf(step),
      before: following[0] && textOf(following[0]),
      earlier,
      later,
      lastLogs: logs.slice(-lastLogsMax).map(logTextOf),
    };
  }

  /** Moves the crash along some steps of a run. It doubles the distance until the violation disappears, and then bisects. */
  async #moveAlong(targets: readonly ProgramStep[], source: SteppedRun): Promise<MovedCrash | undefined> {
    const reachable = targets.slice(0, distanceMax);
    let failing: MovedCrash | undefined;
    let passing: MovedCrash | undefined;
    const placeOf = ({ distance }: MovedCrash): number => reachable.indexOf(targets[distance - 1]!) + 1;
    for (let misses = 0; misses <= missesMax; ) {
      const failsAt = failing ? placeOf(failing) : 0;
      const place = passing ? (failsAt + placeOf(passing)) >> 1 : Math.min(reachable.length, Math.max(1, 2 * failsAt));
      if (place === failsAt) break;
      const target = reachable[place - 1]!;
      const outcome = await this.#crashAfter(target, source);
      if (outcome === 'inconclusive') break;
      const moved = { distance: targets.indexOf(target) + 1, operation: textOf(target), atNs: target.sentNs };
      if (outcome === 'passes') passing = { ...moved, passes: true };
      else if (outcome === 'fails') failing = { ...moved, passes: false };
      else {
        reachable.splice(place - 1, 1);
        misses++;
      }
    }
    return passing ?? failing;
  }

  /** The run passes or fails only if it agrees with `source` up to this step, and the crash has really followed the step. */
  async #crashAfter(target: ProgramStep, source: SteppedRun): Promise<'passes' | 'fails' | 'misses' | 'inconclusive'> {
    const [site] = siteNamesOf(target);
    const { index } = this.#crash;
    const previous = source.steps.findLast(
      (each) => each.kind === 'file' && each.sentNs < target.sentNs && matchesSite(siteNamesOf(each), site),
    );
    const at = Math.max(this.#earliestNs, target.sentNs - triggerLeadNs, (previous?.sentNs ?? -1) + 1);
    const spec = this.#withCrash({ at, trigger: `io:${site}` }, target.sentNs);
    const run = await this.#repeat(spec);
    const crash = run && crashOf(run, entriesOf(spec)[index]!, index);
    const reached = crash && counterpartOf(crash, run, source);
    if (run === undefined || reached === undefined) return 'inconclusive';
    if (reached !== target) return 'misses';
    if (run.hasPassed) return 'passes';
    return run.hasFailed ? 'fails' : 'inconclusive';
  }

  /** Moves the rest of the schedule along with a later crash, so that the outage keeps its length. */
  #withCrash(timing: Pick<TimedFault, 'at' | 'trigger'>, expectedNs: number): TestSpec {
    const { index, atNs } = this.#crash;
    const shiftMs = Math.max(0, Math.ceil((expectedNs - atNs) / nsPerMs));
    const moved = this.#entries
      .slice(index)
      .map((entry, place) =>
        place === 0 ? { fault: entry.fault, ...timing } : { ...entry, at: entry.at + shiftMs * nsPerMs },
      );
    const faults = [
      ...this.#spec.schedule!.faults.slice(0, index),
      ...moved.map((entry) => writeTimedFault(entry, nodeIdsOf(this.#spec))),
    ];
    const { schedule } = withScheduleOf(this.#spec, faults);
    return {
      ...this.#spec,
      timeLimitMs: this.#spec.timeLimitMs + shiftMs,
      schedule: { ...this.#spec.schedule, ...schedule! },
    };
  }
}

/**
 * Examines the last crash that a file operation has triggered, or else the last crash of one node.
 *
 * @param noticedNs when the violation showed. The files of a node that was still down then cannot explain it.
 */
export async function findCrashWindow(
  spec: TestSpec,
  failing: SteppedRun,
  repeat: Repeat,
  noticedNs?: number,
): Promise<CrashWindow | undefined> {
  const crashes = entriesOf(spec).flatMap((entry, index) => crashOf(failing, entry, index) ?? []);
  const hasReturned = ({ step, atNs }: Crash): boolean =>
    noticedNs === undefined ||
    fileStepsOf(failing, step.from).some(({ sentNs }) => sentNs > atNs && sentNs <= noticedNs) ||
    failing.faults.some(
      ({ at, fault }) => fault.f === 'start' && fault.nodes.includes(step.from) && at > atNs && at <= noticedNs,
    );
  const crash = crashes.findLast(({ isTriggered }) => isTriggered) ?? crashes.findLast(hasReturned);
  return crash && new CrashWindowSearch(spec, failing, crash, repeat).find();
}
