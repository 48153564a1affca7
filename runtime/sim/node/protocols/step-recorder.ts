/** Records what programs do, for the trace of a finding and for faults at I/O sites. It must not change the run. */
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { assertionPrefix } from '../../../../harness/assertions.ts';
import type { ProgramStep } from '../../../../harness/program-steps.ts';
import type { Op } from '../../../../history/op.ts';
import type { Incarnation, Machine } from '../incarnation.ts';
import type { World } from '../world.ts';
import { type AddStep, Conversation, type OpenStep, type Side } from './conversation.ts';
import { payloadText } from './decoder.ts';
import { type Origin, Origins, type Purpose } from './origins.ts';

const stepsMax = 100_000;

/** One end of a connection, or a UDP socket. */
export interface Speaker {
  readonly owner: Incarnation;
  readonly peer?: Speaker | undefined;
  readonly isEncrypted?: boolean;
}

interface Connection {
  /** The end that spoke first. */
  readonly client: Speaker;
  readonly conversation: Conversation;
  /** Absent until the connection has a step. The connections of clients have the number 0. */
  number?: number;
  /** The purpose of the client's latest write, and the line that issued it. */
  origin: Origin;
}

/** A line that returns a connection to its pool may thereby send the request of another caller. */
const handsOver = /release|\bend\b|close|destroy/i;

const sourceFrame = /\sat (?!.*node:).*:\d+:\d+/;

export interface RecorderOptions {
  /** Whether the steps are kept, with their origins. That slows a run down several times. */
  readonly isTraced: boolean;
  /** Whether the clients' requests are steps too, because the history does not list them. */
  readonly isScenario: boolean;
  readonly onStep?: (step: ProgramStep, program: Incarnation) => void;
}

export class StepRecorder {
  readonly steps: ProgramStep[] = [];
  readonly #origins = new Origins();
  readonly #connections = new Map<Speaker, Connection>();
  /** The origins of the connections that have sent nothing yet. */
  readonly #openers = new WeakMap<Speaker, Origin>();
  /** The lines that opened connections without serving an op, such as a client that the whole program shares. */
  readonly #sharedLines = new WeakMap<Speaker, string>();
  readonly #harness: Incarnation;
  readonly #options: RecorderOptions;
  #begunNs: number | undefined;
  #numbered = 0;
  #calls = 0;

  constructor({ harness }: Pick<World, 'harness'>, options: RecorderOptions) {
    this.#harness = harness;
    this.#options = options;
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

  during<Result>({ index, process }: Op, invoke: () => Result): Result {
    return process === 'nemesis' ? invoke() : this.#origins.serving({ op: index }, invoke);
  }

  connecting(end: Speaker): void {
    const origin = this.#origins.of(end.owner);
    this.#openers.set(end, origin);
    if (origin.purpose === undefined && origin.own !== undefined) this.#sharedLines.set(end, origin.own);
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
    const connection = getOrInsert(this.#connections, from, () => this.#open(from, peer, bytes));
    const side = sideOf(from, connection);
    if (side === 'fromClient') connection.origin = origin;
    connection.conversation.sent(side, bytes, this.timeOf(owner));
  }

  /** Called when the peer of `from` is about to handle some of its bytes. */
  wasRead(from: Speaker, sizeBytes: number): void {
    const connection = this.#connections.get(from);
    if (connection === undefined || from.peer === undefined) return;
    connection.conversation.wasRead(sideOf(from, connection), sizeBytes);
    this.#origins.reading(from.peer.owner, from === connection.client ? connection.origin.purpose : undefined);
  }

  /** Indented lines continue the previous step. Only the first source line of a stack trace is kept. */
  logged(program: Incarnation, line: string): void {
    if (line.trim() === '' || line.includes(assertionPrefix)) return;
    const last: OpenStep | undefined = this.steps.at(-1);
    const continues = last?.kind === 'log' && last.from === program.machine.id && last.sentNs === this.timeOf(program);
    if (!continues || !/^[\s}]/.test(line)) this.add(program, { kind: 'log', text: line });
    else if (!/^\s+at /.test(line) || (sourceFrame.test(line) && !sourceFrame.test(last.text))) last.text += line;
  }

  add(
    program: Incarnation,
    fields: Omit<ProgramStep, 'from' | 'sentNs'>,
    { own, library, purpose, issue }: Origin = this.#origins.of(program),
  ): OpenStep {
    // The line at which a library writes to a socket or a log says nothing.
    const lines = [fields.kind === 'file' && library?.replace(/.*node_modules./, ''), own];
    const site = lines.filter(Boolean).join(', from ') || undefined;
    // A library that sends messages on its own, such as a broker, serves many ops at once.
    const served = fields.kind === 'message' && own === undefined ? undefined : purpose;
    const step = { ...fields, ...served, from: program.machine.id, sentNs: this.timeOf(program), site, issue };
    if (!this.hasBegun) return step;
    this.#options.onStep?.(step, program);
    if (this.#options.isTraced && this.steps.length < stepsMax) this.steps.push(step);
    else this.stop();
    return step;
  }

  #originOfWrite(from: Speaker): Origin {
    if (!this.hasBegun) return {};
    const [current, opener] = [this.#origins.of(from.owner), this.#openers.get(from)];
    // A shared client sends the commands that were queued while it connected, and their callers are unknown.
    const isOpeningLine = current.own !== undefined && current.own === this.#sharedLines.get(from);
    if (isOpeningLine && current.isInherited && current.purpose === undefined) return {};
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
    const add: AddStep = (side, kind, text) => {
      const [{ owner }, { owner: receiver }] = side === 'fromClient' ? [client, server] : [server, client];
      if (!this.hasBegun || !this.#isShown(owner.machine, receiver.machine, connection.origin)) return {} as OpenStep;
      connection.number ??= client.owner === this.#harness ? 0 : ++this.#numbered;
      this.#openers.delete(client);
      const fields = { kind, to: receiver.machine.id, connection: connection.number, text };
      if (side === 'fromServer') return this.add(owner, fields);
      if (owner === this.#harness)
        connection.origin = { ...connection.origin, purpose: this.#nextCall(connection.origin) };
      // A library may put the requests of several callers into one write.
      const origin = connection.origin === lastOrigin ? {} : connection.origin;
      lastOrigin = connection.origin;
      return this.add(owner, fields, origin);
    };
    const connection: Connection = { client, conversation: new Conversation(first, add), origin: {} };
    this.#connections.set(server, connection);
    return connection;
  }

  #nextCall({ purpose }: Origin): Purpose {
    return { ...purpose, call: ++this.#calls };
  }
}

const sideOf = (end: Speaker, { client }: Connection): Side => (end === client ? 'fromClient' : 'fromServer');
