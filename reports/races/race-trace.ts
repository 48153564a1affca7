/** Arranges the steps of a finding for the lane viewer. */

import { getOrInsert } from '../../checkers/group-by.ts';
import type { RaceFinding, RaceStep } from '../../harness/races/results.ts';
import { shortRequest } from '../../harness/sql/short-sql.ts';
import type { Excerpts, LaneArrow, LaneBand, LaneStep, LaneTrace } from '../html/lane-trace.ts';

/** A trace of up to this many steps is shown whole. */
const shortTraceMax = 24;
/** A longer one shows at most this many writes and lock waits in each lane. */
const notableStepsMax = 8;
const arrowsMax = 3;
const summaryLength = 160;

const transactionStart = /^\s*(?:BEGIN|START\s+TRANSACTION|MULTI)\b/i;
const transactionEnd =
  /(?:^|;)\s*(?:COMMIT|END|ROLLBACK|ABORT|EXEC|DISCARD)(?:\s+(?:WORK|TRANSACTION))?[\s;]*(?:\/\*.*\*\/[\s;]*)?$/i;

export function traceOf(finding: RaceFinding, allExcerpts: Excerpts): LaneTrace {
  const { steps, form, requests } = finding;
  const names =
    form === 'crash' ? [`Request: ${requests[0]}`, 'Retry'] : requests.map((name, i) => `Request ${i + 1}: ${name}`);
  // A crash interrupts the first request. Any other step without a request gets the last lane.
  const laneOf = ({ request, kind }: RaceStep): number =>
    Math.min(names.length, request ?? (kind === 'crash' || kind === 'restart' ? 0 : names.length));
  const hasOthers = steps.some((step) => laneOf(step) === names.length);
  const bands = transactionsIn(steps, laneOf);
  const arrows = form === 'crash' ? [] : overtakenReads(finding);
  const notable = notableSteps(finding, bands, arrows);
  const sources = new Set(steps.map(({ source }) => source));
  return {
    lanes: hasOthers ? [...names, 'No known request'] : names,
    steps: steps.map((step, index) => ({
      ...contentOf(step),
      lane: laneOf(step),
      isFolded: steps.length > shortTraceMax && step.kind === 'statement' && !notable.has(index),
    })),
    bands,
    arrows,
    excerpts: Object.fromEntries(Object.entries(allExcerpts).filter(([source]) => sources.has(source))),
  };
}

function contentOf(step: RaceStep): Omit<LaneStep, 'lane' | 'isFolded'> {
  const { kind, atMs, text, response, source, node, to, connection, reads, writes, waitedForLock } = step;
  const facts = { node, receiver: to, connection, reads: reads?.join(', '), writes: writes?.join(', ') };
  return {
    kind: kind === 'statement' ? kind : kind === 'request' || kind === 'reply' ? 'message' : 'fault',
    atMs,
    label: kind !== 'statement' ? kind : waitedForLock && 'waits for a lock',
    // The statement itself follows its release.
    summary: kind === 'release' ? '' : shortRequest(text, summaryLength),
    text,
    response,
    source,
    facts: Object.entries(facts).flatMap(([name, value = '']) =>
      value === '' ? [] : [[name, String(value)] as const],
    ),
  };
}

/** A transaction lasts until its connection ends it, or its node crashes. Otherwise it is drawn up to its last statement. */
function transactionsIn(steps: readonly RaceStep[], laneOf: (step: RaceStep) => number): readonly LaneBand[] {
  const bands: { lane: number; from: number; to: number }[] = [];
  const open = new Map<string, (typeof bands)[number]>();
  for (const [index, step] of steps.entries()) {
    for (const [key, band] of step.kind === 'crash' ? open : []) {
      if (steps[band.from]!.node !== step.node) continue;
      band.to = index;
      open.delete(key);
    }
    if (step.kind !== 'statement' || step.connection === undefined) continue;
    const key = `${step.node} ${step.to} ${step.connection}`;
    if (transactionStart.test(step.text)) {
      bands.push({ lane: laneOf(step), from: index, to: index });
      open.set(key, bands.at(-1)!);
    }
    const band = open.get(key);
    if (band === undefined) continue;
    band.to = index;
    if (transactionEnd.test(step.text)) open.delete(key);
  }
  return bands;
}

/** The tables that a statement changes itself. A commit only repeats those of its transaction, and a SELECT may only lock. */
const tablesWritten = ({ kind, text, writes = [] }: RaceStep): readonly string[] =>
  kind === 'statement' && transactionEnd.exec(text)?.index !== 0 && !/^\s*SELECT\b/i.test(text) ? writes : [];

/**
 * Finds each table that one request reads, the other then writes, and the first then writes without another read. The
 * steps name tables and not rows, so the tables that differ are preferred.
 */
function overtakenReads({ steps, differences }: RaceFinding): readonly LaneArrow[] {
  const arrows = new Map<string, LaneArrow>();
  /** By table and request: the last read, and the other request's first write after it. */
  const lastReads = new Map<string, ({ from: number; to?: number } | undefined)[]>();
  const readsOf = (table: string) => getOrInsert(lastReads, table, () => []);
  for (const [index, step] of steps.entries()) {
    const { request, reads = [], waitedForLock } = step;
    if (step.kind !== 'statement' || request === undefined) continue;
    const written = tablesWritten(step);
    // A statement that waited took effect at an unknown later time.
    for (const table of reads)
      if (!written.includes(table)) readsOf(table)[request] = waitedForLock ? undefined : { from: index };
    for (const table of written) {
      const [own, other] = [readsOf(table)[request], readsOf(table)[1 - request]];
      if (other !== undefined && !waitedForLock) other.to ??= index;
      if (own?.to === undefined || arrows.has(table)) continue;
      const text = `Request ${request + 1} reads ${table} in step ${own.from + 1}, and sends a write to it in step ${index + 1}. In between, request ${2 - request} sends a write to it in step ${own.to + 1}.`;
      arrows.set(table, { from: own.from, to: own.to, text });
    }
  }
  const differing = differences.flatMap(({ table }) => arrows.get(table) ?? []);
  // A script or a call of another service is only presumed to write.
  const certain = [...arrows.values()].filter(({ to }) =>
    /^\s*(?:INSERT|UPDATE|DELETE)\b(?! \/)/i.test(steps[to]!.text),
  );
  return (differing.length > 0 ? differing : certain).slice(0, arrowsMax);
}

/** Errors of commands without data do not count, because Redis clients probe for features that way. */
const hasFailed = ({ response = '', reads = [], writes = [] }: RaceStep): boolean =>
  response.startsWith('error:') && reads.length + writes.length > 0;

/** The ends of arrows, lock waits, errors, writes to the tables that differ, and the bounds of their transactions. */
function notableSteps(
  { steps, differences, form }: RaceFinding,
  bands: readonly LaneBand[],
  arrows: readonly LaneArrow[],
): ReadonlySet<number> {
  const differs = (table: string): boolean => differences.some((each) => each.table === table);
  const heldWrites = form === 'job' ? (steps.find(({ kind }) => kind === 'hold')?.writes ?? []) : [];
  const byRequest = new Map<number | undefined, number[]>();
  for (const [index, step] of steps.entries()) {
    // The writes before a crash are the half-done work, even if their rows are right.
    const hasNotableWrite = tablesWritten(step).some(
      (table) => differs(table) || (form !== 'twice' && form !== 'pair' && step.request === 0),
    );
    const readsHeldWrite = step.reads?.some((table) => heldWrites.includes(table));
    if (hasNotableWrite || readsHeldWrite || step.waitedForLock || hasFailed(step))
      getOrInsert(byRequest, step.request, () => []).push(index);
  }
  const indexes = [
    ...arrows.flatMap(({ from, to }) => [from, to]),
    ...[...byRequest.values()].flatMap((all) => all.slice(0, notableStepsMax)),
  ];
  const contains = ({ from, to }: LaneBand, index: number): boolean =>
    from <= index && index <= to && steps[index]!.connection === steps[from]!.connection;
  const around = bands.filter((band) => indexes.some((index) => contains(band, index)));
  return new Set([...indexes, ...around.flatMap(({ from, to }) => [from, to])]);
}
