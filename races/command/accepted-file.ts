/** The file in which a team accepts findings, and excludes tables and columns from the comparison. */

import { existsSync, writeFileSync } from 'node:fs';
import { type Document, isAlias, isCollection, isNode, type Node, YAMLMap, YAMLSeq } from 'yaml';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { maskOutput } from '../../harness/secrets/secrets.ts';
import { encodeText, readText, YamlFile, type YamlValue } from '../../harness/support/yaml-file.ts';
import type { AcceptanceHints, RaceFinding, RaceIdentity, RaceSearchResults } from '../model/results.ts';
import { hasFullyPassed, namesExactly, namesRequests, type StaleRace } from '../model/verdict.ts';
import { isWithin, raceKinds } from '../serial/outcome.ts';

export const defaultAcceptedFile = 'ftest.races.yml';

const template = `# ftest races does not report these differences. Add a comment that says why each one is harmless.
targets:
`;

export interface AcceptedEntry extends RaceIdentity, Pick<RaceFinding, 'alsoWith'> {
  readonly line: number;
  /** Whether it matches only its own actions and places. Otherwise a path includes its actions, and a table its columns. */
  readonly isExact: boolean;
}

/** The part of the file that concerns one target. */
export interface AcceptedRaces {
  readonly ignore: readonly string[];
  readonly entries: readonly AcceptedEntry[];
}

/** Throws a BadInput if any part of the file is malformed, or if it is required and does not exist. */
export function readAccepted(path: string, target: string, isRequired = false): AcceptedRaces {
  if (isRequired && !existsSync(path))
    throw BadInput.fileAccess(`the accepted file ${path} does not exist: create it with races --accept`);
  return targetsIn(new YamlFile(path, textAt(path))).get(target) ?? { ignore: [], entries: [] };
}

const textAt = (path: string): string => (existsSync(path) ? readText(path) : template);

function targetsIn({ root }: YamlFile): ReadonlyMap<string, AcceptedRaces> {
  const targets = new Map<string, AcceptedRaces>();
  for (const [name, value] of root.fields(['targets']).targets.entries()) {
    const { ignore, accepted } = value.fields(['ignore', 'accepted']);
    targets.set(name, { ignore: ignore.texts(), entries: accepted.items().map(readEntry) });
  }
  return targets;
}

function readEntry(value: YamlValue): AcceptedEntry {
  const fields = value.fields(['kind', 'requests', 'places', 'calls', 'also-with', 'exact']);
  const isExact = !fields.exact.isAbsent && fields.exact.oneOf([true, false]);
  return {
    ...readIdentity(fields),
    ...(!fields.calls.isAbsent && { calls: fields.calls.texts() }),
    alsoWith: fields['also-with'].items().map(readRequests),
    isExact,
    line: value.line,
  };
}

export function readIdentity({
  kind,
  requests,
  places,
}: Record<'kind' | 'requests' | 'places', YamlValue>): RaceIdentity {
  return { kind: kind.oneOf(raceKinds), requests: readRequests(requests), places: places.texts() };
}

function readRequests(value: YamlValue): readonly string[] {
  const names = value.texts();
  if (names.length === 1 || names.length === 2) return names;
  return value.refuse(`expected one or two requests, such as [POST /orders, POST /orders], got ${names.length}`);
}

const hasRequests = (entry: AcceptedEntry, requests: readonly string[]): boolean =>
  [entry.requests, ...entry.alsoWith].some((each) => (entry.isExact ? namesExactly : namesRequests)(each, requests));

function hasPlaces(entry: AcceptedEntry, found: readonly string[]): boolean {
  // A key may contain a credential, which the file has masked.
  const [stored, places] = [entry.places.map(maskOutput), found.map(maskOutput)];
  if (!entry.isExact) return places.every((place) => stored.some((each) => isWithin(place, each)));
  // A difference without places is a further success, which an entry about a body does not cover.
  return places.length === 0 ? stored.length === 0 : places.every((place) => stored.includes(place));
}

/** An entry without `calls` covers every call of the services in its places. */
const hasCalls = ({ calls }: AcceptedEntry, found: readonly string[]): boolean =>
  calls === undefined || found.every((call) => calls.map(maskOutput).includes(maskOutput(call)));

/** Whether an entry has the kind, the requests, and all places and calls of a difference. */
export const accepts = (entry: AcceptedEntry, { kind, requests, places, calls = [] }: RaceIdentity): boolean =>
  entry.kind === kind && hasRequests(entry, requests) && hasPlaces(entry, places) && hasCalls(entry, calls);

/**
 * Whether ftest 0.4.0 may have written the entry for a counted attempt, for which it named the request's own data. The file
 * then also has an entry for that request with both the counter and that data.
 */
function mayBeForCounter(
  entry: AcceptedEntry,
  entries: readonly AcceptedEntry[],
  counters: readonly string[],
): boolean {
  const isCounter = (place: string): boolean => counters.some((counter) => isWithin(place, counter));
  const revealsAlarm = ({ isExact, requests, places }: AcceptedEntry): boolean =>
    !isExact &&
    requests.some((name) => entry.requests.includes(name)) &&
    places.some(isCounter) &&
    entry.places.every((place) => places.includes(place));
  return !entry.isExact && entry.kind === 'state' && !entry.places.some(isCounter) && entries.some(revealsAlarm);
}

export const isAcceptedBy = (
  entries: readonly AcceptedEntry[],
  identity: RaceIdentity,
  { attemptCounters, hasFormerPlaces }: AcceptanceHints,
): boolean =>
  entries.some(
    (entry) =>
      accepts(entry, identity) &&
      !(entry.isExact && hasFormerPlaces) &&
      !mayBeForCounter(entry, entries, attemptCounters),
  );

/**
 * Returns the entries that the search has shown to be unnecessary.
 *
 * @param isComplete whether all tests were recorded, so that the search knows every pair.
 */
export function staleEntries(
  entries: readonly AcceptedEntry[],
  search: Pick<RaceSearchResults, 'accepted' | 'pairs' | 'findings'>,
  isComplete: boolean,
): readonly StaleRace[] {
  return entries.flatMap((entry) => {
    if (search.accepted.some((identity) => accepts(entry, identity))) return [];
    const { alsoWith, isExact, ...identity } = entry;
    if (!isExact && search.findings.some((finding) => accepts(entry, finding)))
      return [
        {
          ...identity,
          reason: 'it may have been written for a counted attempt; to accept the finding, add exact: true',
        },
      ];
    const pairs = search.pairs.filter(({ requests }) => hasRequests(entry, requests));
    const isKnown = (names: readonly string[]): boolean =>
      isComplete || pairs.some(({ requests }) => namesRequests(names, requests));
    if (!pairs.every(hasFullyPassed) || ![entry.requests, ...alsoWith].every(isKnown)) return [];
    const reason = pairs.length === 0 ? 'these tests have no such pair' : 'no order showed this difference';
    return [{ ...identity, reason }];
  });
}

/** Appends findings to the file as it is now, and keeps its comments and line endings. Throws a BadInput. */
export function addAccepted(path: string, target: string, findings: readonly RaceFinding[]): void {
  const text = textAt(path);
  const file = new YamlFile(path, text);
  // The file may have been edited during the search.
  targetsIn(file);
  const { document } = file;
  const root = collectionFor(document, document.contents, new YAMLMap());
  document.contents = root;
  const section = childOf(document, childOf(document, root, 'targets', new YAMLMap()), target, new YAMLMap());
  const list = childOf(document, section, 'accepted', new YAMLSeq());
  const inline = (names: readonly string[]): Node => document.createNode(names, { flow: true });
  for (const { kind, requests, places, calls, alsoWith } of findings) {
    const others = alsoWith.length > 0 && { 'also-with': alsoWith.map(inline) };
    list.add(
      document.createNode({
        kind,
        requests: inline(requests),
        places: inline(places),
        ...(calls && { calls: inline(calls) }),
        ...others,
        exact: true,
      }),
    );
  }
  const updated = document.toString({ lineWidth: 0, flowCollectionPadding: false });
  try {
    writeFileSync(path, encodeText(text.includes('\r\n') ? updated.replaceAll('\n', '\r\n') : updated));
  } catch (error) {
    throw BadInput.fileAccess(`cannot write ${path} (${(error as NodeJS.ErrnoException).code})`, error);
  }
}

function childOf<Child extends YAMLMap | YAMLSeq>(
  document: Document,
  parent: YAMLMap,
  key: string,
  empty: Child,
): Child {
  const node = parent.get(key, true);
  const child = collectionFor(document, node, empty);
  if (!isAlias(node)) parent.set(key, child);
  return child;
}

/** Returns a node's collection in block style. If the node has no value, returns `empty` with the node's comments. */
function collectionFor<Result extends YAMLMap | YAMLSeq>(document: Document, node: unknown, empty: Result): Result {
  const resolved = isAlias(node) ? node.resolve(document) : node;
  if (isCollection(resolved)) return Object.assign(resolved as Result, { flow: false });
  if (isNode(node)) empty.commentBefore = [node.commentBefore, node.comment].filter(Boolean).join('\n');
  return empty;
}
