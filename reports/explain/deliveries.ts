/** Determines which of a step's messages had arrived at the time of a violation, and says so for those that had not. */
import { addTo } from '../../checkers/group-by.ts';
import { displayList, displayTime } from '../../history/display.ts';
import type { Body } from '../../node-contract/message.ts';
import { clientOf, isDuring, positionOf } from './causal-past.ts';
import type { Span } from './spans.ts';
import type { LogEntry, NodeStep } from './step-log.ts';

/** The first arrival of a message at a node or a client. */
export interface Receipt {
  readonly to: string;
  readonly body: Body;
  /** The time of the arrival, if it was late. */
  readonly lateNs: number | undefined;
}

/**
 * Returns the receipts up to position `end`, by sending step.
 *
 * @param deadlines A message is late if it was sent before one of these positions and arrived after it.
 */
export function receiptsOf(
  log: readonly LogEntry[],
  spans: readonly Span[],
  end: number,
  deadlines: readonly number[],
): ReadonlyMap<NodeStep, readonly Receipt[]> {
  const receipts = new Map<NodeStep, Receipt[]>();
  const ops = new Map(spans.map((span) => [span.index, span]));
  const add = (entry: LogEntry, sentBy: NodeStep, to: string, body: Body): void => {
    const isLate = deadlines.some((deadline) => positionOf(sentBy) < deadline && deadline < positionOf(entry));
    addTo(receipts, sentBy, { to, body, lateNs: isLate ? entry.atNs : undefined });
  };
  for (const entry of log) {
    if (positionOf(entry) > end) break;
    if (entry.is === 'answer') {
      // A client ignores a reply after its timeout.
      const op = ops.get(entry.invocation);
      if (op !== undefined && isDuring(op, entry)) add(entry, entry.sentBy, clientOf(op), entry.reply);
    } else if (entry.is === 'step' && entry.event.type === 'message' && entry.arrival !== 'duplicate') {
      if (entry.sentBy !== undefined) add(entry, entry.sentBy, entry.node, entry.event.message.body);
    }
  }
  return receipts;
}

/** Returns a remark such as ` (not received by n2; 1 of 2 not received by n3)`, or nothing if all arrived in time. */
export function describeDelivery(sends: readonly Pick<Receipt, 'to' | 'body'>[], all: readonly Receipt[]): string {
  const receivers = [...new Set(sends.map(({ to }) => to))];
  /** The receivers, by the text around their names. */
  const groups = new Map<string, string[]>();
  for (const receiver of receivers) {
    const bodies = sends.flatMap(({ to, body }) => (to === receiver ? [body] : []));
    const receipts = all.filter(({ to, body }) => to === receiver && bodies.includes(body));
    const lateNs = receipts.flatMap((receipt) => receipt.lateNs ?? []);
    const add = (count: number, until: string): void => {
      const key = `${count === bodies.length ? '' : `${count} of ${bodies.length} `}not received|${until}`;
      if (count > 0) addTo(groups, key, receiver);
    };
    add(bodies.length - receipts.length, '');
    add(lateNs.length, ` until ${displayTime(lateNs[0] ?? 0)}`);
  }
  const notes = [...groups].map(([key, names]) =>
    key.split('|').join(names.length === receivers.length ? '' : ` by ${displayList(names)}`),
  );
  return notes.length === 0 ? '' : ` (${notes.join('; ')})`;
}
