/** Detects a transaction that missed a write which had completed before it began. */
import type { Evidence, StepEvidence } from '../../checkers/transactional/evidence.ts';
import { displayMs } from '../../history/display.ts';
import { fromJson, isArray, nameOf, type Value, valuesEqual } from '../../history/value.ts';
import { type Lines, readSpans, type Span } from './spans.ts';
import { displayJson, isRead } from './transaction-text.ts';

export interface MissedWrite {
  readonly writer: Span;
  readonly reader: Span;
  /** Whether no later read saw the write, and later reads show that it is gone rather than delayed. */
  readonly isLost: boolean;
  /** Whether no read after `reader` saw the write. */
  readonly isUnseen: boolean;
  readonly evidence: string;
}

/**
 * Finds a missed write among the anti-dependencies of a cycle, preferring one that was lost.
 *
 * @param order The order that the requested models guarantee.
 */
export function missedWrite(
  { steps = [] }: Evidence,
  order: 'process' | 'realtime',
  lines: Lines,
): MissedWrite | undefined {
  const missed = steps.slice(0, stepsMax).flatMap((step) => ofStep(step, order, lines) ?? []);
  return missed.find(({ isLost }) => isLost) ?? missed[0];
}

/** Bounds the cost, because each step scans the history. */
const stepsMax = 6;

function ofStep(missed: StepEvidence, order: 'process' | 'realtime', lines: Lines): MissedWrite | undefined {
  if (missed.kind !== 'rw' || missed.key === undefined) return undefined;
  const key = fromJson(missed.key);
  const spans = readSpans(lines, ({ value }) => touches(value, key));
  const reader = spans.find(({ index }) => index === missed.from);
  const writer = spans.find(({ index }) => index === missed.to);
  if (reader === undefined || writer?.completion === undefined || writer.type !== 'ok') return undefined;
  if (writer.completion > reader.index || (order === 'process' && writer.process !== reader.process)) return undefined;
  const lists = readsOf(reader, key);
  const readValue = lists[0];
  if (readValue === undefined) return undefined;
  const contains = (read: Value, value: Value): boolean =>
    isArray(read) ? read.some((one) => valuesEqual(one, value)) : valuesEqual(read, value);
  // Only a transaction's last write to a register is visible.
  const writes = writesOf(writer, key);
  const missedValue = (isArray(readValue) ? writes : writes.slice(-1)).find((value) => !contains(readValue, value));
  if (missedValue === undefined) return undefined;
  const isList =
    lists.some(isArray) || microOps(writer.input).some((one) => isOnKey(key, one) && nameOf(one[0]!) === 'append');
  // In a contradictory history, the inferred order of versions may make the newer value look older.
  const isOlder =
    readValue === null ||
    readsOf(writer, key).some((read) => valuesEqual(read, readValue)) ||
    spans.some(
      (span) =>
        (span.completion ?? lines.length) < writer.index &&
        writesOf(span, key).some((value) => contains(readValue, value)),
    );
  if (!isList && !isOlder) return undefined;
  const later = spans.filter(({ index, type }) => type === 'ok' && index > writer.completion!);
  const newer = later.flatMap((span) => writesOf(span, key));
  const reads = later.flatMap((span) => readsOf(span, key));
  const isNeverSeen = !reads.some((read) => contains(read, missedValue));
  const isUnseen = !later.some(
    (span) => span.index > reader.index && readsOf(span, key).some((read) => contains(read, missedValue)),
  );
  // A newer value hides a register's earlier ones, so a write counts as lost only if the last reads return the old
  // value.
  const firstReads = later.flatMap((span) => readsOf(span, key).slice(0, 1));
  const isLost =
    isNeverSeen &&
    (isList
      ? reads.some((read) => newer.some((value) => contains(read, value)))
      : firstReads.length > 1 && firstReads.slice(-2).every((read) => valuesEqual(read, readValue)));
  const gapNs = reader.startNs - (writer.endNs ?? Number.NaN);
  const gapText = Number.isFinite(gapNs) ? `${displayMs(gapNs / 1e6)} earlier` : 'earlier';
  const verb = isList ? 'appended' : 'written';
  const subject = writer.process === reader.process ? 'it had' : `process ${writer.process} had`;
  return {
    writer,
    reader,
    isLost,
    isUnseen,
    evidence: `Process ${reader.process} read key ${displayJson(missed.key)} and missed the value ${displayJson(missedValue as never)}, which ${subject} ${verb} ${gapText}.${isLost ? ' No later read saw it either.' : ''}`,
  };
}

const microOps = (value: Value): readonly (readonly Value[])[] =>
  isArray(value) ? value.filter((one): one is readonly Value[] => isArray(one) && one.length >= 2) : [];

const isOnKey = (key: Value, microOp: readonly Value[]): boolean => valuesEqual(microOp[1]!, key);

const touches = (value: Value, key: Value): boolean => microOps(value).some((microOp) => isOnKey(key, microOp));

const readsOf = ({ output }: Span, key: Value): Value[] =>
  microOps(output).flatMap((microOp) => (isOnKey(key, microOp) && isRead(microOp) ? [microOp[2] ?? null] : []));

const writesOf = ({ input }: Span, key: Value): Value[] =>
  microOps(input).flatMap((microOp) => (isOnKey(key, microOp) && !isRead(microOp) ? [microOp[2] ?? null] : []));
