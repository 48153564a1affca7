/** Records what programs do, for the trace of a finding and for faults at I/O sites. It must not change the run. */

import { framesFromTags, sourceOf } from '../../../../application/causes/calling-frames.ts';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import type { CallingFrame } from '../../../../harness/recording/decoded-request.ts';
import type { ProgramStep } from '../../../../harness/recording/program-steps.ts';
import { assertionPrefix } from '../../../../harness/results/assertions.ts';
import { type HeldRequest, scenarioSender } from '../../../../harness/scenarios/hold.ts';
import type { Op } from '../../../../history/op.ts';
import { nsPerMs } from '../../../../history/time-units.ts';
import { type AddStep, Conversation, type OpenStep, type Side } from '../../../protocols/conversation.ts';
import { payloadText } from '../../../protocols/decoder.ts';
import { isMysqlGreeting } from '../../../protocols/mysql/packets.ts';
import type { Incarnation, Machine } from '../incarnation.ts';
import { linksOf } from '../network/links.ts';
import { runAs } from '../running.ts';
import { handsOver } from '../stack-traces.ts';
import type { World } from '../world.ts';
import { watchLockWaits } from './lock-waits.ts';
import { LogEntry } from './log-entry.ts';
import { callersOf, type Origin, Origins, type Purpose, type Waiter } from './origins.ts';
import { StackTagReader } from './stack-tags.ts';

const stepsMax = 100_000;

/** One end of a connection, or a UDP socket. */
export interface Speaker {
  readonly owner: Incarnation;
  readonly peer?: Speaker | undefined;
  readonly isEncrypted?: boolean;
  readonly isOpen?: boolean;
  /** See `ConnectionEnd.served`. */
  readonly served?: Speaker | undefined;
}

interface Connection {
  /** The end that spoke first, unless that was a server with its greeting. */
  readonly client: Speaker;
  readonly conversation: Conversation;
  /** Absent until the connection has a step. The connections of clients have the number 0. */
  number?: number;
  /** The purpose of the client's latest write, and the line that issued it. */
  origin: Origin;
  /** The client's latest request, which the server's steps serve. */
  request?: OpenStep | undefined;
  /** The purposes of the client's steps since the server last caught up. With several, it is unknown which one it serves. */
  readonly purposes: Set<Purpose | undefined>;
  /** The promises that the client has settled since it last received a complete response. */
  waiters: Waiter[];
}

/** A native program may write the lines of one log entry separately. */
const logEntryNsMax = 5 * nsPerMs;

/** Data that was sent this shortly before the end of the run may still have been on its way. */
const inFlightNsMax = 1000 * nsPerMs;

/** Is notified once the load has begun. Times are nanoseconds since then. */
export interface StepListener {
  /** @param client The end that is sending the step, if that is a request. */
  stepped(step: OpenStep, program: Incarnation, client?: Speaker): void;
  responded(step: ProgramStep, reader: Incarnation, atNs: number): void;
  connecting?(program: Incarnation, to: string, atNs: number): void;
  logged?(program: Incarnation, line: string): void;
}

export interface RecorderOptions {
  /** Whether the steps are kept, with their origins. That slows a run down several times. */
  readonly isTraced: boolean;
  /** Whether the clients' requests are steps too, because the history does not list them. */
  readonly isScenario: boolean;
  /** Whether ftest itself sends those requests. */
  readonly isDriven?: boolean;
  readonly listeners: readonly StepListener[];
}

export class StepRecorder {
  readonly #steps: OpenStep[] = [];
  readonly #originOf = new WeakMap<OpenStep, Origin>();
  /** The requests whose responses a program received together, and the promises that it then settled. */
  readonly #receipts: { readonly requests: readonly OpenStep[]; readonly waiters: readonly Waiter[] }[] = [];
  readonly #origins: Origins;
  readonly #connections = new Map<Speaker, Connection>();
  /** The origins of the connections that have sent nothing yet. */
  readonly #openers = new WeakMap<Speaker, Origin>();
  readonly #logEntries = new WeakMap<OpenStep, LogEntry>();
  readonly #stackTags = new StackTagReader();
  readonly #lastLogs = new WeakMap<Incarnation, OpenStep>();
  readonly #folder = runAs(undefined, () => process.cwd());
  readonly #harness: Incarnation;
  readonly #options: RecorderOptions;
  #begunNs: number | undefined;
  #numbered = 0;
  #calls = 0;

  constructor({ harness }: Pick<World, 'harness'>, options: RecorderOptions) {
    this.#harness = harness;
    this.#options = options;
    this.#origins = new Origins(options.isDriven ? harness : undefined);
  }

  /** The steps so far, each with the best evidence of its origin. */
  get steps(): readonly ProgramStep[] {
    for (const { requests, waiters } of this.#receipts.splice(0)) {
      const guesses = requests.map((step) => this.#originOf.get(step) ?? {});
      for (const [i, caller] of callersOf(guesses, waiters).entries()) this.#originOf.set(requests[i]!, caller);
    }
    // A request precedes the steps that serve it.
    for (const step of this.#steps)
      Object.assign(step, attributionOf(step, this.#originOf.get(step)!, this.#reportedFramesOf(step)));
    this.#unmarkStepsInFlight();
    return this.#steps;
  }

  get hasBegun(): boolean {
    return this.#begunNs !== undefined;
  }

  /** Starts to keep steps. Earlier traffic is only decoded, because a statement may have been prepared in it. */
  begin(nowNs: number): void {
    this.#begunNs = nowNs;
    this.#origins.setEnabled(this.#options.isTraced);
  }

  stop(): void {
    this.#origins.setEnabled(false);
  }

  /** Returns the program's time since the load began. */
  timeOf({ now }: Incarnation): number {
    return now - (this.#begunNs ?? 0);
  }

  during<Result>({ index, process }: Pick<Op, 'index' | 'process'>, invoke: () => Result): Result {
    return process === 'nemesis' ? invoke() : this.#origins.serving({ op: index }, invoke);
  }

  connecting(end: Speaker, to: Machine): void {
    for (const listener of this.hasBegun ? this.#options.listeners : [])
      listener.connecting?.(end.owner, to.id, this.timeOf(end.owner));
    this.#openers.set(end, { ...this.#origins.of(end.owner), isInherited: true, onStack: undefined });
  }

  sent(from: Speaker, to: Machine, bytes: Buffer): void {
    const { owner, peer } = from;
    const origin = this.#originOfWrite(from);
    if (peer === undefined || from.isEncrypted) {
      const text = peer === undefined ? payloadText(bytes) : '(encrypted)';
      this.#openers.delete(from);
      if (this.#isShown(owner.machine, to, origin)) this.add(owner, { kind: 'message', to: to.id, text }, origin);
      return;
    }
    const connection = getOrInsert(this.#connections, from, () =>
      isMysqlGreeting(bytes) ? this.#open(peer, from, bytes) : this.#open(from, peer, bytes),
    );
    const side = sideOf(from, connection);
    if (side === 'fromClient') connection.origin = origin;
    connection.conversation.sent(side, bytes, this.timeOf(owner));
  }

  /** Called when the peer of `from` is about to handle some of its bytes. */
  wasRead(from: Speaker, sizeBytes: number, firstPiece?: Buffer): void {
    const connection = this.#connections.get(from);
    if (connection === undefined || from.peer === undefined) return;
    const { conversation, client, request, origin, purposes, waiters } = connection;
    const received = conversation.wasRead(sideOf(from, connection), sizeBytes);
    const reader = from.peer.owner;
    for (const step of received ?? [])
      for (const listener of this.#options.listeners) listener.responded(step, reader, this.timeOf(reader));
    if (!this.#options.isTraced) return;
    if (received?.[0] && startsInCharacter(firstPiece, received[0])) received[0].isSplitInCharacter = true;
    const isResponse = from !== client && reader !== this.#harness && received !== undefined;
    this.#origins.reading(
      reader,
      from === client && purposes.size <= 1 ? (request ?? origin.purpose) : undefined,
      isResponse ? waiters : undefined,
    );
    if (conversation.isCaughtUp) purposes.clear();
    if (!isResponse || received.length === 0) return;
    this.#receipts.push({ requests: received.filter(({ kind }) => kind !== 'message'), waiters });
    connection.waiters = [];
  }

  logged(program: Incarnation, line: string): void {
    if (line.trim() === '' || line.includes(assertionPrefix)) return;
    for (const listener of this.#options.listeners) listener.logged?.(program, line);
    if (!this.#options.isTraced) return;
    const last = this.#lastLogs.get(program);
    const entry = last && this.timeOf(program) - last.sentNs <= logEntryNsMax ? this.#logEntries.get(last) : undefined;
    if (last && entry?.append(line)) {
      last.text = entry.text;
      return;
    }
    const step = this.add(program, { kind: 'log', text: line });
    this.#lastLogs.set(program, step);
    this.#logEntries.set(step, new LogEntry(line, this.#folder));
  }

  add(
    program: Incarnation,
    fields: Omit<ProgramStep, 'from' | 'sentNs'>,
    origin = this.#origins.of(program),
    client?: Speaker,
  ): OpenStep {
    const step = { ...fields, from: program.machine.id, sentNs: this.timeOf(program) };
    this.#originOf.set(step, origin);
    if (!this.hasBegun) return step;
    if (this.#options.isTraced && this.#steps.length < stepsMax) this.#steps.push(step);
    else this.stop();
    for (const listener of this.#options.listeners) listener.stepped(step, program, client);
    return step;
  }

  /** Records that a hold has stopped, released, or discarded a request. */
  held({ from, to, text, decoded }: HeldRequest & Pick<ProgramStep, 'decoded'>, action: string): void {
    if (!this.#options.isTraced || !this.hasBegun) return;
    const step: OpenStep = { kind: 'hold', action, from, to, text, sentNs: this.timeOf(this.#harness) };
    const sender = from === scenarioSender ? this.#harness.machine.id : from;
    const [request, ...others] = this.#steps.filter(
      (each) =>
        each.kind === 'request' && !each.response && each.from === sender && each.to === to && each.text === text,
    );
    // The step belongs to the same op or request as the one that is held, unless several look alike.
    this.#originOf.set(step, { purpose: others.length === 0 ? request : undefined });
    if (others.length === 0) step.decodedText = request?.decodedText;
    step.decoded = (others.length === 0 && request?.decoded) || decoded;
    this.#steps.push(step);
  }

  /** A crash in the middle of an event has the time of that event's start, so the steps before it must not be later. */
  halted({ machine }: Incarnation): void {
    const sentNs = this.timeOf(this.#harness);
    for (const step of this.#steps.filter((each) => each.from === machine.id && each.sentNs > sentNs))
      Object.assign(step, { sentNs }, step.response && { response: { ...step.response, sentNs } });
  }

  /** Returns the frames that the program itself has written into a log entry or a statement. */
  #reportedFramesOf(step: OpenStep): readonly CallingFrame[] | undefined {
    const [machine] = this.#harness.world.stateOf(linksOf).allNamed(step.from.toLowerCase());
    return this.#logEntries.get(step)?.frames ?? runAs(undefined, () => this.#stackTags.framesOf(step.text, machine));
  }

  #unmarkStepsInFlight(): void {
    const earliestNs = this.timeOf(this.#harness) - inFlightNsMax;
    for (const [sender, connection] of this.#connections) {
      for (const step of sender.peer?.isOpen ? connection.conversation.unreadFrom(sideOf(sender, connection)) : [])
        if ((step.response ?? step).sentNs >= earliestNs) step.isLost = false;
    }
  }

  #originOfWrite(from: Speaker): Origin {
    if (!this.hasBegun) return {};
    const served = from.served && this.#connections.get(from.served);
    if (served?.conversation.unanswered.length === 1) return { purpose: served.request ?? served.origin.purpose };
    const [current, opener] = [this.#origins.of(from.owner), this.#openers.get(from)];
    // A request may have waited for its connection. Its line then is the one that connected, unless another op is running.
    const hasWaited = current.own === undefined && opener?.purpose !== undefined;
    const origin = hasWaited && (current.purpose ?? opener.purpose) === opener.purpose ? opener : current;
    return handsOver.test(origin.callee ?? '') ? {} : origin;
  }

  /** Status polls and audits are left out. */
  #isShown(from: Machine, to: Machine, { purpose }: Origin): boolean {
    return ![from, to].includes(this.#harness.machine) || (this.#options.isScenario && purpose !== undefined);
  }

  #open(client: Speaker, server: Speaker, first: Buffer): Connection {
    let lastOrigin: Origin | undefined;
    const add: AddStep = (side, kind, text, decoded) => {
      const [{ owner }, { owner: receiver }] = side === 'fromClient' ? [client, server] : [server, client];
      if (!this.hasBegun || !this.#isShown(owner.machine, receiver.machine, connection.origin)) return {} as OpenStep;
      connection.number ??= client.owner === this.#harness ? 0 : ++this.#numbered;
      this.#openers.delete(client);
      const fields = { kind, to: receiver.machine.id, connection: connection.number, text };
      if (side === 'fromServer') return this.add(owner, fields);
      if (owner === this.#harness)
        connection.origin = { ...connection.origin, purpose: this.#nextCall(connection.origin), isInherited: false };
      // A library may put the requests of several callers into one write.
      const origin = connection.origin === lastOrigin ? {} : connection.origin;
      lastOrigin = connection.origin;
      if (this.#options.isTraced) connection.purposes.add(origin.purpose);
      const step = this.add(owner, { ...fields, decoded, protocol: connection.conversation.protocol }, origin, client);
      connection.request = kind === 'request' ? step : undefined;
      return step;
    };
    const connection: Connection = {
      client,
      conversation: new Conversation(first, add, this.#options.isTraced),
      origin: {},
      purposes: new Set(),
      waiters: [],
    };
    if (this.#options.isTraced) watchLockWaits(server.owner, connection.conversation, () => this.timeOf(server.owner));
    this.#connections.set(client, connection).set(server, connection);
    return connection;
  }

  #nextCall({ purpose }: Origin): Purpose {
    return { op: purpose?.op, call: ++this.#calls };
  }
}

/** Whether a read begins with the rest of a character that the step's text has. Binary data has such bytes by chance. */
function startsInCharacter(piece: Buffer | undefined, step: OpenStep): boolean {
  const isContinuation = (piece?.[0] ?? 0) >> 6 === 0b10;
  return isContinuation && Buffer.from((step.response ?? step).text?.replace(/…/g, '') ?? '').includes(piece![0]!);
}

/** A statement that a driver sends in a callback has lost the frames further out, apart from the application's line. */
function framesOf({ kind, text }: OpenStep, { own, callers }: Origin): readonly CallingFrame[] {
  if (kind !== 'request' && own === undefined) return [];
  const frames = callers?.frames() ?? framesFromTags(text);
  return own === undefined || frames.some(({ isLibrary }) => !isLibrary) ? frames : [...frames, { location: own }];
}

function attributionOf(step: OpenStep, origin: Origin, traceback: readonly CallingFrame[] = []): Partial<ProgramStep> {
  const { kind, to } = step;
  const { own, library, purpose, issue, isInherited } = origin;
  const frames = traceback.length > 0 ? traceback : framesOf(step, origin);
  // The line at which a driver writes to a socket or a log says nothing.
  const lines =
    traceback.length > 0
      ? traceback.slice(0, 3).map(({ location }) => location)
      : [kind === 'file' && library, own ?? sourceOf(frames)];
  const site = lines.flatMap((line) => (line ? line.replace(/.*node_modules./, '') : [])).join(', from ') || undefined;
  // A library that sends messages on its own, such as a broker, serves many ops at once.
  const { op, call, isGuessed }: Purpose = (kind === 'message' && own === undefined ? undefined : purpose) ?? {};
  const isDoubtful = to !== undefined && isInherited;
  // A statement without a response has only the evidence of the stack on which it was written.
  const certainFrames = !isDoubtful ? frames : origin.onStack?.mayHandOver() === false ? origin.onStack.frames() : [];
  return { site, frames: certainFrames, issue, op, call, isGuessed: isGuessed || isDoubtful };
}

const sideOf = (end: Speaker, { client }: Connection): Side => (end === client ? 'fromClient' : 'fromServer');
