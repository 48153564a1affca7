/** Explains the dependencies between list-append transactions. */
import { formatValue } from '../../../history/value.ts';
import type { CycleStep } from '../component-search.ts';
import type { ExplainStep, StepReason } from '../cycle-evidence.ts';
import { RW, WR } from '../graph.ts';
import { ABORTED, APPEND, listRead, type Transactions } from '../transactions.ts';
import { NO_WRITER } from './append-index.ts';
import { UNPLACED, type VersionOrders } from './version-orders.ts';

/** Returns a function that explains a cycle's steps. Each key's longest read is the witness for its element order. */
export function appendStepExplainer(transactions: Transactions, orders: VersionOrders): ExplainStep {
  const { microOps, keys, values } = transactions;
  const element = (append: number): string => formatValue(values[microOps.value[append]!]!, 40);

  const becauseWritten = (append: number, earlier: string, later: string, key: string): string => {
    const k = microOps.key[append]!;
    const index = orders.position[append]!;
    const before = index === UNPLACED ? orders.start[k + 1]! - 1 : index - 1;
    const appended = `${earlier} appended ${element(orders.writer[before]!)} to ${key}`;
    return index === UNPLACED
      ? `${appended}, and ${later} appended ${element(append)}, which must be later because the longest read does not contain it`
      : `${appended}, and ${later} appended ${element(append)} after it`;
  };

  const becauseNotSeen = (step: CycleStep, earlier: string, later: string, key: string): string => {
    const isRead = microOps.kind[step.reason] !== APPEND;
    const append = isRead ? unreadAppend(transactions, orders, step) : step.reason;
    const read = isRead ? step.reason : readBefore(transactions, orders, step);
    const list = formatValue(listRead(transactions, read), 60);
    const adverb = orders.position[append] === UNPLACED ? 'later' : 'next';
    return `${earlier} read ${list} from ${key}, to which ${later} appended ${element(append)} ${adverb}`;
  };

  /** If reads diverge, the writer of a read's last element is also needed, to identify the version that it saw. */
  const overwritten = ({ kind, reason }: CycleStep): readonly number[] => {
    const k = microOps.key[reason]!;
    if ((orders.deviates === undefined && orders.repeats[k] === 0) || (kind & RW) === 0) return [];
    const index = orders.position[reason]!;
    const before = index === UNPLACED || microOps.kind[reason] !== APPEND ? orders.start[k + 1]! - 1 : index - 1;
    return before < orders.start[k]! || orders.writer[before] === NO_WRITER ? [] : [orders.writer[before]!];
  };

  return (step, earlier, later): StepReason => {
    const k = microOps.key[step.reason]!;
    const key = `key ${formatValue(keys[k]!, 40)}`;
    if ((step.kind & WR) !== 0) {
      const last = formatValue(values[microOps.value[step.reason]!]!, 40);
      return { because: `${later} read ${last}, which ${earlier} appended to ${key}`, key: keys[k]!, witnesses: [] };
    }
    const longest = orders.longest[k]!;
    const witnesses = longest < 0 ? [] : [longest, ...overwritten(step)];
    return {
      because:
        (step.kind & RW) !== 0
          ? becauseNotSeen(step, earlier, later, key)
          : becauseWritten(step.reason, earlier, later, key),
      key: keys[k]!,
      witnesses: witnesses.map((m) => microOps.transaction[m]!),
    };
  };
}

/** For a step through a junction, returns the later transaction's append that is missing from the longest read. */
function unreadAppend(
  { microOps, fate }: Transactions,
  { position }: VersionOrders,
  { to, reason }: CycleStep,
): number {
  for (let m = microOps.start[to]!; m < microOps.start[to + 1]!; m++) {
    const isOfKey = microOps.kind[m] === APPEND && microOps.key[m] === microOps.key[reason];
    if (isOfKey && position[m] === UNPLACED && fate[to] !== ABORTED) return m;
  }
  throw new Error(`transaction ${to} has no unread append to the key of micro-op ${reason}`);
}

/** Returns the earlier transaction's read of the version directly before the append. */
function readBefore(
  { microOps }: Transactions,
  { position, start, writer }: VersionOrders,
  { from, reason }: CycleStep,
): number {
  const k = microOps.key[reason]!;
  const before = (position[reason] === UNPLACED ? start[k + 1]! : position[reason]!) - 1;
  const elements = before + 1 - start[k]!;
  let sameSize = -1;
  for (let m = microOps.start[from]!; m < microOps.start[from + 1]!; m++) {
    if (microOps.kind[m] === APPEND || microOps.key[m] !== k || microOps.size[m]! < 0) continue;
    if (elements === 0 ? microOps.size[m] === 0 : endsWith(m, writer[before]!)) return m;
    if (microOps.size[m] === elements) sameSize = m;
  }
  if (sameSize < 0) throw new Error(`transaction ${from} read nothing that micro-op ${reason} overwrote`);
  return sameSize;

  function endsWith(read: number, append: number): boolean {
    return append !== NO_WRITER && microOps.size[read]! > 0 && microOps.value[read] === microOps.value[append];
  }
}
