/** Records the requests between nodes, for the trace of a finding. It must not change the run. */
import type { ProgramStep } from '../../../../harness/program-steps.ts';
import type { Incarnation } from '../incarnation.ts';
import { issuingLineOf } from '../stack-traces.ts';
import { type Consume, type Decoder, type Exchanges, httpDecoder } from './decoder.ts';
import { isPostgres, postgresDecoder } from './postgres.ts';
import { redisDecoder } from './redis.ts';

const stepsMax = 50_000;
/** A connection with a longer message is no longer decoded. */
const messageBytesMax = 16 * 2 ** 20;

/** One end of a connection. */
export interface Speaker {
  readonly owner: Incarnation;
  readonly peer?: Speaker | undefined;
  readonly isEncrypted?: boolean;
}

interface Recorded extends Omit<ProgramStep, 'response'> {
  /** `end` is the number of bytes that the server had sent once the response was complete. */
  response?: { readonly text: string; readonly sentNs: number; readonly end: number; readonly server: Direction };
}

/** The bytes that one end has sent. */
class Direction {
  readonly #consume: Consume;
  /** Undefined once decoding has failed. */
  #rest: Buffer | undefined = Buffer.alloc(0);
  /** The number of bytes that were sent, and the number that the peer has read. */
  sent = 0;
  read = 0;

  constructor(consume: Consume) {
    this.#consume = consume;
  }

  push(bytes: Buffer): void {
    this.sent += bytes.length;
    let rest = this.#rest && Buffer.concat([this.#rest, bytes]);
    try {
      for (let length = 1; rest?.length && length > 0; rest = rest.subarray(length)) length = this.#consume(rest);
    } catch {
      // The protocol was guessed from the first bytes, and may be another one.
      rest = undefined;
    }
    this.#rest = rest && rest.length <= messageBytesMax ? rest : undefined;
  }
}

function decoderFor(first: Buffer, exchanges: Exchanges): Decoder {
  if (isPostgres(first)) return postgresDecoder(exchanges);
  return /^\*\d+\r\n\$/.test(first.toString('latin1', 0, 16)) ? redisDecoder(exchanges) : httpDecoder(exchanges);
}

export class StepRecorder {
  readonly #steps: Recorded[] = [];
  readonly #directions = new WeakMap<Speaker, Direction>();
  #connections = 0;

  /** The end that speaks first counts as the client. */
  sent(from: Speaker, bytes: Buffer): void {
    if (from.peer === undefined || from.isEncrypted) return;
    if (!this.#directions.has(from)) this.#open(from, from.peer, bytes);
    this.#directions.get(from)?.push(bytes);
  }

  /** Called when the peer of `from` has read some of its bytes. */
  wasRead(from: Speaker, pieces: readonly Buffer[]): void {
    const direction = this.#directions.get(from);
    if (direction !== undefined) direction.read += pieces.reduce((sum, { length }) => sum + length, 0);
  }

  /** Returns the requests since a time, from which their times count. */
  stepsSince(beginNs: number): readonly ProgramStep[] {
    return this.#steps
      .filter(({ sentNs }) => sentNs >= beginNs)
      .map(({ response, ...step }) => ({
        ...step,
        sentNs: step.sentNs - beginNs,
        ...(response && {
          response: {
            text: response.text,
            sentNs: response.sentNs - beginNs,
            hasArrived: response.server.read >= response.end,
          },
        }),
      }));
  }

  #open(client: Speaker, server: Speaker, first: Buffer): void {
    const unanswered: Recorded[] = [];
    const place = { from: client.owner.machine.id, to: server.owner.machine.id, connection: ++this.#connections };
    const decoder = decoderFor(first, {
      request: (request) => {
        const step = { ...place, request, sentNs: client.owner.now, site: issuingLineOf(client.owner) };
        unanswered.push(step);
        if (this.#steps.length < stepsMax) this.#steps.push(step);
      },
      respond(text) {
        const step = unanswered.shift();
        if (step !== undefined) step.response = { text, sentNs: server.owner.now, end: replies.sent, server: replies };
      },
    });
    const replies = new Direction(decoder.fromServer);
    this.#directions.set(client, new Direction(decoder.fromClient)).set(server, replies);
  }
}
