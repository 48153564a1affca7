/** Keeps the requests and replies of a run's ops until it is known which of them a finding quotes. */

import type { ClientExchange } from '../../node-contract/service.ts';
import { maskSecrets } from '../secrets/secrets.ts';

const exchangesMax = 8;
const textLengthMax = 1000;
/** The characters that each part of the log holds. This is enough for about 100,000 short ops. */
const partSizeDefault = 12_000_000;
/** The memory of an entry apart from its text. */
const entrySize = 64;

/** Masks first, because a part of a secret is not recognized. For the same reason, it drops a word that the limit would cut. */
function boundedText(raw: string): string {
  const text = maskSecrets(raw);
  if (text.length <= textLengthMax) return text;
  return `${text.slice(0, textLengthMax - 1).replace(/[\w+/=%.~-]{1,200}$/, '')}…`;
}

/** Returns an op's last exchanges, masked and shortened. */
export const boundedExchanges = (exchanges: readonly ClientExchange[]): readonly ClientExchange[] =>
  exchanges
    .slice(-exchangesMax)
    .map(({ request, reply }) => ({ request: boundedText(request), reply: boundedText(reply) }));

/**
 * Holds the exchanges of the first ops and of the latest, so that its size is bounded. A checker reports the earliest violation,
 * and the final reads come last.
 */
export class ExchangeLog {
  readonly #partSize: number;
  /** The entries are JSON, which is compact, and does not keep a long reply alive as a slice of it would. */
  #current = new Map<number, string>();
  #currentSize = 0;
  readonly #first = this.#current;
  #previous = this.#current;

  constructor(partSize = partSizeDefault) {
    this.#partSize = partSize;
  }

  get isEmpty(): boolean {
    return this.#first.size === 0;
  }

  /** @param index the history index of the op's invocation */
  add(index: number, exchanges: readonly ClientExchange[]): void {
    if (this.#currentSize >= this.#partSize) {
      this.#previous = this.#current;
      this.#current = new Map();
      this.#currentSize = 0;
    }
    const entry = JSON.stringify(exchanges.map(({ request, reply }) => [request, reply]));
    this.#current.set(index, entry);
    this.#currentSize += entry.length + entrySize;
  }

  /** Returns nothing if the client gave no exchanges, or if they have been dropped. */
  of(index: number): readonly ClientExchange[] {
    const entry = this.#first.get(index) ?? this.#previous.get(index) ?? this.#current.get(index) ?? '[]';
    return JSON.parse(entry).map(([request, reply]: readonly [string, string]) => ({ request, reply }));
  }
}
