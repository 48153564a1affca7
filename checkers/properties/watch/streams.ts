/**
 * Checks watch streams against the writes of a store in which every write that changes something gets the next revision.
 * The properties are those of etcd: ordered, unique, reliable, atomic, resumable, and bookmarkable.
 *
 * The true sequence of changes is not known, because writes may time out. A change is known if an acknowledged write
 * made it, or if some watch delivered it and a write with an unknown outcome explains it. Each watch must deliver all
 * known changes from its start up to the last revision that it reported. Nothing here depends on real time, because a
 * watch may lag arbitrarily.
 *
 * @see https://etcd.io/docs/v3.6/learning/api_guarantees/#watch-apis
 */
import { displayValue } from '../../../history/display.ts';
import type { History } from '../../../history/history.ts';
import { type Value, valueKey } from '../../../history/value.ts';
import { firstWhere } from '../../binary-search.ts';
import { addTo } from '../../group-by.ts';
import { Findings } from '../findings.ts';
import type { FindingKind } from '../headlines.ts';
import { type ObjectVerdict, verdictFrom } from '../object-checker.ts';
import type { headlines } from './headlines.ts';

type WatchFindings = Findings<typeof headlines>;

/** A put, or a delete if `value` is null. */
export interface Change {
  readonly key: Value;
  readonly value: Value;
}

export interface WatchEvent extends Change {
  readonly revision: number;
}

/** A write that may have taken effect. */
export interface Write {
  /** The line of its completion, or of its invocation if it has none. */
  readonly line: number;
  /** The revision that was acknowledged, or undefined if the outcome is unknown. */
  readonly revision: number | undefined;
  /** The changes that it made. If the outcome is unknown, it made none, or all puts and any of the deletes. */
  readonly changes: readonly Change[];
}

export interface WatchResponse {
  readonly line: number;
  readonly events?: readonly WatchEvent[];
  /** The claim that all events up to this revision have been delivered. */
  readonly progress?: number;
  /** A cancellation, with the oldest revision that can still be watched. */
  readonly compacted?: number;
}

export interface Watch {
  readonly line: number;
  /** The subject of a sentence, such as `The watch of process 3 on n1`. */
  readonly name: string;
  /** The first revision to deliver, or undefined if only the first response shows it. */
  readonly start: number | undefined;
  /** An upper bound on an undefined `start`. */
  readonly startMax?: number;
  /** Whether it watches the whole store, so that every revision has an event for it. */
  readonly isTotal?: boolean;
  /** Names the keys that it watches. See `Streams.topicsOf`. */
  readonly topic: string;
  readonly responses: readonly WatchResponse[];
}

export interface Streams {
  readonly writes: readonly Write[];
  readonly watches: readonly Watch[];
  /** Returns the topics of the watches that must deliver a key's changes. */
  topicsOf(key: Value): readonly string[];
  /** Whether an event may have a cause that is not among the writes, such as the expiry of a lease. */
  isExternal?(event: WatchEvent): boolean;
}

/** The topic of a watch of one key. */
export const keyTopic = (key: Value): string => `key ${valueKey(key)}`;

export interface KnownChanges {
  /** In ascending order. */
  readonly revisions: readonly Revision[];
  /** The changes of each topic in revision order, with the line that shows each. */
  readonly byTopic: ReadonlyMap<string, readonly (WatchEvent & { readonly line: number })[]>;
}

export interface WatchVerdict extends ObjectVerdict {
  readonly watchCount: number;
  readonly eventCount: number;
  /** The number of watches that were cancelled because of a compaction. */
  readonly compactedCount: number;
}

/** The kinds of finding. A kind comes before those that it can cause. */
const kinds = [
  'revision-reused',
  'unexpected',
  'duplicate',
  'reordered',
  'unrequested',
  'skipped',
  'split-revision',
  'wrong-progress',
  'wrongly-compacted',
  'wrong-previous',
];

/** Returns the verdict on the findings of `checkStreams`. It is unknown if no watch delivered an event. */
export function watchVerdict({ watches }: Streams, findings: WatchFindings, unknown?: string): WatchVerdict {
  const responses = watches.flatMap((watch) => watch.responses);
  const eventCount = responses.reduce((sum, { events = [] }) => sum + events.length, 0);
  const untested = eventCount === 0 ? 'no watch delivered an event, so nothing was tested' : undefined;
  return {
    ...verdictFrom(findings.reason(kinds), { unknown, untested }),
    watchCount: watches.length,
    eventCount,
    compactedCount: responses.filter(({ compacted }) => compacted !== undefined).length,
    findings: findings.reported.toSorted((a, b) => kinds.indexOf(a.kind) - kinds.indexOf(b.kind)),
  };
}

/** Finds the violations, in O(n log n) time for n changes and events. */
export function checkStreams(history: History, streams: Streams): { findings: WatchFindings; known: KnownChanges } {
  const findings = new Findings<typeof headlines>();
  const revisions = knownChanges(history, streams, findings);
  const byTopic = new Map<string, (WatchEvent & { line: number })[]>();
  for (const { revision, changes, line } of revisions) {
    for (const { key, value } of changes.values()) {
      const event = { revision, key, value, line };
      for (const topic of streams.topicsOf(key)) addTo(byTopic, topic, event);
    }
  }
  const known = { revisions, byTopic };
  const compactions = new Set(
    streams.watches.flatMap(({ responses }) => responses.flatMap(({ compacted }) => compacted ?? [])),
  );
  for (const watch of streams.watches) {
    checkOrder(watch, streams, findings);
    checkCompleteness(watch, known, compactions, findings);
  }
  return { findings, known };
}

export const describeEvent = ({ key, value, revision }: WatchEvent): string =>
  `the ${value === null ? 'delete of' : `put of ${displayValue(value)} to`} key ${displayValue(key)} at revision ${revision}`;

const idOf = ({ key, value }: Change): string => valueKey([key, value]);

/** The changes that are known to belong to one revision. */
interface Revision {
  readonly revision: number;
  /** The line that shows it first. */
  readonly line: number;
  readonly changes: Map<string, Change>;
  /** The writes of unknown outcome that explain all of `changes`. Undefined if the revision was acknowledged. */
  candidates: readonly Write[] | undefined;
}

/** Returns the known revisions in ascending order, and reports the events that no write explains. */
function knownChanges(history: History, { writes, watches, isExternal }: Streams, findings: WatchFindings): Revision[] {
  const revisions = new Map<number, Revision>();
  /** For each change, the writes of unknown outcome that contain it, and the revisions at which it was delivered. */
  const attempts = new Map<string, { readonly writes: Write[]; readonly revisions: number[] }>();
  for (const write of writes) {
    const { line, revision } = write;
    const changes = new Map(write.changes.map((change) => [idOf(change), change]));
    if (revision === undefined) {
      for (const id of changes.keys()) {
        if (!attempts.has(id)) attempts.set(id, { writes: [], revisions: [] });
        attempts.get(id)!.writes.push(write);
      }
    } else if (changes.size > 0) {
      const other = revisions.get(revision);
      if (other === undefined) revisions.set(revision, { revision, line, changes, candidates: undefined });
      else {
        findings.add('revision-reused', () => ({
          lines: [other.line, line],
          sentence: `The writes of process ${history.process(other.line)} and process ${history.process(line)} were both acknowledged with revision ${revision}.`,
        }));
      }
    }
  }

  /** Adds the event to the known changes, or returns the reason why it cannot have happened. */
  const addOrReject = (event: WatchEvent, line: number): string | undefined => {
    const { revision } = event;
    const id = idOf(event);
    const known = revisions.get(revision);
    if (known?.changes.has(id)) return undefined;
    if (known !== undefined && known.candidates === undefined) return 'the write of that revision made no such change';
    let candidates = known?.candidates ?? [];
    if (!isExternal?.(event)) {
      const attempt = attempts.get(id);
      if (attempt === undefined) return 'no write made that change at that revision';
      if (attempt.revisions.length === attempt.writes.length)
        return `that change already happened at revision ${attempt.revisions.at(-1)}`;
      candidates =
        candidates.length === 0
          ? attempt.writes
          : candidates.filter((write) => write.changes.some((change) => idOf(change) === id));
      if (candidates.length === 0) return 'another event of that revision belongs to a different write';
      attempt.revisions.push(revision);
    }
    const changes = (known?.changes ?? new Map<string, Change>()).set(id, event);
    revisions.set(revision, { revision, line: known?.line ?? line, changes, candidates });
    return undefined;
  };
  for (const watch of watches) {
    for (const { line, events = [] } of watch.responses) {
      for (const event of events) {
        const rejection = addOrReject(event, line);
        if (rejection === undefined) continue;
        findings.add('unexpected', () => ({
          lines: [watch.line, line, revisions.get(event.revision)?.line ?? -1],
          sentence: `${watch.name} delivered ${describeEvent(event)}, but ${rejection}.`,
        }));
      }
    }
  }
  // If only one write explains a revision, all of its puts belong to that revision, even those that no watch delivered.
  const revisionByWrite = new Map<Write, number>();
  for (const { revision, line, changes, candidates: [write, ...others] = [] } of revisions.values()) {
    if (write === undefined || others.length > 0) continue;
    for (const change of write.changes) if (change.value !== null) changes.set(idOf(change), change);
    const earlier = revisionByWrite.get(write);
    revisionByWrite.set(write, revision);
    if (earlier === undefined) continue;
    findings.add('unexpected', () => ({
      lines: [write.line, revisions.get(earlier)!.line, line],
      sentence: `Watches delivered changes of one write by process ${history.process(write.line)} at both revision ${earlier} and revision ${revision}.`,
    }));
  }
  return [...revisions.values()].sort((a, b) => a.revision - b.revision);
}

const eventIdOf = ({ revision, key }: WatchEvent): string => `${revision} ${valueKey(key)}`;

/** Checks the properties that one stream shows by itself. */
function checkOrder(watch: Watch, { topicsOf }: Streams, findings: WatchFindings): void {
  const { name, start = 0 } = watch;
  const delivered = new Set<string>();
  let [last, bookmark] = [0, 0];
  for (const { line, events = [], progress, compacted } of watch.responses) {
    const report = (kind: FindingKind<typeof headlines>, clause: string): void =>
      findings.add(kind, () => ({ lines: [watch.line, line], sentence: `${name} ${clause}.` }));
    const previousRevision = last;
    for (const event of events) {
      const { revision } = event;
      const id = eventIdOf(event);
      const reportEvent = (kind: FindingKind<typeof headlines>, suffix: string): void =>
        report(kind, `delivered ${describeEvent(event)}${suffix}`);
      if (delivered.has(id)) reportEvent('duplicate', ` again, after it had reached revision ${last}`);
      else if (revision < last) reportEvent('reordered', ` after revision ${last}`);
      else if (revision < start) reportEvent('unrequested', `, although it started at revision ${start}`);
      else if (!topicsOf(event.key).includes(watch.topic))
        reportEvent('unrequested', ', although it does not watch that key');
      else if (revision === previousRevision)
        reportEvent('split-revision', ' in a later response than other events of that revision');
      else if (revision <= bookmark)
        reportEvent('wrong-progress', ` after reporting progress up to revision ${bookmark}`);
      delivered.add(id);
      last = Math.max(last, revision);
    }
    const reached = Math.max(last, bookmark);
    if (progress !== undefined && progress < reached)
      report('wrong-progress', `reported progress up to revision ${progress} after it had reached revision ${reached}`);
    bookmark = Math.max(bookmark, progress ?? 0);
    if (compacted !== undefined && compacted <= start)
      report(
        'wrongly-compacted',
        `was cancelled by a compaction at revision ${compacted}, although it started at revision ${start}`,
      );
  }
}

/** Reports the first known change that a watch passed without delivering it. */
function checkCompleteness(
  watch: Watch,
  { byTopic }: KnownChanges,
  compactions: ReadonlySet<number>,
  findings: WatchFindings,
): void {
  const { name, responses } = watch;
  const reports = responses.flatMap(({ line, events = [], progress }) => [
    ...events.map(({ revision }) => ({ line, revision, isEvent: true })),
    ...(progress === undefined ? [] : [{ line, revision: progress, isEvent: false }]),
  ]);
  const [first] = reports;
  if (first === undefined) return;
  const start =
    watch.start ?? Math.min(first.revision + (first.isEvent ? 0 : 1), watch.startMax ?? Number.POSITIVE_INFINITY);
  const end = reports.reduce((highest, { revision }) => Math.max(highest, revision), 0);
  const report = (revision: number, clause: string, witnessLine = -1): void => {
    const passed = reports.filter((each) => each.revision >= revision);
    const next = passed.find(({ isEvent }) => isEvent) ?? passed[0]!;
    const actualClause = next.isEvent
      ? `delivered ${next.revision === revision ? 'another' : 'an'} event of revision ${next.revision}`
      : `reported progress up to revision ${next.revision}`;
    const context = compactions.has(revision) ? ' The store was compacted at that revision.' : '';
    findings.add(next.isEvent ? 'skipped' : 'wrong-progress', () => ({
      lines: [watch.line, witnessLine, next.line],
      sentence: `${name} started at revision ${start} and ${actualClause}, but it never delivered ${clause}.${context}`,
    }));
  };

  const delivered = new Set(responses.flatMap(({ events = [] }) => events.map(eventIdOf)));
  const required = byTopic.get(watch.topic) ?? [];
  for (let i = firstIndexFrom(required, start); i < required.length && required[i]!.revision <= end; i++) {
    const event = required[i]!;
    if (delivered.has(eventIdOf(event))) continue;
    report(event.revision, describeEvent(event), event.line);
    return;
  }
  if (!watch.isTotal) return;
  const revisions = new Set(reports.flatMap(({ revision, isEvent }) => (isEvent ? [revision] : [])));
  // An empty store has revision 1.
  let missing = Math.max(2, start);
  while (revisions.has(missing)) missing++;
  if (missing <= end) report(missing, `an event of revision ${missing}`);
}

/** Returns the index of the first item with this revision or a later one. */
export const firstIndexFrom = (known: readonly { readonly revision: number }[], revision: number): number =>
  firstWhere(0, known.length, (i) => known[i]!.revision >= revision);
