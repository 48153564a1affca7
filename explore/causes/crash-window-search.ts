/** Finds out by experiment between which file operations of a node its crash must fall. */

import type { CrashWindow, MovedCrash } from '../../harness/causes/crash-window.ts';
import { triggerLeadNs } from '../../harness/recording/io-sites.ts';
import { type ProgramStep, shortened } from '../../harness/recording/program-steps.ts';
import { matchesSite, siteNamesOf } from '../../harness/recording/site-names.ts';
import { type TimedFault, writeTimedFault } from '../../harness/schedule/fault-syntax.ts';
import { nodeIdsOf, type TestSpec } from '../../harness/spec/spec.ts';
import { nsPerMs, nsPerS } from '../../history/time-units.ts';
import { entriesOf, withScheduleOf } from '../search/site-schedules.ts';
import { messageOf, rareLogsOf, unusualLogsOf } from './unusual-logs.ts';

/** A simulated run with its trace. */
export interface SteppedRun {
  readonly steps: readonly ProgramStep[];
  /** The faults as they were invoked, without selectors. */
  readonly faults: readonly TimedFault[];
}

export interface RepeatedRun extends SteppedRun {
  readonly hasPassed: boolean;
  /** Whether it has the violation of the original run. */
  readonly hasFailed: boolean;
}

/** Resolves with undefined if the run had no verdict. */
export type Repeat = (spec: TestSpec) => Promise<RepeatedRun | undefined>;

interface Crash {
  /** Its place in the schedule. */
  readonly index: number;
  readonly fault: CrashWindow['fault'];
  readonly atNs: number;
  /** The last file operation of the node that has triggered it. */
  readonly step: ProgramStep;
}

const distanceMax = 8;
const lookAheadNs = nsPerS;
const shown = { lastLogs: 5, unusualLogs: 6, textLength: 150 };

const textOf = ({ text }: ProgramStep): string => shortened(text, shown.textLength);
const logTextOf = ({ text }: ProgramStep): string => shortened(messageOf(text), shown.textLength);

const fileStepsOf = ({ steps }: SteppedRun, node: string): readonly ProgramStep[] =>
  steps.filter(({ kind, from }) => kind === 'file' && from === node);

/** Returns the crash of a schedule's entry, if a file operation has triggered it. */
function crashOf(run: SteppedRun, { at, fault: { f }, trigger }: TimedFault, index: number): Crash | undefined {
  if ((f !== 'kill' && f !== 'lose-unfsynced') || !trigger?.startsWith('io:')) return undefined;
  const visit = run.steps.find(
    (step) => step.kind === 'file' && step.sentNs >= at && matchesSite(siteNamesOf(step), trigger.slice('io:'.length)),
  );
  const injected = run.faults.find((each) => each.at >= at && each.fault.f === f);
  if (visit === undefined || injected === undefined || !('nodes' in injected.fault)) return undefined;
  if (!injected.fault.nodes.includes(visit.from)) return undefined;
  const step = fileStepsOf(run, visit.from).findLast(({ sentNs }) => sentNs <= injected.at);
  return step && { index, fault: f, atNs: injected.at, step };
}

class CrashWindowSearch {
  readonly #spec: TestSpec;
  readonly #failing: SteppedRun;
  readonly #crash: Crash;
  readonly #repeat: Repeat;
  readonly #entries: readonly TimedFault[];
  readonly #passing: SteppedRun[] = [];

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

  async find(): Promise<CrashWindow> {
    const { fault, atNs, step } = this.#crash;
    const node = step.from;
    const own = fileStepsOf(this.#failing, node);
    const preceding = own.slice(0, own.indexOf(step)).filter(({ sentNs }) => sentNs >= this.#earliestNs);
    const delayedNs = atNs + lookAheadNs;
    const delayed = await this.#repeat(this.#withCrash({ at: delayedNs }, delayedNs));
    const following = (delayed ? fileStepsOf(delayed, node) : []).filter(
      ({ sentNs }) => sentNs > atNs && sentNs < delayedNs,
    );
    const earlier = await this.#moveAlong(preceding.toReversed(), this.#failing);
    const later = delayed && (await this.#moveAlong(following, delayed));
    const { steps } = this.#failing;
    const unusual = unusualLogsOf(
      this.#passing.length === 0 ? [] : steps.filter(({ sentNs }) => sentNs > atNs),
      this.#passing.flatMap((run) => run.steps),
      shown.unusualLogs,
    );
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
      lastLogs: logs.slice(-shown.lastLogs).map(logTextOf),
      unusualLogs: unusual.map((each) => ({ node: each.from, text: logTextOf(each) })),
    };
  }

  /** Moves the crash to each of some steps of a run in turn, until the violation disappears. */
  async #moveAlong(targets: readonly ProgramStep[], source: SteppedRun): Promise<MovedCrash | undefined> {
    let furthest: MovedCrash | undefined;
    for (const [index, target] of targets.slice(0, distanceMax).entries()) {
      const run = await this.#crashAfter(target, source);
      if (run === undefined || !(run.hasPassed || run.hasFailed)) break;
      furthest = { distance: index + 1, operation: textOf(target), passes: run.hasPassed };
      if (!run.hasPassed) continue;
      this.#passing.push(run);
      break;
    }
    return furthest;
  }

  /** Resolves with undefined unless the crash has really followed this step. */
  async #crashAfter(target: ProgramStep, source: SteppedRun): Promise<RepeatedRun | undefined> {
    const [site] = siteNamesOf(target);
    const previous = source.steps.findLast(
      (each) => each.kind === 'file' && each.sentNs < target.sentNs && matchesSite(siteNamesOf(each), site),
    );
    const at = Math.max(this.#earliestNs, target.sentNs - triggerLeadNs, (previous?.sentNs ?? -1) + 1);
    const spec = this.#withCrash({ at, trigger: `io:${site}` }, target.sentNs);
    const run = await this.#repeat(spec);
    const { index } = this.#crash;
    const { step } = (run && crashOf(run, entriesOf(spec)[index]!, index)) ?? {};
    return step?.from === target.from && step.sentNs === target.sentNs ? run : undefined;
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

/** Examines the last crash that a file operation has triggered. Resolves with undefined if the run has none. */
export async function findCrashWindow(
  spec: TestSpec,
  failing: SteppedRun,
  repeat: Repeat,
): Promise<CrashWindow | undefined> {
  const crash = entriesOf(spec)
    .flatMap((entry, index) => crashOf(failing, entry, index) ?? [])
    .at(-1);
  return crash && new CrashWindowSearch(spec, failing, crash, repeat).find();
}
