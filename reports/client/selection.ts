/** The selected message or op, and the causal relation of every other one to it. */

import type { PageHead } from '../html/page-data.ts';
import { HappensBefore, type Relation, type RowRange } from './happens-before.ts';

const relationLabels: Readonly<Record<Relation, string>> = {
  before: 'before the selection, and may have influenced it',
  between: 'causally between the start and the end of the selection',
  after: 'after the selection, and may have been influenced by it',
  concurrent: 'concurrent with the selection: neither could have influenced the other',
};

export class CausalSelection {
  readonly #head: PageHead;
  /** The first and last message of each op whose messages are in the page, by invocation index. */
  readonly #ops = new Map<number, RowRange>();
  /** Built lazily, because most users never select anything. */
  #order: HappensBefore | undefined;
  #span: RowRange | undefined;

  constructor(head: PageHead) {
    this.#head = head;
    head.messages?.op.forEach((line, row) => {
      if (line >= 0) this.#ops.set(line, { first: this.#ops.get(line)?.first ?? row, last: row });
    });
  }

  selectMessage(row: number): void {
    this.#span = { first: row, last: row };
  }

  /** Selects the op invoked at `line`. Clears the selection if the page has none of its messages. */
  selectOp(line: number): void {
    this.#span = this.#ops.get(line);
  }

  clear(): void {
    this.#span = undefined;
  }

  isMessage(row: number): boolean {
    return this.#span?.first === row && this.#span.last === row;
  }

  /** Returns a message's relation to the selection, or undefined if nothing is selected. */
  ofMessage(row: number): Relation | undefined {
    return this.#relation({ first: row, last: row });
  }

  /** Returns an op's relation to the selection, or undefined if nothing is selected or the op has no messages. */
  ofOp(line: number): Relation | undefined {
    return this.#relation(this.#ops.get(line));
  }

  #relation(span: RowRange | undefined): Relation | undefined {
    const { messages, concurrency } = this.#head;
    if (messages === undefined || span === undefined || this.#span === undefined) return undefined;
    this.#order ??= new HappensBefore(messages, concurrency);
    return this.#order.relation(span, this.#span);
  }

  /** Returns the node that responded to `op` if no chain of messages could have informed it of `other`. */
  uninformedNode(op: number, other: number): string | undefined {
    const { messages, concurrency } = this.#head;
    const [response, request] = [this.#ops.get(op)?.last, this.#ops.get(other)?.first];
    // Place 0 represents the clients.
    if (messages === undefined || response === undefined || request === undefined) return undefined;
    if (messages.to[response] !== 0 || messages.from[request] !== 0) return undefined;
    this.#order ??= new HappensBefore(messages, concurrency);
    return this.#order.couldKnow(request, response) ? undefined : messages.places[messages.from[response] as number];
  }

  /** Counts the messages by their relation to the selection. Returns '' if nothing is selected. */
  summary(): string {
    const counts = { before: 0, between: 0, after: 0, concurrent: 0 };
    this.#head.messages?.from.forEach((_, row) => {
      const relation = this.ofMessage(row);
      if (relation !== undefined && !this.isMessage(row)) counts[relation]++;
    });
    if (this.#span === undefined) return '';
    const { before, between, after, concurrent } = counts;
    const parts = between === 0 ? '' : `${between} during, `;
    return `Messages by causal order: ${before} before the selection, ${parts}${after} after, ${concurrent} concurrent`;
  }
}

/** Returns the tooltip line that describes a relation to the selection. */
export const relationText = (relation: Relation | undefined): string =>
  relation === undefined ? '' : `\n${relationLabels[relation]}`;
