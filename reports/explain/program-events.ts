/** Turns the steps of programs into events of a trace, and ranks them by their distance from the evidence. */
import { firstWhere } from '../../checkers/binary-search.ts';
import { groupBy } from '../../checkers/group-by.ts';
import type { ProgramStep } from '../../harness/program-steps.ts';
import { maskCredentials } from '../../harness/secrets.ts';
import { displayTime, truncate } from '../../history/display.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { type Lines, lastLineAt, type Span } from './spans.ts';
import { type TraceEvent, weights } from './trace-event.ts';

const lengthsMax = { text: 110, response: 60, line: 90 };

/** A request that took longer says when it was sent. */
const slowNs = 20 * nsPerMs;

/** A step that repeats an earlier one is kept if a new one or the end of its lane follows within this many steps. */
const repeatsKept = 3;

/** Only the last steps of an op attract others, because its earlier ones are often attempts that failed. */
const anchorsPerOp = 16;

/** Redis clients send these commands on each new connection, and ignore their errors. */
const handshake = /^(?:hello$|info$|client (?:setinfo|maint_notifications) )/i;

const shortened = (text: string, lengthMax: number): string =>
  truncate(maskCredentials(text).replace(/\s+/g, ' ').trim(), lengthMax);

/** A request is placed at its response, because a statement that waits for a lock takes effect only then. */
const timeOfStep = ({ response, sentNs }: ProgramStep): number => response?.sentNs ?? sentNs;

/** A step, or one half of a request during which the server took steps of its own. */
interface Part extends ProgramStep {
  readonly whole: ProgramStep;
  readonly half?: 'request' | 'response';
}

function partsOf(steps: readonly ProgramStep[]): readonly Part[] {
  const callers = new Set(steps.flatMap(({ kind, from, site }) => (kind === 'request' || site ? from : [])));
  return steps.flatMap((whole): Part | Part[] => {
    const { response, isLost: _, ...request } = whole;
    if (response === undefined || !callers.has(whole.to ?? '')) return { ...whole, whole };
    return [
      { ...request, whole, half: 'request' },
      { ...whole, whole, half: 'response', site: undefined },
    ];
  });
}

/**
 * Says when a request was sent, if it took long or if a transaction that may have held its lock ended meanwhile. It never
 * claims a lock wait, because a slow response looks the same.
 */
function describeWait(step: ProgramStep, all: readonly ProgramStep[]): string {
  const { to, text, sentNs } = step;
  const endsMeanwhile = (other: ProgramStep): boolean =>
    other.to === to &&
    other.connection !== step.connection &&
    other.sentNs > sentNs &&
    other.sentNs < timeOfStep(step) &&
    /^(?:commit|rollback)/i.test(other.text);
  const mayHaveWaited = /update|delete|insert|lock|for share/i.test(text) && all.some(endsMeanwhile);
  return mayHaveWaited || timeOfStep(step) - sentNs > slowNs ? `, sent at ${displayTime(sentNs)}` : '';
}

const lossNotes = {
  request: '✗ this response never arrived',
  message: '✗ never arrived',
  file: '✗ not durable when the power failed',
  log: '',
};

function subjectOf({ from, to, connection, op, call, half }: Part, history: Lines): string {
  if (from === 'clients') return half === 'response' ? `Request ${call} ← ${to}` : `Request ${call} → ${to}`;
  const receiver =
    to === undefined ? '' : ` ${half === 'response' ? '←' : '→'} ${to}${connection ? ` #${connection}` : ''}`;
  if (call !== undefined) return `${from}${receiver} for request ${call}`;
  return `${from}${receiver}${op === undefined ? '' : ` for process ${history.op(op).process}`}`;
}

/** Returns one line, or two if it would be long. */
function describePart(part: Part, all: readonly ProgramStep[], history: Lines, scale: number): readonly string[] {
  const { kind, half, response, site, isLost } = part;
  const body = shortened(half === 'response' ? response!.text : part.text, scale * lengthsMax.text);
  const text = `${subjectOf(part, history)}${kind === 'log' ? ' logs' : ''}: ${body}`;
  const result = response
    ? `→ ${shortened(response.text, scale * lengthsMax.response)}${describeWait(part, all)}`
    : kind === 'request' && '→ no response';
  const rest = [
    half === undefined && response?.text !== part.text && result,
    isLost && lossNotes[kind],
    site && `(${site})`,
  ]
    .filter(Boolean)
    .join('  ');
  return rest === '' || text.length + rest.length < lengthsMax.line ? [`${text} ${rest}`.trimEnd()] : [text, rest];
}

/** Groups the steps that belong together: those for one op or one request of a scenario, or else those of a connection. */
function laneOf({ from, connection, op, call }: ProgramStep): string {
  if (call !== undefined) return `request ${call}`;
  return op !== undefined ? `op ${op}` : connection === undefined ? from : `#${connection}`;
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
  steps: readonly ProgramStep[],
  history: Lines,
  ops: readonly Span[],
  endNs: number,
): ProgramEvents {
  const [past, repeats] = [new Set(pastOf(steps, ops)), repeatsIn(steps)];
  const servers = new Set(steps.flatMap(({ kind, to }) => (kind === 'request' ? to : [])));
  // The statements that a database receives say more than its own files.
  const isInternal = ({ kind, from, site, text }: ProgramStep): boolean =>
    !site && (kind === 'file' ? servers.has(from) : kind === 'request' && handshake.test(text));
  const sorted = partsOf(steps).toSorted((a, b) => timeOfStep(a) - timeOfStep(b));
  const events = sorted.map((step): TraceEvent => {
    const isMarked = step.isLost === true && step.kind !== 'message';
    const isHidden = repeats.has(step.whole) || !past.has(step.whole);
    return {
      position: lastLineAt(history, timeOfStep(step)) + 2 ** -25,
      atNs: timeOfStep(step),
      lines: (scale) => describePart(step, steps, history, scale),
      weight: isHidden ? weights.never : isMarked ? weights.always : isInternal(step) ? weights.inFile : weights.near,
      ...(isMarked && { kind: `${step.from} ${step.kind}` }),
      ...(step.kind === 'log' && { kind: `${step.from} log at ${displayTime(step.sentNs)}` }),
      lane: laneOf(step),
      issue: step.from === 'clients' || step.half === 'response' ? undefined : step.issue,
    };
  });
  const lastServed = sorted.findLast((step) => step.op !== undefined && timeOfStep(step) <= endNs)?.op;
  const evidence = ops.length === 0 ? [lastServed] : ops.map(({ index }) => index);
  const shown = sorted.filter((_, i) => events[i]!.weight >= weights.near);
  const anchors = [
    ...shown.filter(({ isLost, kind }) => isLost && kind !== 'message').slice(-anchorsPerOp),
    ...evidence.flatMap((index) => shown.filter(({ op }) => op !== undefined && op === index).slice(-anchorsPerOp)),
  ];
  return { events, anchorsNs: anchors.map(timeOfStep) };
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
