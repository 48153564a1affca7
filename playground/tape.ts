/** Records every event of a simulated run, so that the playground can step through it in both directions. */

import { type RecordedSchedule, ScheduleRecorder } from '../explore/shrink/recorded-schedule.ts';
import type { Test } from '../harness/parts/test.ts';
import type { Delivery } from '../harness/recording/trace.ts';
import { resolveTest } from '../harness/run/resolved-test.ts';
import { type RunOutcome, runTest } from '../harness/run/run.ts';
import type { TestSpec } from '../harness/spec/spec.ts';
import type { Op } from '../history/op.ts';
import type { Message } from '../node-contract/message.ts';
import type { NodeState } from '../reports/explain/node-state.ts';
import { type LogEntry, StepLog } from '../reports/explain/step-log.ts';
import { registry, simulator } from './parts.ts';

/** One event of a run. `atNs` is in nanoseconds since the start. */
export type TapeEvent =
  | Extract<LogEntry, { readonly is: 'step' | 'loss' | 'change' }>
  /** A node's sync completed, releasing the messages that were waiting for it. */
  | { readonly is: 'release'; readonly atNs: number; readonly node: string }
  /** A history entry; `lines` is the history's length including it. Only the second entry of a fault is recorded. */
  | { readonly is: 'line'; readonly atNs: number; readonly op: Op; readonly lines: number };

/** A message between nodes. It is in flight from event index `from` up to, but excluding, `to`. */
export interface Flight {
  readonly message: Message;
  readonly leftNs: number;
  readonly dueNs: number;
  readonly from: number;
  to: number;
}

const noState: NodeState = new Map();

export interface Tape extends RunOutcome {
  readonly test: Test;
  readonly events: readonly TapeEvent[];
  readonly flights: readonly Flight[];
  /** A schedule that reproduces everything that happened. */
  readonly recorded: RecordedSchedule;
  /** Whether recording stopped at the step log's limit before the run ended. */
  readonly isTruncated: boolean;
}

/** Runs the test and records it. Throws a SpecError for an invalid spec, and propagates errors from nodes. */
export async function record(spec: TestSpec): Promise<Tape> {
  const test = resolveTest(spec, registry);
  const schedule = new ScheduleRecorder(spec);
  const log = new TapeLog();
  const journal = log.wrapJournal({
    record: (op) => {
      schedule.record(op);
      log.addLine(op);
    },
    log: () => {},
    flush: () => {},
    digest: () => ({ lines: log.lines, sha256: '' }),
  });
  const outcome = await runTest(test, simulator, { ...journal, steps: (steps) => schedule.steps(steps) });
  const { events, flights, isFull } = log;
  return { ...outcome, test, events, flights, recorded: schedule.schedule(), isTruncated: isFull };
}

/** Merges the step log's entries with the history, and tracks the messages in flight. */
class TapeLog extends StepLog {
  readonly events: TapeEvent[] = [];
  readonly flights: Flight[] = [];
  readonly #inFlight = new Map<Message, Flight[]>();
  #isFaultPending = false;

  addLine(op: Op): void {
    if (op.process === 'nemesis') this.#isFaultPending = !this.#isFaultPending;
    if (this.isFull || (op.process === 'nemesis' && this.#isFaultPending)) return;
    this.events.push({ is: 'line', atNs: op.time, op, lines: this.lines });
  }

  protected override add(entry: LogEntry): void {
    super.add(entry);
    if (!this.isFull && (entry.is === 'step' || entry.is === 'loss' || entry.is === 'change')) this.events.push(entry);
  }

  /** The page shows no changes of state, and reading them would slow down every edit. */
  protected override readState(): NodeState {
    return noState;
  }

  override left(atNs: number, message: Message, dueNs: number): void {
    if (this.isFull) return;
    super.left(atNs, message, dueNs);
    if ((this.events.at(-1)?.atNs ?? -1) < atNs) this.events.push({ is: 'release', atNs, node: message.src });
    const flight = { message, leftNs: atNs, dueNs, from: this.events.length - 1, to: Number.POSITIVE_INFINITY };
    this.flights.push(flight);
    this.#inFlight.set(message, [...(this.#inFlight.get(message) ?? []), flight]);
  }

  override ended(atNs: number, message: Message, dueNs: number, fate: Delivery): void {
    const copies = this.#inFlight.get(message) ?? [];
    const flight = copies.find((each) => each.dueNs === dueNs);
    if (flight === undefined) return;
    if (copies.length === 1) this.#inFlight.delete(message);
    else copies.splice(copies.indexOf(flight), 1);
    // The next event is the loss, or the receiver's step.
    flight.to = this.events.length;
    super.ended(atNs, message, dueNs, fate);
  }
}
