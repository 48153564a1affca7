/** Turns the bytes of one connection into steps. It guesses the protocol from the first bytes. */

import type { DecodedRequest } from '../../harness/recording/decoded-request.ts';
import type { ProgramStep } from '../../harness/recording/program-steps.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { Decoder } from './decoder.ts';
import { httpDecoder } from './http.ts';
import { isMqtt, mqttDecoder } from './mqtt.ts';
import { mysqlDecoder } from './mysql/decoder.ts';
import { isMysqlGreeting } from './mysql/packets.ts';
import { isPostgres, postgresDecoder } from './postgres.ts';
import { redisDecoder } from './redis.ts';

/** A connection with a longer message is no longer decoded. */
const messageBytesMax = 16 * 2 ** 20;

/** Later data of a stream is a step of its own, because it may depend on the steps in between. */
const amendmentNsMax = 2 * nsPerMs;

export type OpenStep = { -readonly [Field in keyof ProgramStep]: ProgramStep[Field] };

export type Side = 'fromClient' | 'fromServer';

/** Records a step that the side has just sent, and returns it. */
export type AddStep = (side: Side, kind: 'request' | 'message', text: string, decoded?: DecodedRequest) => OpenStep;

/** The bytes that one side has sent. */
class Direction {
  /** The start of an incomplete message. Undefined once decoding has failed. */
  rest: Buffer | undefined = Buffer.alloc(0);
  /** The step of this side's latest request or response, and the time of that. */
  latest: { readonly step: OpenStep; readonly atNs: number } | undefined;
  sentBytes = 0;
  readBytes = 0;
  /** The messages and responses that the other side has not read, each with the value of `sentBytes` at its end. */
  readonly unread: { readonly step: OpenStep; readonly end: number }[] = [];
}

const decoders = {
  postgres: postgresDecoder,
  mysql: mysqlDecoder,
  mqtt: mqttDecoder,
  redis: redisDecoder,
  http: httpDecoder,
};

function protocolOf(first: Buffer): keyof typeof decoders {
  if (isPostgres(first)) return 'postgres';
  if (isMysqlGreeting(first)) return 'mysql';
  if (isMqtt(first)) return 'mqtt';
  return /^\*\d+\r\n\$/.test(first.toString('latin1', 0, 16)) ? 'redis' : 'http';
}

export class Conversation {
  readonly protocol: keyof typeof decoders;
  /** The requests without a response, the oldest first. */
  readonly unanswered: OpenStep[] = [];
  lastAnswered: OpenStep | undefined;
  /** The id of the server's process, if the protocol reveals it. */
  serverProcess: number | undefined;
  readonly #directions = { fromClient: new Direction(), fromServer: new Direction() };
  readonly #decoder: Decoder;
  #side: Side = 'fromClient';
  #nowNs = 0;

  constructor(first: Buffer, add: AddStep, keepsRows = false) {
    const { unanswered } = this;
    let transaction: number | undefined;
    let transactions = 0;
    this.protocol = protocolOf(first);
    this.#decoder = decoders[this.protocol]({
      request: (text, decoded) => {
        const step = Object.assign(add(this.#side, 'request', text, decoded), { transaction, decoded });
        unanswered.push(step);
        this.#directions.fromClient.latest = { step, atNs: this.#nowNs };
      },
      expectNoResponse: () => {
        unanswered.pop()!.response = { text: '(no reply was requested)', sentNs: this.#nowNs };
      },
      amend: (text) => this.#amend(text),
      respond: (text, result, readRows) => {
        const lastAnswered = unanswered.shift();
        this.lastAnswered = lastAnswered;
        // A request that is not recorded has an empty step.
        if (lastAnswered?.kind && keepsRows) lastAnswered.rows = readRows?.();
        this.#directions.fromServer.latest = lastAnswered && { step: lastAnswered, atNs: this.#nowNs };
        if (lastAnswered)
          this.#dispatch(Object.assign(lastAnswered, { result, response: { text, sentNs: this.#nowNs } }));
      },
      servedBy: (process) => {
        this.serverProcess = process;
      },
      ready: (isInTransaction) => {
        transaction = isInTransaction ? (transaction ?? ++transactions) : undefined;
        if (this.lastAnswered) this.lastAnswered.transaction ??= transaction;
        for (const step of unanswered) step.transaction = transaction;
      },
      send: (text) => this.#dispatch(add(this.#side, 'message', text)),
    });
  }

  /** Whether the server has read all that the client sent. */
  get isCaughtUp(): boolean {
    return this.#directions.fromClient.readBytes >= this.#directions.fromClient.sentBytes;
  }

  /** Returns the steps whose message or response this side has sent, and the other has not read. */
  unreadFrom(side: Side): readonly OpenStep[] {
    return this.#directions[side].unread.map(({ step }) => step);
  }

  sent(side: Side, bytes: Buffer, nowNs: number): void {
    const direction = this.#directions[side];
    [this.#side, this.#nowNs] = [side, nowNs];
    direction.sentBytes += bytes.length;
    let rest = direction.rest && Buffer.concat([direction.rest, bytes]);
    try {
      for (let length = 1; rest?.length && length > 0; rest = rest.subarray(length)) length = this.#decoder[side](rest);
    } catch {
      // The protocol was guessed, and may be another one.
      rest = undefined;
    }
    direction.rest = rest && rest.length <= messageBytesMax ? rest : undefined;
  }

  /**
   * Notes that the other side has read more of what `side` sent. Returns the steps whose message or response it has thereby
   * received in full, or undefined if the bytes belong to no step.
   */
  wasRead(side: Side, sizeBytes: number): readonly OpenStep[] | undefined {
    const direction = this.#directions[side];
    direction.readBytes += sizeBytes;
    const { unread, readBytes } = direction;
    if (unread.length === 0) return undefined;
    const received = unread.splice(0, unread.findLastIndex(({ end }) => end <= readBytes) + 1);
    return received.map(({ step }) => Object.assign(step, { isLost: false }));
  }

  #amend(text: string): boolean {
    const { step, atNs = 0 } = this.#directions[this.#side].latest ?? {};
    if (step === undefined || this.#nowNs - atNs > amendmentNsMax) return false;
    if (this.#side === 'fromServer') step.response = { text, sentNs: atNs };
    else if (text !== step.text) step.decodedText = text;
    return true;
  }

  #dispatch(step: OpenStep): void {
    const { unread, sentBytes } = this.#directions[this.#side];
    step.isLost = true;
    unread.push({ step, end: sentBytes });
  }
}
