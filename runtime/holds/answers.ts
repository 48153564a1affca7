import { Conversation, type OpenStep } from '../protocols/conversation.ts';
import { isMysqlGreeting } from '../protocols/mysql/packets.ts';

/** Pairs the responses on one connection with the requests that have passed its gate. */
export class Answers {
  readonly #onAnswer: (number: number) => void;
  readonly #unanswered: { readonly number: number; readonly step: OpenStep }[] = [];
  #conversation: Conversation | undefined;
  #nextNumber: number | undefined;

  constructor(onAnswer: (number: number) => void) {
    this.#onAnswer = onAnswer;
  }

  /** Sets the number of the next request in the client's bytes. */
  expect(number: number): void {
    this.#nextNumber = number;
  }

  fromClient(bytes: Buffer): void {
    this.#conversation ??= this.#open(bytes);
    this.#conversation.sent('fromClient', bytes, 0);
    this.#conversation.wasRead('fromClient', bytes.length);
  }

  #open(first: Buffer): Conversation {
    return new Conversation(first, (_, kind, text) => {
      const step = { kind, from: '', text, sentNs: 0 };
      if (kind !== 'request' || this.#nextNumber === undefined) return step;
      this.#unanswered.push({ number: this.#nextNumber, step });
      this.#nextNumber = undefined;
      return step;
    });
  }

  fromServer(bytes: Buffer): void {
    if (isMysqlGreeting(bytes)) this.#conversation ??= this.#open(bytes);
    this.#conversation?.sent('fromServer', bytes, 0);
    this.#conversation?.wasRead('fromServer', bytes.length);
    while (this.#unanswered[0]?.step.response !== undefined) this.#onAnswer(this.#unanswered.shift()!.number);
  }
}
