/** Records when each message of a run was sent and delivered, for the message diagram. */

import { getOrInsert } from '../../checkers/group-by.ts';
import type { Op } from '../../history/op.ts';

/** The messages of a run in columnar form, with one row per message in the order of sending. @internal */
export interface RecordedMessages {
  /** The names of senders and receivers: `clients`, which represents all clients, followed by nodes and services. */
  readonly places: readonly string[];
  /** The distinct message types. */
  readonly types: readonly string[];
  /** The sender, as an index into `places`. */
  readonly from: readonly number[];
  /** The receiver, as an index into `places`. */
  readonly to: readonly number[];
  /** The message type, as an index into `types`. */
  readonly type: readonly number[];
  /** The time of sending, in microseconds since the run began. */
  readonly sentUs: readonly number[];
  /** The time in flight, in microseconds, or -1 if the message never arrived. */
  readonly tookUs: readonly number[];
  /** The number of messages sent while this one was in flight. It orders events that have the same timestamp. */
  readonly sentMeanwhile: readonly number[];
  /** The history line of the invocation that this request or reply belongs to, or -1. */
  readonly op: readonly number[];
  /** The process of that invocation, or -1. */
  readonly process: readonly number[];
  /** The number of messages in the whole run, which may exceed the number of rows. */
  readonly total: number;
}

export const allClients = 'clients';

/** Messages beyond this limit are only counted. A diagram could show only a fraction of so many anyway. */
const recordedMax = 500_000;

/** Interns names as small integers. */
export class InternedNames {
  readonly all: string[] = [];
  readonly #places = new Map<string, number>();

  index(name: string): number {
    return getOrInsert(this.#places, name, () => this.all.push(name) - 1);
  }
}

/** The op that a client's message belongs to. */
type OpReference = Pick<Op, 'index' | 'process'>;

export class MessageLog implements RecordedMessages {
  readonly #places = new InternedNames();
  readonly #types = new InternedNames();
  readonly from: number[] = [];
  readonly to: number[] = [];
  readonly type: number[] = [];
  readonly sentUs: number[] = [];
  readonly tookUs: number[] = [];
  readonly sentMeanwhile: number[] = [];
  readonly op: number[] = [];
  readonly process: number[] = [];
  readonly #nowUs: () => number;
  readonly #fromUs: number;
  /** The rows of in-flight and lost packets, for callers that do not keep the row themselves. */
  readonly #rowOf = new Map<object, number>();
  total = 0;

  /**
   * @param nowUs returns whole microseconds since the run began
   * @param fromUs messages sent before this time are only counted
   */
  constructor(places: readonly string[], nowUs: () => number, fromUs = 0) {
    this.#nowUs = nowUs;
    this.#fromUs = fromUs;
    for (const index of places) this.#places.index(index);
  }

  get places(): readonly string[] {
    return this.#places.all;
  }

  get types(): readonly string[] {
    return this.#types.all;
  }

  /** Records a send. Returns the row to pass to `arrived`, or -1 if the message was only counted. */
  sent(from: string, to: string, type: string, op?: OpReference): number {
    this.total++;
    const nowUs = this.#nowUs();
    if (this.from.length === recordedMax || nowUs < this.#fromUs) return -1;
    this.from.push(this.#places.index(from));
    this.to.push(this.#places.index(to));
    this.type.push(this.#types.index(type));
    this.sentUs.push(nowUs);
    this.sentMeanwhile.push(0);
    this.op.push(op?.index ?? -1);
    this.process.push(typeof op?.process === 'number' ? op.process : -1);
    return this.tookUs.push(-1) - 1;
  }

  /** Like `sent`, but remembers the row under `packet` for `received`. Each packet object must be sent only once. */
  left(packet: object, from: string, to: string, type: string, op?: OpReference): void {
    const row = this.sent(from, to, type, op);
    if (row >= 0) this.#rowOf.set(packet, row);
  }

  received(packet: object): void {
    const row = this.#rowOf.get(packet);
    if (row === undefined) return;
    this.#rowOf.delete(packet);
    this.arrived(row);
  }

  /** Records a delivery. Later duplicates are ignored. */
  arrived(row: number): void {
    if (row < 0 || this.tookUs[row] !== -1) return;
    this.tookUs[row] = this.#nowUs() - this.sentUs[row]!;
    this.sentMeanwhile[row] = this.from.length - row - 1;
  }
}
