/**
 * Finds the steps that could have influenced a violation: those that precede its evidence in Lamport's happens-before
 * relation. One backward pass gives the same set as comparing vector clocks.
 */
import { type CheckedResults, evidenceExtent } from './headline.ts';
import { type Lines, type Span, spansOf } from './spans.ts';
import type { LogEntry, NodeStep } from './step-log.ts';

export interface CausalPast {
  /** The ops of the evidence. */
  readonly ops: readonly Span[];
  /** Further ops that the proof needs. */
  readonly premises: readonly Span[];
  /** The steps at which the violation shows: the one that broke an invariant, and those that answered `ops`. */
  readonly anchors: readonly NodeStep[];
  /** The steps that precede the evidence, including the anchors. */
  readonly steps: ReadonlySet<NodeStep>;
  /** The position at which the evidence is complete, or Infinity if it needs the whole run. */
  readonly end: number;
  /** The time at which the evidence is complete, unless it needs the whole run. */
  readonly endNs: number | undefined;
}

/** Places a log entry between the history lines around it. The position of a line is its index. */
export const positionOf = ({ lines, place }: LogEntry): number => lines - 1 + (place + 1) / 2 ** 24;

export const isStep = (entry: LogEntry): entry is NodeStep => entry.is === 'step';

/** The id under which the nodes know an op's process. */
export const clientOf = ({ process }: Span): string => `c${process + 1}`;

export const isDuring = ({ index, completion = Number.POSITIVE_INFINITY }: Span, { lines }: LogEntry): boolean =>
  lines > index && lines <= completion;

/** Returns each node's last step at or before a position. */
export function lastSteps(log: readonly LogEntry[], position: number): readonly NodeStep[] {
  const last = new Map<string, NodeStep>();
  for (const entry of log) if (isStep(entry) && positionOf(entry) <= position) last.set(entry.node, entry);
  return [...last.values()];
}

/** Linear in the length of the log times the number of ops in the evidence. */
export function causalPastOf(results: CheckedResults, history: Lines, log: readonly LogEntry[]): CausalPast {
  const { lines = [], premises = [], endNs } = evidenceExtent(results, history) ?? {};
  const ops = spansOf(history, lines);
  const broken = log.find((entry) => entry.is === 'broken');
  const lastLine = ops.reduce((last, { index, completion = index }) => Math.max(last, completion), -1);
  const lastPosition = ops.length > 0 ? lastLine : broken && positionOf(broken);
  const end = endNs === undefined || lastPosition === undefined ? Number.POSITIVE_INFINITY : lastPosition;

  const answers = log.filter((entry) => entry.is === 'answer');
  const replies = ops.map((op) => answers.find((each) => each.invocation === op.index && isDuring(op, each))?.sentBy);
  const anchors = replies.filter((step) => step !== undefined);
  const roots: NodeStep[] = [];
  if (broken !== undefined && positionOf(broken) <= end) {
    // An invariant compares nodes that need not know of each other, and its reason may name none of them.
    const last = lastSteps(log, positionOf(broken));
    const words = new Set(broken.broken.reason.split(/[^\w-]+/));
    const others = last.filter(({ node }) => node !== broken.broken.node && words.has(node));
    anchors.push(...last.filter(({ node }) => node === broken.broken.node));
    roots.push(...(others.length > 0 ? others : last));
  }
  // Any node may be the reason why something did not happen.
  if (replies.includes(undefined) || (ops.length === 0 && end === Number.POSITIVE_INFINITY)) {
    roots.push(...lastSteps(log, end));
  }
  const past = new Set([...anchors, ...roots]);
  for (const { previous, sentBy } of past) {
    if (previous !== undefined) past.add(previous);
    if (sentBy !== undefined) past.add(sentBy);
  }
  return { ops, premises: spansOf(history, premises), anchors, steps: past, end, endNs };
}
