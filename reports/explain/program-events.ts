/** Turns the steps of programs into events of a trace, and ranks them by their distance from the evidence. */

import { shortRequest } from '../../application/sql/short-sql.ts';
import { firstWhere } from '../../checkers/binary-search.ts';
import { getOrInsert, groupBy } from '../../checkers/group-by.ts';
import { summaryOfJsonLog } from '../../harness/recording/log-kinds.ts';
import { lostFileSteps } from '../../harness/recording/lost-file-steps.ts';
import { noteOf, type ProgramStep, shortened } from '../../harness/recording/program-steps.ts';
import { instantCrashes, isFaultOp } from '../../harness/spec/fault.ts';
import { displayTime, truncate } from '../../history/display.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { handshake, noiseIn, readableStep } from './program-noise.ts';
import { type Lines, lastLineAt, type Span } from './spans.ts';
import { type TraceEvent, weights } from './trace-event.ts';

const lengthsMax = { text: 110, response: 60, rows: 110, line: 90 };

/** A request that took longer, or was in flight at a fault, says when it was sent. */
const slowNs = 20 * nsPerMs;

const triggerDelayNs = 10;

/** A step that repeats an earlier one is kept if a new one or the end of its lane follows within this many steps. */
const repeatsKept = 3;

/** Only the last steps of an op attract others, because its earlier ones are often attempts that failed. */
const anchorsPerOp = 16;

/** PostgreSQL rebuilds these files after a crash, so it loses hundreds of writes to them without harm. */
const rebuiltFile = /^\w+ (?:\S*\/)?(?:base\/(?:\d+\/|pgsql_tmp)|global\/(?:\d|pg_)|pg_(?!wal)[a-z_]+\/|postmaster\.)/;

/** A log line's own time would seem to contradict the trace's, which starts with the load. */
const timestamp = /^\d{4}-\d\d-\d\d[T ][\d:.,]+(?:Z| UTC)? /;

/** The terminal shows this many of the lines that a program logs at once. */
const burstMax = 3;

/** A request is placed at its response, because only then it has certainly taken effect. */
const timeOfStep = ({ response, lockWaitNs, sentNs }: ProgramStep): number => response?.sentNs ?? lockWaitNs ?? sentNs;

/** A step, or one half of a request during which the server waited for a lock or took steps, or the trace ends. */
interface Part extends ProgramStep {
  readonly whole: ProgramStep;
  readonly half?: 'request' | 'response';
}

/** Also numbers the transactions across all connections. */
function partsOf(steps: readonly ProgramStep[], endNs: number): readonly Part[] {
  const callers = new Set(steps.flatMap(({ kind, from, site }) => (kind === 'request' || site ? from : [])));
  const numbers = new Map<string, number>();
  return steps.flatMap((whole): Part | Part[] => {
    const transaction =
      whole.transaction && getOrInsert(numbers, `${whole.connection} ${whole.transaction}`, () => numbers.size + 1);
    const part = { ...whole, transaction, whole };
    const { response, isLost: _, ...request } = part;
    const isSplit = callers.has(whole.to ?? '') || whole.lockWaitNs !== undefined || timeOfStep(whole) > endNs;
    if (response === undefined || !isSplit) return part;
    return [
      { ...request, half: 'request' },
      { ...part, half: 'response', site: undefined },
    ];
  });
}

function hasFaultBetween(history: Lines, fromNs: number, toNs: number): boolean {
  for (let line = lastLineAt(history, toNs); line >= 0 && history.op(line).time >= fromNs; line--)
    if (history.op(line).process === 'nemesis' && isFaultOp(history.op(line))) return true;
  return false;
}

/** Returns the file operation that each crash has directly followed, if any. */
function crashedStepsOf(steps: readonly ProgramStep[], history: Lines): ReadonlySet<ProgramStep> {
  const lastByCrash = new Map<number, ProgramStep>();
  for (const step of steps.filter(({ kind }) => kind === 'file')) {
    const { from, sentNs } = step;
    for (let line = lastLineAt(history, sentNs + triggerDelayNs); line >= 0; line--) {
      const op = history.op(line);
      if (op.time < sentNs) break;
      const fault = isFaultOp(op) ? op.value : undefined;
      const isCrash = fault !== undefined && 'nodes' in fault && instantCrashes.includes(fault.f);
      if (isCrash && fault.nodes.includes(from)) lastByCrash.set(line, step);
    }
  }
  return new Set(lastByCrash.values());
}

function describeResult(
  { kind, half, text, sentNs, lockWaitNs, response }: Part,
  history: Lines,
  scale: number,
): string | false {
  if (lockWaitNs !== undefined)
    return response ? '(after waiting for a lock)' : `→ waits for a lock${half ? '' : ', and gets no response'}`;
  if (half !== undefined) return false;
  if (response === undefined) return kind === 'request' && '→ no response';
  const lengthMax = response.text.startsWith('(') ? lengthsMax.rows : lengthsMax.response;
  const sent =
    response.sentNs - sentNs > slowNs || hasFaultBetween(history, sentNs, response.sentNs)
      ? `, sent at ${displayTime(sentNs)}`
      : '';
  return (
    (response.text !== text.toUpperCase().replace(/;$/, '') || sent !== '') &&
    `→ ${shortened(response.text, scale * lengthMax)}${sent}`
  );
}

function subjectOf({ from, to, connection, transaction, op, call, half, isGuessed }: Part, history: Lines): string {
  if (from === 'clients') return half === 'response' ? `Request ${call} ← ${to}` : `Request ${call} → ${to}`;
  const receiver = to && `${half === 'response' ? '←' : '→'} ${to}`;
  const served = call === undefined ? op !== undefined && `process ${history.op(op).process}` : `request ${call}`;
  const purpose = served && `${isGuessed ? 'probably ' : ''}for ${served}`;
  return [from, receiver, connection && `#${connection}`, transaction && `T${transaction}`, purpose]
    .filter(Boolean)
    .join(' ');
}

/** A structured line has its message after other fields, where truncation would remove it. */
function logBodyOf(line: string, lengthMax: number): string {
  const text = (line.length > lengthMax && summaryOfJsonLog(line)) || line.replace(timestamp, '');
  return truncate(shortened(text, Number.POSITIVE_INFINITY), lengthMax);
}

function bodyOf({ kind, half, text, response }: Part, scale: number): string {
  const lengthMax = scale * lengthsMax.text;
  if (kind === 'log') return logBodyOf(text, lengthMax);
  if (half === 'response') return shortened(response!.text, lengthMax);
  // The long trace has statements as they were sent, so that a hold can be copied from it.
  return scale === 1 && (kind === 'request' || kind === 'hold')
    ? shortRequest(text, lengthMax)
    : shortened(text, lengthMax);
}

/** Returns one line, or two if it would be long. */
function describePart(part: Part, history: Lines, scale: number): readonly string[] {
  const { kind, site } = part;
  const note = part.half === 'request' ? undefined : noteOf(part);
  const body = bodyOf(part, scale);
  const prefix = kind === 'hold' ? `ftest ${part.action} ` : '';
  const text = `${prefix}${subjectOf(part, history)}${kind === 'log' ? ' logs' : ''}: ${body}`;
  const rest = [
    describeResult(part, history, scale),
    note && `✗ ${note}`,
    site && `(${part.isGuessed && (part.op ?? part.call) === undefined ? 'probably ' : ''}${site})`,
  ]
    .filter(Boolean)
    .join('  ');
  return rest === '' || text.length + rest.length < lengthsMax.line ? [`${text} ${rest}`.trimEnd()] : [text, rest];
}

/** Groups the steps that belong together: those for one op or one request of a scenario, or else those of a connection. */
function laneOf({ from, connection, transaction, site, op, call }: ProgramStep): string {
  if (call !== undefined) return `request ${call}`;
  if (op !== undefined) return `op ${op}`;
  // A background loop often alternates between a queue and a database.
  return connection === undefined || (site !== undefined && transaction === undefined) ? from : `#${connection}`;
}

/** Returns the steps in the middle of loops, such as retries and polls. */
function repeatsIn(steps: readonly ProgramStep[]): ReadonlySet<ProgramStep> {
  const inLoops = (groups: readonly (readonly ProgramStep[])[], keptCount: number): readonly ProgramStep[] => {
    const seen = new Set<string>();
    const texts = groups.map((group) =>
      JSON.stringify(group.map((step) => [step.text, step.response?.text, step.isLost])),
    );
    const isNew = [...texts.map((text) => seen.size < seen.add(text).size), true];
    return groups.filter((_, i) => !isNew.slice(i, i + keptCount + 1).includes(true)).flat();
  };
  const lanes = [...groupBy(steps, laneOf).values()];
  // A scenario repeats whole requests in `eventually`. Concurrent requests are not a loop, even if they are alike.
  const calls = lanes.filter(([first]) => first!.from === 'clients');
  const overlaps = (i: number): boolean =>
    i >= 0 && i + 1 < calls.length && calls[i + 1]![0]!.sentNs < timeOfStep(calls[i]![0]!);
  const sequential = calls.filter((_, i) => !overlaps(i) && !overlaps(i - 1));
  return new Set([
    ...inLoops(sequential, 1),
    ...lanes.flatMap((lane) =>
      inLoops(
        lane.map((step) => [step]),
        repeatsKept,
      ),
    ),
  ]);
}

/**
 * Returns the steps that could have influenced the responses of the ops, in Lamport's sense. A message counts as received
 * when it is sent, so the result may have a few steps too many.
 */
function pastOf(steps: readonly ProgramStep[], ops: readonly Span[]): readonly ProgramStep[] {
  const active = new Set(steps.flatMap(({ from, to = from }) => [from, to]));
  // Any node may be the reason why something did not happen, and a scenario talks to all of them.
  if (
    ops.length === 0 ||
    active.has('clients') ||
    ops.some(({ type, node = '' }) => type === 'info' || !active.has(node))
  )
    return steps;
  const untilNs = new Map<string, number>();
  const extend = (node: string, atNs: number): unknown => untilNs.set(node, Math.max(atNs, untilNs.get(node) ?? -1));
  const matters = (node: string, atNs: number): boolean => atNs <= (untilNs.get(node) ?? -1);
  for (const { node = '', endNs = 0 } of ops) extend(node, endNs);
  const messages = steps.flatMap(({ from, to, sentNs, response }) =>
    to === undefined
      ? []
      : [{ from, to, sentNs }, ...(response ? [{ from: to, to: from, sentNs: response.sentNs }] : [])],
  );
  for (const { from, to, sentNs } of messages.sort((a, b) => b.sentNs - a.sentNs)) {
    if (matters(to, sentNs)) extend(from, sentNs);
  }
  return steps.filter(({ from, sentNs }) => matters(from, sentNs));
}

export interface ProgramEvents {
  readonly events: readonly TraceEvent[];
  /** The times at which the ops of the evidence made progress, and those of losses. */
  readonly anchorsNs: readonly number[];
}

/** @param ops The ops of the evidence. Without any, the last op that a program served before `endNs` takes their place. */
export function programEvents(
  recorded: readonly ProgramStep[],
  history: Lines,
  ops: readonly Span[],
  endNs: number,
): ProgramEvents {
  const steps = recorded.map(readableStep);
  const noise = noiseIn(steps);
  const [past, repeats] = [new Set(pastOf(steps, ops)), repeatsIn(steps.filter((step) => !noise.has(step)))];
  const servers = new Set(steps.flatMap(({ kind, to }) => (kind === 'request' ? to : [])));
  // The statements that a database receives say more than its own files.
  const isInternal = ({ kind, from, site, text }: ProgramStep): boolean =>
    kind === 'file' ? !site && servers.has(from) : kind === 'request' && handshake.test(text);
  const bursts = groupBy(
    steps.filter((step) => step.kind === 'log' && !noise.has(step)),
    ({ from, sentNs }) => `${from} ${displayTime(sentNs)}`,
  );
  const losses = lostFileSteps(steps);
  // If a native program names a file that has lost data, the files that it never syncs are less likely to matter.
  const nativeLosses = [...losses.keys()].filter(({ site, text }) => site === undefined && !rebuiltFile.test(text));
  const hasNamedLoss = nativeLosses.some((step) => losses.get(step) === 'named');
  const minorLosses = new Set(nativeLosses.filter((step) => hasNamedLoss && losses.get(step) === 'other'));
  const minor = new Set([
    ...minorLosses,
    ...steps.filter(isInternal),
    ...[...bursts.values()].flatMap((lines) => lines.slice(burstMax)),
  ]);
  // A response follows the steps that its server took in the same instant.
  const rankOf = ({ half }: Part): number => Number(half === 'response');
  const sorted = partsOf(steps, endNs).toSorted((a, b) => timeOfStep(a) - timeOfStep(b) || rankOf(a) - rankOf(b));
  const crashed = crashedStepsOf(steps, history);
  const events = sorted.map((step): TraceEvent => {
    const isMarked =
      crashed.has(step.whole) ||
      step.kind === 'hold' ||
      step.isSplitInCharacter === true ||
      (step.isLost === true &&
        step.kind !== 'message' &&
        !minorLosses.has(step.whole) &&
        !(step.kind === 'file' && rebuiltFile.test(step.text)));
    const isIrrelevant = noise.has(step.whole) || repeats.has(step.whole) || !past.has(step.whole);
    const isHidden = isIrrelevant && !crashed.has(step.whole);
    return {
      // A step precedes a fault that it triggers in the same instant.
      position: lastLineAt(history, timeOfStep(step) - 1) + 2 ** -25,
      atNs: timeOfStep(step),
      lines: (scale) => describePart(step, history, scale),
      weight: isHidden
        ? weights.never
        : isMarked
          ? weights.always
          : minor.has(step.whole)
            ? weights.inFile
            : weights.near,
      ...(isMarked && { kind: `${step.from} ${step.kind} ${losses.get(step.whole) === 'named'}` }),
      lane: laneOf(step),
      framesLane: step.from === 'clients',
      issue: step.from === 'clients' || step.half === 'response' ? undefined : step.issue,
    };
  });
  const lastServed = sorted.findLast((step) => step.op !== undefined && timeOfStep(step) <= endNs)?.op;
  const evidence = ops.length === 0 ? [lastServed] : ops.map(({ index }) => index);
  const shown = sorted.filter((_, i) => events[i]!.weight >= weights.near);
  // A fault at an I/O site follows its step at once, and the steps before it show what it interrupted.
  const hit = shown.findLastIndex((step) => hasFaultBetween(history, step.sentNs, step.sentNs + triggerDelayNs));
  const anchors = [
    ...shown.slice(0, hit + 1).slice(-anchorsPerOp),
    ...shown.filter(({ isLost, kind }) => isLost && kind !== 'message').slice(-anchorsPerOp),
    ...shown.filter(({ kind }) => kind === 'hold').slice(-anchorsPerOp),
    ...evidence.flatMap((index) => shown.filter(({ op }) => op !== undefined && op === index).slice(-anchorsPerOp)),
    ...ops.flatMap((op) => laterStepsFor(op, shown)),
  ];
  return { events, anchorsNs: anchors.map(timeOfStep) };
}

/** Returns the background steps that mention the element of an add, such as a job's, unless that number is commonplace. */
function laterStepsFor({ f, input, startNs }: Span, steps: readonly Part[]): readonly Part[] {
  if (f !== 'add' || !Number.isInteger(input)) return [];
  const element = new RegExp(`(?<![\\w$.])${input}(?![\\w.])`);
  const later = steps.filter(({ op, sentNs, text }) => op === undefined && sentNs >= startNs && element.test(text));
  return later.length > anchorsPerOp ? [] : later;
}

/** Returns a function from a time to its distance from the nearest anchor. */
export function distanceFrom(anchorsNs: readonly number[]): (atNs: number) => number {
  const sorted = anchorsNs.toSorted((a, b) => a - b);
  return (atNs) => {
    const next = firstWhere(0, sorted.length, (i) => sorted[i]! >= atNs);
    const distances = sorted.slice(Math.max(0, next - 1), next + 1).map((anchorNs) => Math.abs(anchorNs - atNs));
    return Math.min(...distances, Number.MAX_SAFE_INTEGER);
  };
}
