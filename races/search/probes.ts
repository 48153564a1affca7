/** Chooses the recorded requests that are sent after a race, to see whether its data breaks them. */

import type { HttpRequest } from '../../application/http/http-messages.ts';
import { overlaps } from '../../application/statements/access.ts';
import { groupBy } from '../../checkers/group-by.ts';
import { type Lookup, readdressed } from '../model/lookups.ts';
import { requestNameOf } from '../model/names.ts';
import type { Probe } from '../model/trial.ts';
import type { Pair } from './pairs.ts';
import type { RecordedTest } from './recorded-test.ts';
import { Replays } from './replays.ts';
import type { TestRequest } from './test-requests.ts';

const probesMax = { reading: 3, writing: 4 };

export interface NamedProbe extends Probe {
  readonly name: string;
}

interface Candidate extends Pick<TestRequest, 'name' | 'reads' | 'lookups' | 'isWriting'> {
  probe(): Probe;
}

const describesContent = ([name]: readonly [string, string]): boolean => /^(?:content-|accept$)/i.test(name);

/** A request of another harvested case has a user and rows that do not exist here, so it takes those of the raced request. */
function onBehalfOf(raced: TestRequest, other: Omit<HttpRequest, 'role' | 'port'>, lookups: readonly Lookup[]): Probe {
  const ownValueOf = ({ table, column }: Lookup): string | undefined =>
    raced.lookups.find((each) => each.table === table && each.column === column)?.value;
  const headers = [
    ...raced.request.headers.filter((header) => !describesContent(header)),
    ...other.headers.filter(describesContent),
  ];
  return {
    request: { ...raced.request, ...readdressed(other, lookups, ownValueOf), headers },
    bindings: [],
    lookups: lookups.filter((lookup) => ownValueOf(lookup) === undefined),
  };
}

function candidatesOf({ requests, readers }: RecordedTest, first: TestRequest): readonly Candidate[] {
  const replays = new Replays(requests);
  const probeOf = (each: TestRequest): Probe =>
    each.origin === undefined
      ? { ...replays.replayOf(each), lookups: each.lookups }
      : onBehalfOf(first, each.request, each.lookups);
  const recorded = [...requests.slice(first.index + 1), ...requests.slice(0, first.index)]
    .filter(({ reply, exclusion, name }) => reply.kind === 'ok' && exclusion === undefined && name !== first.name)
    .map((each) => ({ ...each, probe: () => probeOf(each) }));
  const harvested = readers.map(({ request, reads, lookups }) => ({
    name: requestNameOf({ ...first.request, ...request }, undefined, new Set(lookups.map(({ value }) => value))),
    reads,
    lookups,
    isWriting: false,
    probe: () => onBehalfOf(first, request, lookups),
  }));
  return [...recorded, ...harvested];
}

/** Rates how likely a request is to meet the rows that differ. A duplicate breaks those that look it up as the raced request does. */
function relevanceOf({ lookups, reads }: Candidate, first: TestRequest, tables: readonly string[]): number {
  const isKnown = ({ table, column }: Lookup): boolean =>
    first.lookups.some((each) => each.table === table && each.column === column);
  const ofTables = lookups.filter(({ table }) => tables.includes(table));
  const needsOtherRows = lookups.some((each) => !ofTables.includes(each) && !isKnown(each));
  const focus = reads.filter((table) => overlaps([table], tables)).length / reads.length;
  return 2 * Number(ofTables.some(isKnown)) + Number(ofTables.length > 0) - 2 * Number(needsOtherRows) + focus;
}

/** Returns requests that read these tables. The raced request is sent again after those that only read. */
export function probesOf(test: RecordedTest, { first }: Pair, tables: readonly string[]): readonly NamedProbe[] {
  const ranked = candidatesOf(test, first)
    .filter(({ reads }) => overlaps(reads, tables))
    .map((each) => ({ ...each, relevance: relevanceOf(each, first, tables) }))
    .sort((a, b) => b.relevance - a.relevance);
  const distinct = [...groupBy(ranked, ({ name }) => name).values()].map(([best]) => best!);
  const named = ({ name, probe }: Candidate): NamedProbe => ({ name, ...probe() });
  return [
    ...distinct
      .filter(({ isWriting }) => !isWriting)
      .slice(0, probesMax.reading)
      .map(named),
    { name: first.name, bindings: [], lookups: [] },
    ...distinct
      .filter(({ isWriting }) => isWriting)
      .slice(0, probesMax.writing)
      .map(named),
  ];
}
