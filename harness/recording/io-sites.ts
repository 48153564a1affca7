/** I/O sites: the distinct requests and file operations of programs, without their data. */
import { groupBy } from '../../checkers/group-by.ts';
import { nsPerMs, nsPerS } from '../../history/time-units.ts';
import type { NodeStage } from './file-operations.ts';
import { matchesSite, type SiteNames } from './site-names.ts';

/**
 * A `step` is a request or a file operation. The other kinds are the opening of a connection, a wait between two statements
 * of a transaction, and the firing of a timer.
 */
export type SiteKind = 'step' | 'connect' | 'in-transaction' | 'timer';

/** A timer that a program set when it sent a request or opened a connection. */
export interface CallerTimeout {
  readonly lengthMs: number;
  /** The time from the visit until the timer is due. */
  readonly leftMs: number;
}

/** One execution of an I/O site. Times are nanoseconds since the load began. */
export interface SiteVisit {
  readonly from: string;
  /** Absent for a file operation. */
  readonly to?: string | undefined;
  readonly isToStandIn?: boolean;
  readonly atNs: number;
  /** The time at which a trigger for the site would last have fired within `triggerLeadNs` before this visit, or -1. */
  readonly previousNs: number;
  /** Separates visits that do different work, such as a poll that finds a job from one that finds none. */
  readonly variant?: string;
  /** The kind of line that the program has logged for the first time since its previous file operation, other than on temporary files. */
  readonly afterLog?: string | undefined;
  /** How long the receiver took to respond, if it did. */
  readonly responseNs?: number;
  /** Absent for a native program, whose timers ftest cannot see. */
  readonly timeouts?: readonly CallerTimeout[];
  /** Set if the visit ends a silence of its variant that is much longer than any other, as a late retry does. */
  readonly isResumption?: boolean;
}

export interface IoSite {
  readonly name: string;
  readonly kind: SiteKind;
  /** The first few visits of each variant, its resumption, and those that follow a new kind of log line, in order. */
  readonly visits: readonly SiteVisit[];
  /** The number of all visits. */
  readonly count: number;
  /** The times of each node's first few hundred visits. */
  readonly timesNs?: Readonly<Record<string, readonly number[]>>;
  /** The kind of each fault that a visit triggered. */
  readonly faults: readonly string[];
}

/** A visit as the simulator observes it. */
export interface ObservedVisit extends Omit<SiteVisit, 'previousNs' | 'isResumption'> {
  readonly names: SiteNames;
  readonly kind: SiteKind;
  /** The kind of fault that it triggered. */
  readonly fault?: string;
  /** Set if a fault here would equal one at the next step. */
  readonly isRedundant?: boolean;
  /** Present for a file operation. */
  readonly stage?: NodeStage;
  readonly isFailure?: boolean;
}

export const sitesMax = 2000;
export const visitsMax = 6;
const timesMax = 500;

/** A schedule's entry begins to wait for its site this long before the recorded visit, so that it still fires in a shrunk run. */
export const triggerLeadNs = 50 * nsPerMs;

const silenceNsMin = nsPerS;

/** Groups the visits of a run by their sites, in the order of their first visits. */
export function sitesOf(observed: readonly ObservedVisit[]): readonly IoSite[] {
  const all = observed.toSorted((a, b) => a.atNs - b.atNs);
  const positions = new Map(all.map((visit, i) => [visit, i]));
  const useful = all.filter(({ isRedundant, fault }) => !isRedundant || fault !== undefined);
  return [...groupBy(useful, ({ names }) => names[0])].slice(0, sitesMax).map(([name, ofSite]) => {
    // A fault cannot be placed between the steps of one instant.
    const separate = ofSite.filter(({ atNs }, i) => atNs !== ofSite[i - 1]?.atNs);
    const variants = [...groupBy(separate, ({ variant }) => variant).values()];
    const resumptions = new Set(variants.map(resumptionOf));
    const first = new Set(variants.flatMap((visits) => visits.slice(0, visitsMax)));
    const visits = separate
      .filter((each) => first.has(each) || resumptions.has(each) || each.afterLog !== undefined)
      .map((each): SiteVisit => {
        const { names, kind, fault, isRedundant, stage, isFailure, ...visit } = each;
        return { ...visit, previousNs: previousNsOf(all, positions.get(each)!), isResumption: resumptions.has(each) };
      });
    const faults = ofSite.flatMap(({ fault }) => fault ?? []);
    return { name, kind: ofSite[0]!.kind, visits, count: ofSite.length, timesNs: timesByNodeOf(ofSite), faults };
  });
}

function timesByNodeOf(visits: readonly ObservedVisit[]): Record<string, readonly number[]> {
  const byNode = [...groupBy(visits, ({ from }) => from)];
  return Object.fromEntries(byNode.map(([node, all]) => [node, all.slice(0, timesMax).map(({ atNs }) => atNs)]));
}

/** A periodic poll has no resumption, because its silences are alike. */
function resumptionOf(visits: readonly ObservedVisit[]): ObservedVisit | undefined {
  const silencesNs = visits.map(({ atNs }, i) => atNs - (visits[i - 1]?.atNs ?? 0));
  const [longestNs = 0, secondNs = 0] = silencesNs.toSorted((a, b) => b - a);
  return longestNs >= Math.max(silenceNsMin, 1.5 * secondNs) ? visits[silencesNs.indexOf(longestNs)] : undefined;
}

function previousNsOf(all: readonly ObservedVisit[], position: number): number {
  const { names, atNs } = all[position]!;
  for (let i = position - 1; i >= 0 && all[i]!.atNs >= atNs - triggerLeadNs; i--) {
    const earlier = all[i]!;
    if (earlier.atNs < atNs && matchesSite(earlier.names, names[0])) return earlier.atNs;
  }
  return -1;
}

/** Whether a site is an operation on a file that no recovery reads. */
export const isOnTemporaryFile = (siteName: string): boolean => /^\S+ \/(?:tmp|dev|run)\//.test(siteName);

/** Whether a site removes a file that nothing syncs or renames, such as a probe of a folder's permissions. */
export function removesScratchFile(site: string, all: readonly IoSite[]): boolean {
  const [, path] = /^unlink (.+)/.exec(site) ?? [];
  return path !== undefined && !all.some(({ name }) => /^(?:\w*sync|rename)/.test(name) && name.includes(path));
}

const read =
  /^(?:select|show|begin|start|table|[hm]?get|head |h?exists|[lxz](?:rev)?range|[hlx]len|[sz]card|smembers|p?ttl|[hsz]?scan|info|ping|hello|client |read|l?stat|f?access|open)/i;
const sessionSetting = /^set (?:session |local |time zone |transaction |\w+ (?:to|=) )/i;
const readWithSubqueries = /^with (?!.*\b(?:insert|update|delete)\b)/i;

/** Guesses whether a step changes nothing. No verdict depends on this. */
export const isRead = (siteName: string): boolean =>
  [read, sessionSetting, readWithSubqueries].some((pattern) => pattern.test(siteName));
