/**
 * Availability: the share of ops that were ok, in the whole run and between the acts of the nemesis, and the longest
 * time in which none was (Maelstrom's `--availability`; Jepsen's `stats` counts the same, without phases). Where a
 * target promises to serve whenever a majority is connected, it is held to that: see majority-served.ts.
 *
 * A phase begins where the nemesis has done something, and lasts until it has done the next thing. A fault has two
 * lines, one when it is asked for and one when it is done: the second counts. An op belongs to the phase in which it
 * began.
 */
import { failCode, type History, okCode } from '../../history/history.ts';
import { msAsSeconds } from '../../history/time-units.ts';
import type { Checker, Verdict } from '../checker.ts';
import type { Finding } from './findings.ts';
import { judgeMajority, loadUnderFaults, type MajorityPromise } from './majority-served.ts';
import { conclusion } from './object-checker.ts';
import { longestOf, type Outage, outagesOf } from './outages.ts';

export interface AvailabilityOptions {
  /** The share of ops that must be ok, from 0 to 1. Default: none. */
  readonly atLeast?: number;
  /** The longest time in which no op may succeed, in milliseconds. Default: any. */
  readonly outageMsMax?: number;
  /** The nodes, where the faults of the nemesis are to be looked at. */
  readonly nodeIds?: readonly string[];
  /** What the target promises with a majority connected. Default: nothing. Needs `nodeIds`. */
  readonly majority?: MajorityPromise | undefined;
}

interface Share {
  readonly ok: number;
  readonly fail: number;
  /** Never completed included. */
  readonly info: number;
  /** The share of all ops that were ok, from 0 to 1; null where there were none. */
  readonly share: number | null;
}

export interface AvailabilityPhase extends Share {
  /** What the nemesis did: its `f`, or of a `phase` its name; null before it did anything. */
  readonly after: string | null;
  /** Its lines, the first and the last. */
  readonly from: number;
  readonly to: number;
  /** Absent where the history has no times. */
  readonly durationNs?: number;
}

export interface AvailabilityVerdict extends Verdict, Share {
  /** Phases in which no op began are left out. */
  readonly phases: readonly AvailabilityPhase[];
  /** The longest one: by time, where the history has times, else by lines. Absent where no op began. */
  readonly longestOutage?: Outage;
  /** From the first op to the heal: how long no majority of the nodes was up and connected, and how often that began. */
  readonly loadNs?: number;
  readonly quorumLostNs?: number;
  readonly quorumsLost?: number;
  /** The longest time in which no op succeeded under a partial cut, such as a bridge. */
  readonly partialCutOutageNs?: number;
  /** Ops that had to succeed, because a majority was connected for long enough, and those that did not. */
  readonly owed?: number;
  readonly denied?: number;
  readonly findings?: readonly Finding[];
}

/** Unknown where no op succeeded, unless a share is asked for. Linear. */
export function checkAvailability(history: History, options: AvailabilityOptions = {}): AvailabilityVerdict {
  const { atLeast, outageMsMax = Number.POSITIVE_INFINITY, nodeIds, majority } = options;
  const total = new Tally();
  const tallies = new Map<number, Tally>();
  const boundaries = boundariesOf(history);
  let phase = 0;
  for (const invocation of history.clientInvocations()) {
    while (phase + 1 < boundaries.length && boundaries[phase + 1]! <= invocation) phase++;
    const tally = tallies.get(phase) ?? new Tally();
    tallies.set(phase, tally);
    const completion = history.completionOf(invocation);
    const type = completion < 0 ? undefined : history.types[completion];
    tally.add(type);
    total.add(type);
  }
  const phases = [...tallies].map(([index, tally]): AvailabilityPhase => {
    const from = boundaries[index]!;
    const to = (boundaries[index + 1] ?? history.length) - 1;
    const end = Math.min(to + 1, history.length - 1);
    return {
      after: index === 0 ? null : deedOf(history, from),
      from,
      to,
      ...tally.share(),
      ...duration(history, from, end),
    };
  });
  const outage = longestOf(outagesOf(history));
  const { share, ...counts } = total.share();
  const asked = total.count;
  const served =
    nodeIds === undefined || majority === undefined ? undefined : judgeMajority(history, nodeIds, majority);
  const outageMs = (outage?.durationNs ?? 0) / 1e6;
  const wrong = [
    atLeast !== undefined && asked > 0 && share! < atLeast
      ? `${counts.ok} of ${asked} ops were ok, ${percent(share!)}, which is less than ${percent(atLeast)}`
      : undefined,
    outageMs > outageMsMax
      ? `no op succeeded for ${msAsSeconds(outageMs)}, from ${msAsSeconds(history.time(outage!.from) / 1e6)} on, which is longer than ${msAsSeconds(outageMsMax)}`
      : undefined,
    served?.findings.reason(['denied']),
  ].filter((reason) => reason !== undefined);
  const untested = counts.ok === 0 ? `no op succeeded (${asked} invoked), so nothing was tested` : undefined;
  return {
    ...conclusion(wrong.length === 0 ? undefined : wrong.join('; '), { untested }),
    ...counts,
    share,
    phases,
    ...(outage === undefined ? {} : { longestOutage: outage }),
    ...(nodeIds === undefined ? {} : loadUnderFaults(history, nodeIds)),
    ...(served === undefined ? {} : { owed: served.owed, denied: served.denied, findings: served.findings.told }),
  };
}

export const availability = (options: AvailabilityOptions = {}): Checker => ({
  name: 'availability',
  check: (history) => checkAvailability(history, options),
});

class Tally {
  #ok = 0;
  #fail = 0;
  #info = 0;

  get count(): number {
    return this.#ok + this.#fail + this.#info;
  }

  add(type: number | undefined): void {
    if (type === okCode) this.#ok++;
    else if (type === failCode) this.#fail++;
    else this.#info++;
  }

  share(): Share {
    const share = this.count === 0 ? null : this.#ok / this.count;
    return { ok: this.#ok, fail: this.#fail, info: this.#info, share };
  }
}

/** The first lines of all phases: line 0, and where the nemesis has done something. */
function boundariesOf(history: History): number[] {
  const boundaries = [0];
  let asked: number | undefined;
  for (const line of history.nemesisLines()) {
    const isDone = history.f(line) === 'phase' || (asked !== undefined && history.f(asked) === history.f(line));
    asked = isDone ? undefined : line;
    if (isDone) boundaries.push(line);
  }
  return boundaries;
}

function deedOf(history: History, line: number): string {
  const f = history.f(line);
  const value = history.value(line);
  return f === 'phase' && typeof value === 'string' ? value : f;
}

function duration(history: History, from: number, to: number): { readonly durationNs?: number } {
  const durationNs = history.time(to) - history.time(from);
  return Number.isFinite(durationNs) ? { durationNs } : {};
}

/** Rounded down, so that not quite enough never looks like enough. */
const percent = (share: number): string => `${Math.floor(share * 1e4) / 100} %`;
