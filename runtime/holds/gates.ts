/**
 * The network's side of holds, which the simulator and the proxies share. Each connection has a gate in front of its server.
 *
 * Until the first hold, a gate forwards every piece at once and unchanged. From then on, it reports each request and waits
 * for a decision. Gates do no matching, because only one place can decide which of two proxies saw the next match.
 *
 * Fault model: a request waits, and so does everything behind it on its connection. A driver can also make a response wait. Bytes are never
 * reordered, and are lost only together with their connection.
 */
import { scenarioSender } from '../../harness/scenarios/hold.ts';
import type { Link } from '../../harness/spec/fault.ts';
import { Answers } from './answers.ts';
import { ByteQueue } from './byte-queue.ts';
import { type Framer, framerFor, framerForGreeting, type RequestText, startsTls, unreadable } from './framers.ts';
import { ResponseDigest } from './response-digest.ts';

/** Identifies a request. Its number is unique among those of its sender. */
export interface RequestId {
  readonly from: string;
  readonly number: number;
}

export interface GatedRequest extends RequestId, Link, RequestText {
  /** Identifies the connection among those of the sender. */
  readonly connection: number;
}

export type GateEvent =
  | ({ readonly type: 'request' } & GatedRequest)
  | ({ readonly type: 'answered' } & RequestId)
  | ({ readonly type: 'unreadable'; readonly isEncrypted: boolean } & Link);

/** `hold-response` passes the request, and needs a second decision for the response. `drop` discards either, and resets the connection. */
export type Decision = 'pass' | 'drop' | 'hold-response';

export interface GateReports {
  /** Whether the queries of ftest's own process are reported too, if the runtime sees them. */
  readonly reportsOwnQueries?: boolean;
  /** Whether to fill `responseDigests`. */
  readonly digestsResponses?: boolean;
}

export interface GateOptions extends GateReports {
  /** Whether to report `answered`, which requires decoding all traffic. Such gates watch from the start. */
  readonly reportsAnswers: boolean;
  /** Whether the HTTP requests of ftest's own process can be held, if the runtime sees them. */
  readonly isScenario?: boolean;
  report(event: GateEvent): void;
}

/** Controls the gates of a cluster. */
export interface GateControl {
  /** Whether the gates are in other processes. Otherwise `watch` takes effect before it returns. */
  readonly isRemote?: boolean;
  /** The number of statements and commands that nodes have sent to databases. Absent if the gates are remote. */
  readonly statements?: number;
  /** The digests of the responses to the nodes' reported SQL statements, by their numbers. Absent if the gates are remote. */
  readonly responseDigests?: ReadonlyMap<number, string>;
  /** Makes the gates report requests, for the rest of the run. */
  watch(): Promise<void>;
  /** Must be called once for each reported request, but not during its report. */
  decide(request: RequestId, decision: Decision): void;
  /** Adds a hold's beginning or end to the trace. Absent in real time. */
  trace?(request: GatedRequest, action: string): void;
}

/** The connection of a gate. */
export interface Outlet {
  /** Whether the server can still receive anything. */
  isOpen(): boolean;
  forward(bytes: Buffer): void;
  /** Called after a decision, when the gate may accept more. */
  resume(): void;
  reset(): void;
  /** Stops or resumes the other direction. */
  holdResponses(isHeld: boolean): void;
  after(delayMs: number, work: () => void): void;
}

/**
 * The start of an incomplete request is forwarded beyond these limits, because its sender may be waiting for the server. The
 * rest can still be held.
 */
const incomplete = { waitMsMax: 1000, bytesMax: 256 * 1024 };
/** A connection with a longer statement or command is no longer read. */
const frameBytesMax = 64 * 2 ** 20;

/** The gates in one process. */
export class Gates implements GateControl {
  readonly options: GateOptions;
  isWatching: boolean;
  connections = 0;
  statements = 0;
  readonly responseDigests = new Map<number, string>();
  readonly #undecided = new Map<number, (decision: Decision) => void>();
  #requests = 0;

  constructor(options: GateOptions) {
    this.options = options;
    this.isWatching = options.reportsAnswers;
  }

  async watch(): Promise<void> {
    this.isWatching = true;
  }

  decide({ number }: RequestId, decision: Decision): void {
    const onDecision = this.#undecided.get(number);
    if (decision !== 'hold-response') this.#undecided.delete(number);
    onDecision?.(decision);
  }

  /** Reports a request, and returns its number. */
  submit(request: Omit<GatedRequest, 'number'>, onDecision: (decision: Decision) => void): number {
    const number = ++this.#requests;
    this.#undecided.set(number, onDecision);
    this.options.report({ type: 'request', number, ...request });
    return number;
  }
}

export class Gate {
  /** Whether a request waits for its decision. Until `resume`, the connection must queue what follows, including its end. */
  isWaiting = false;
  readonly #gates: Gates;
  readonly #link: Link;
  readonly #connection: number;
  readonly #outlet: Outlet;
  readonly #answers: Answers | undefined;
  readonly #digest: ResponseDigest | undefined;
  readonly #queue = new ByteQueue();
  #framer: Framer | undefined;
  /** The number of bytes at the start of the queue that the server already has. */
  #forwardedBytes = 0;
  /** The bytes of the current frame that have not left the queue. */
  #frameBytesLeft = 0;
  #pieces = 0;
  /** Reported with the next bytes that are watched. */
  #unreadable: GateEvent | undefined;

  constructor(gates: Gates, link: Link, outlet: Outlet) {
    this.#gates = gates;
    this.#link = link;
    this.#connection = ++gates.connections;
    this.#outlet = outlet;
    const { reportsAnswers, digestsResponses, report } = gates.options;
    if (digestsResponses && link.from !== scenarioSender)
      this.#digest = new ResponseDigest((number, digest) => gates.responseDigests.set(number, digest));
    if (reportsAnswers) this.#answers = new Answers((number) => report({ type: 'answered', from: link.from, number }));
  }

  /** Undefined until the protocol is known. */
  get framer(): Framer | undefined {
    return this.#framer;
  }

  /** Whether `readAnswers` has any effect. */
  get readsAnswers(): boolean {
    return this.#answers !== undefined;
  }

  fromClient(piece: Buffer): void {
    this.#pieces++;
    this.#queue.push(piece);
    if (!this.#gates.isWatching || this.#frameBytesLeft >= piece.length) {
      this.#forwardedBytes += piece.length;
      this.#outlet.forward(piece);
    }
    this.#advance();
  }

  /** Must see the server's bytes before the client does. It reports nothing. */
  fromServer(piece: Buffer): void {
    if (this.#pieces === 0) this.#framer ??= framerForGreeting(piece);
    this.#framer?.fromServer?.(piece);
    this.#digest?.fromServer(piece, this.#framer?.transactionState !== undefined);
  }

  /** Reports the requests that the server's bytes answer. */
  readAnswers(piece: Buffer): void {
    this.#answers?.fromServer(piece);
  }

  /** Forwards the start of an incomplete request. Must be called before the end of the stream is forwarded. */
  flush(): void {
    this.#forwardUpTo(this.#queue.bytes.length);
  }

  #advance(): void {
    while (!this.isWaiting && this.#queue.bytes.length > 0) {
      if (this.#frameBytesLeft > 0) this.#passFrame();
      else if (!this.#beginFrame()) {
        this.#awaitRest();
        return;
      }
    }
    if (this.#unreadable === undefined || !this.#gates.isWatching) return;
    this.#gates.options.report(this.#unreadable);
    this.#unreadable = undefined;
  }

  /** Returns false if more bytes are needed. */
  #beginFrame(): boolean {
    const { bytes } = this.#queue;
    this.#framer ??= framerFor(bytes);
    const frame = bytes.length > frameBytesMax ? unreadable : this.#framer?.next(bytes);
    if (frame === undefined) return false;
    this.#frameBytesLeft = frame.length;
    if (frame === unreadable) this.#unreadable = { type: 'unreadable', isEncrypted: startsTls(bytes), ...this.#link };
    if (frame.describe && this.#framer?.hasStatements && this.#link.from !== scenarioSender) this.#gates.statements++;
    const request = this.#gates.isWatching ? frame.describe?.() : undefined;
    if (request === undefined) return true;
    this.isWaiting = true;
    let hasPassed = false;
    const onDecision = (decision: Decision): void => {
      if (!hasPassed) {
        if (decision === 'hold-response') this.#outlet.holdResponses(true);
        this.#decided(decision);
      } else if (decision === 'drop') this.#outlet.reset();
      else this.#outlet.holdResponses(false);
      hasPassed = true;
    };
    const number = this.#gates.submit({ ...this.#link, ...request, connection: this.#connection }, onDecision);
    this.#answers?.expect(number);
    const { decoded } = request;
    this.#digest?.expect(number, decoded !== undefined && 'sql' in decoded && decoded.state !== undefined);
    return true;
  }

  #decided(decision: Decision): void {
    if (!this.#outlet.isOpen()) return;
    if (decision === 'drop') {
      this.#outlet.reset();
      return;
    }
    this.isWaiting = false;
    this.#advance();
    this.#outlet.resume();
  }

  #passFrame(): void {
    const count = Math.min(this.#frameBytesLeft, this.#queue.bytes.length);
    if (this.#frameBytesLeft !== unreadable.length) this.#answers?.fromClient(this.#queue.bytes.subarray(0, count));
    this.#forwardUpTo(count);
    this.#queue.drop(count);
    this.#forwardedBytes -= count;
    this.#frameBytesLeft -= count;
  }

  #awaitRest(): void {
    if (!this.#gates.isWatching) return;
    const pieces = this.#pieces;
    if (this.#framer === undefined || this.#queue.bytes.length > incomplete.bytesMax) this.flush();
    else
      this.#outlet.after(incomplete.waitMsMax, () => this.#pieces === pieces && this.#outlet.isOpen() && this.flush());
  }

  #forwardUpTo(end: number): void {
    const start = this.#forwardedBytes;
    if (end <= start) return;
    this.#forwardedBytes = end;
    const { bytes } = this.#queue;
    this.#outlet.forward(end - start === bytes.length ? bytes : bytes.subarray(start, end));
  }
}
