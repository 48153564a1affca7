/** Finds out by experiment between which file operations of a node its crash must fall. */

import type { CrashWindow, MovedCrash } from '../../harness/explanations/crash-window.ts';
import { triggerLeadNs } from '../../harness/recording/io-sites.ts';
import { type ProgramStep, shortened } from '../../harness/recording/program-steps.ts';
import { matchesSite, siteNamesOf } from '../../harness/recording/site-names.ts';
import type { FaultEntry } from '../../harness/schedule/episodes/episode-syntax.ts';
import { type TimedFault, writeInjectedFault } from '../../harness/schedule/fault-syntax.ts';
import { nodeIdsOf, type TestSpec } from '../../harness/spec/spec.ts';
import { nsPerMs, nsPerS } from '../../history/time-units.ts';
import { type Listed, listEntries, listFaults, withDelayAfter, withEntry } from '../shrink/schedule-entries.ts';
import { entriesOf, withFaultsUntil } from '../space/site-schedules.ts';
import type { Repeat, SteppedRun } from './experiments.ts';
import { logTextOf, rareLogsOf, textLengthMax } from './unusual-logs.ts';

interface Crash {
  readonly fault: CrashWindow['fault'];
  readonly nodes: readonly string[];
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

/**
 * Returns the fault that an entry has injected. An episode has its own clock, so its entries are matched by their order. That is
 * possible only if all those with the same kind of fault and the same trigger have fired.
 */
function injectionOf(
  run: SteppedRun,
  listed: Listed<FaultEntry>,
  all: readonly Listed<FaultEntry>[],
): TimedFault | undefined {
  const { fault, trigger } = listed.entry;
  if (listed.episode === 0) return timedInjectionOf(run, listed.entry);
  const alike = all.filter(({ entry }) => entry.fault.f === fault.f && entry.trigger === trigger);
  const injected = run.faults.filter((each, index) => {
    const { moments } = (run.faults[index + 1]?.fault ?? {}) as { readonly moments?: readonly string[] };
    const hasTrigger = trigger === undefined ? moments === undefined : moments?.includes(trigger);
    return index % 2 === 0 && each.fault.f === fault.f && hasTrigger;
  });
  const isCertain = injected.length === alike.length && alike.every(({ episode }) => episode > 0);
  return isCertain ? injected[alike.indexOf(listed)] : undefined;
}

const timedInjectionOf = ({ faults }: SteppedRun, { at, fault }: TimedFault): TimedFault | undefined =>
  faults.find((each) => each.at >= at && each.fault.f === fault.f);

/** Returns the crash of a schedule's entry, if a file operation has triggered it, or if it hits one node at a fixed time. */
function crashOf(run: SteppedRun, { at, fault: { f }, trigger }: TimedFault, injected?: TimedFault): Crash | undefined {
  if (f !== 'kill' && f !== 'lose-unfsynced') return undefined;
  if (injected === undefined || !('nodes' in injected.fault)) return undefined;
  const { nodes } = injected.fault;
  const site = trigger?.startsWith('io:') ? trigger.slice('io:'.length) : undefined;
  const isVisit = (step: ProgramStep): boolean =>
    step.kind === 'file' && step.sentNs >= at && step.sentNs <= injected.at && matchesSite(siteNamesOf(step), site!);
  const onlyNode = nodes.length === 1 ? nodes[0] : undefined;
  const node = site === undefined ? onlyNode : run.steps.findLast(isVisit)?.from;
  if (node === undefined || !nodes.includes(node)) return undefined;
  const step = fileStepsOf(run, node).findLast(({ sentNs }) => sentNs <= injected.at);
  return step && { fault: f, nodes, atNs: injected.at, step, isTriggered: site !== undefined };
}

class CrashWindowSearch {
  readonly #spec: TestSpec;
  readonly #failing: SteppedRun;
  readonly #crash: Crash;
  readonly #repeat: Repeat;
  readonly #listed: Listed<FaultEntry>;
  /** The crash cannot move before the fault that precedes it, or out of its episode. */
  readonly #earliestNs: number;

  constructor(spec: TestSpec, failing: SteppedRun, listed: Listed<FaultEntry>, crash: Crash, repeat: Repeat) {
    this.#spec = spec;
    this.#failing = failing;
    this.#listed = listed;
    this.#crash = crash;
    this.#repeat = repeat;
    const earlierNs =
      listed.episode === 0
        ? [entriesOf(spec)[listed.position - 1]?.at ?? 0]
        : [...failing.faults.map(({ at }) => at), ...(failing.episodeEndsNs ?? [])].filter((ns) => ns < crash.atNs);
    this.#earliestNs = Math.max(0, ...earlierNs);
  }

  /** Resolves with undefined if nothing suggests that the moment of the crash matters. */
  async find(): Promise<CrashWindow | undefined> {
    const { fault, atNs, step, isTriggered } = this.#crash;
    const node = step.from;
    const own = fileStepsOf(this.#failing, node);
    const preceding = own.slice(0, own.indexOf(step)).filter(({ sentNs }) => sentNs >= this.#earliestNs);
    const delayedNs = atNs + lookAheadNs;
    const delayed = await this.#repeat(this.#withCrash({ at: delayedNs, fault: this.#fault }, delayedNs));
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
    const previous = source.steps.findLast(
      (each) => each.kind === 'file' && each.sentNs < target.sentNs && matchesSite(siteNamesOf(each), site),
    );
    const at = Math.max(this.#earliestNs, target.sentNs - triggerLeadNs, (previous?.sentNs ?? -1) + 1);
    const entry = { at, fault: this.#fault, trigger: `io:${site}` };
    const run = await this.#repeat(this.#withCrash(entry, target.sentNs));
    const crash = run && crashOf(run, entry, timedInjectionOf(run, entry));
    const reached = crash && counterpartOf(crash, run, source);
    if (run === undefined || reached === undefined) return 'inconclusive';
    if (reached !== target) return 'misses';
    if (run.hasPassed) return 'passes';
    return run.hasFailed ? 'fails' : 'inconclusive';
  }

  get #fault(): TimedFault['fault'] {
    return { f: this.#crash.fault, nodes: this.#crash.nodes };
  }

  /** Replaces the crash with a timed one. The rest of its schedule or episode moves along, so that the outage keeps its length. */
  #withCrash(crash: TimedFault, expectedNs: number): TestSpec {
    const { position, episode } = this.#listed;
    const shiftMs = Math.max(0, Math.ceil((expectedNs - this.#crash.atNs) / nsPerMs));
    const delayed = withDelayAfter(this.#spec, this.#lastBeforeCrash, shiftMs);
    const rest = withEntry(
      episode === 0 ? delayed : withFaultsUntil(delayed, expectedNs / nsPerMs + 1),
      position,
      undefined,
    );
    const index = episode === 0 ? position : entriesOf(rest).filter(({ at }) => at <= crash.at).length;
    const faults = rest.schedule!.faults.toSpliced(index, 0, writeInjectedFault(crash, nodeIdsOf(rest)));
    return { ...rest, schedule: { ...rest.schedule!, faults } };
  }

  /** An episode goes on while its crash waits for a trigger, so only the entries from the next start on surely follow the crash. */
  get #lastBeforeCrash(): Listed {
    const { position, episode, entry } = this.#listed;
    if (episode === 0 || entry.trigger === undefined) return this.#listed;
    const rest = listEntries(this.#spec).filter((each) => each.episode === episode && each.position >= position);
    const next = rest.findIndex(({ entry }) => 'end' in entry || ('fault' in entry && entry.fault.f === 'start'));
    return rest[next - 1] ?? rest.at(-1)!;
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
  const crashes = listFaults(spec).flatMap((listed, _, all) => {
    const entry = listed.episode === 0 ? listed.entry : { ...listed.entry, at: 0 };
    const crash = crashOf(failing, entry, injectionOf(failing, listed, all));
    return crash === undefined ? [] : { ...crash, listed };
  });
  const hasReturned = ({ step, atNs }: Crash): boolean =>
    noticedNs === undefined ||
    fileStepsOf(failing, step.from).some(({ sentNs }) => sentNs > atNs && sentNs <= noticedNs) ||
    failing.faults.some(
      ({ at, fault }) => fault.f === 'start' && fault.nodes.includes(step.from) && at > atNs && at <= noticedNs,
    );
  const crash = crashes.findLast(({ isTriggered }) => isTriggered) ?? crashes.findLast(hasReturned);
  return crash && new CrashWindowSearch(spec, failing, crash.listed, crash, repeat).find();
}
