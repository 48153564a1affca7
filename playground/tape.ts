/** Records every event of a simulated run, so that the playground can step through it in both directions. */
import { type RecordedSchedule, ScheduleRecorder } from '../explore/shrink/recorded-schedule.ts';
import type { Journal, NodeChange } from '../harness/ports.ts';
import { resolveTest, type Test } from '../harness/resolved-test.ts';
import { type RunOutcome, runTest } from '../harness/run.ts';
import type { TestSpec } from '../harness/spec.ts';
import type { Fate, Trace } from '../harness/trace.ts';
import type { Op } from '../history/op.ts';
import type { Message } from '../node-contract/message.ts';
import type { Description, Effect, Event } from '../node-contract/node.ts';
import { registry, simulator } from './parts.ts';

/** One event of a run. `atNs` is in nanoseconds since the start. */
export type TapeEvent = { readonly atNs: number } & (
  | {
      /** A node handled an event. */
      readonly is: 'step';
      readonly node: string;
      readonly event: Event;
      readonly effects: readonly Effect[];
      readonly now: NodeStatus;
    }
  /** A node's sync completed, releasing the messages that were waiting for it. */
  | { readonly is: 'release'; readonly node: string }
  /** A message was dropped or postponed. */
  | { readonly is: 'loss'; readonly message: Message; readonly fate: Fate }
  | { readonly is: 'change'; readonly change: NodeChange }
  /** A history entry; `lines` is the history's length including it. Only the second entry of a fault is recorded. */
  | { readonly is: 'line'; readonly op: Op; readonly lines: number }
);

export type NodeStatus = Pick<Description, 'role' | 'term' | 'primary' | 'progress'>;

/** A message between nodes. It is in flight from event index `from` up to, but excluding, `to`. */
export interface Flight {
  readonly message: Message;
  readonly leftNs: number;
  readonly dueNs: number;
  readonly from: number;
  to: number;
}

/** Caps the page's memory use at about 250 MB. */
const eventsMax = 400_000;

export interface Tape extends RunOutcome {
  readonly test: Test;
  readonly happenings: readonly TapeEvent[];
  readonly flights: readonly Flight[];
  /** A schedule that reproduces everything that happened. */
  readonly recorded: RecordedSchedule;
  /** Whether recording stopped at the event limit before the run ended. */
  readonly isTruncated: boolean;
}

/** Runs the test and records it. Throws a SpecError for an invalid spec, and propagates errors from nodes. */
export async function record(spec: TestSpec): Promise<Tape> {
  const test = resolveTest(spec, registry);
  const recorder = new Recorder(spec);
  const outcome = await runTest(test, simulator, recorder);
  const { happenings, flights, schedule } = recorder;
  return {
    ...outcome,
    test,
    happenings,
    flights,
    recorded: schedule.schedule(),
    isTruncated: happenings.length === eventsMax,
  };
}

class Recorder implements Journal, Trace {
  readonly happenings: TapeEvent[] = [];
  readonly flights: Flight[] = [];
  readonly schedule: ScheduleRecorder;
  readonly #inFlight = new Map<Message, Flight[]>();
  #lines = 0;
  #isFaultOpen = false;

  constructor(spec: TestSpec) {
    this.schedule = new ScheduleRecorder(spec);
  }

  get trace(): Trace {
    return this;
  }

  #add(event: TapeEvent): void {
    if (this.happenings.length < eventsMax) this.happenings.push(event);
  }

  record(op: Op): void {
    this.schedule.record(op);
    this.#lines++;
    if (op.process === 'nemesis') this.#isFaultOpen = !this.#isFaultOpen;
    if (op.process !== 'nemesis' || !this.#isFaultOpen) {
      this.#add({ is: 'line', atNs: op.time, op, lines: this.#lines });
    }
  }

  steps(steps: Parameters<ScheduleRecorder['steps']>[0]): void {
    this.schedule.steps(steps);
  }

  log(): void {}

  flush(): void {}

  digest(): { readonly lines: number; readonly sha256: string } {
    return { lines: this.#lines, sha256: '' };
  }

  nodeChanged(change: NodeChange): void {
    this.#add({ is: 'change', atNs: change.time, change });
  }

  stepped(atNs: number, node: string, event: Event, effects: readonly Effect[], description: Description): void {
    const { role, term, primary, progress } = description;
    const now = progress === undefined ? { role, term, primary } : { role, term, primary, progress };
    this.#add({ is: 'step', atNs, node, event, effects, now });
  }

  left(atNs: number, message: Message, dueNs: number): void {
    if (this.happenings.length === eventsMax) return;
    if ((this.happenings.at(-1)?.atNs ?? -1) < atNs) this.#add({ is: 'release', atNs, node: message.src });
    const flight = {
      message,
      leftNs: atNs,
      dueNs,
      from: this.happenings.length - 1,
      to: Number.POSITIVE_INFINITY,
    };
    this.flights.push(flight);
    const copies = this.#inFlight.get(message);
    if (copies === undefined) this.#inFlight.set(message, [flight]);
    else copies.push(flight);
  }

  ended(atNs: number, message: Message, dueNs: number, fate: Fate): void {
    const copies = this.#inFlight.get(message) ?? [];
    const flight = copies.find((each) => each.dueNs === dueNs);
    if (flight === undefined) return;
    if (copies.length === 1) this.#inFlight.delete(message);
    else copies.splice(copies.indexOf(flight), 1);
    // A delivery needs no event, because the receiver's step is recorded next.
    flight.to = this.happenings.length;
    if (fate !== 'arrived') this.#add({ is: 'loss', atNs, message, fate });
  }
}
