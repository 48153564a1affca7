/** Compares requests with a match, and remembers the closest ones in case none matches. */

import { shownTextOf } from '../../application/statements/shown-text.ts';
import { shortened } from '../../harness/recording/program-steps.ts';
import { type RequestMatch, scenarioSender } from '../../harness/scenarios/hold.ts';
import { nodesOfEnd, writeMatch } from '../../harness/schedule/hold-syntax.ts';
import { secretMask } from '../../harness/secrets/secrets.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { plural } from '../../history/display.ts';
import type { GatedRequest } from './gates.ts';

const similarMax = 3;
const shownLengthMax = 140;
/** Only the start of a request counts for its similarity. */
const comparedLengthMax = 4096;

const oneLine = (text: string): string => text.replace(/\s+/g, ' ').trim();

/** Returns the words and symbols of a text with a space around each, without the differences that a match ignores. */
function tokensOf(text: string): string {
  const plain = text.toLowerCase().replace(/"?\bpublic"?\./g, '');
  return ` ${(plain.match(/[\p{L}\p{N}_]+|[^\s"`]/gu) ?? []).join(' ')} `;
}

/** MySQL's parameters are recorded as `$1`, but a match may have them as the application does. */
function indexOf(pattern: string, subject: string): number {
  const at = subject.indexOf(pattern);
  return at < 0 && pattern.includes(' ? ') ? subject.replace(/\$ \d+/g, '?').indexOf(pattern) : at;
}

export const describeRequest = (request: GatedRequest): string =>
  `${request.from} → ${request.to}: ${shortened(shownTextOf(request), shownLengthMax)}`;

export class Matcher {
  /** The match in the syntax of schedules. */
  readonly name: string;
  readonly #pattern: string | RegExp;
  readonly #senders: readonly string[] | undefined;
  readonly #receivers: readonly string[] | undefined;
  readonly #skip: number;
  readonly #trigrams: readonly string[];
  #matches = 0;
  /** The most similar requests, the best first. */
  #similar: readonly { readonly text: string; readonly score: number }[] = [];

  /** Throws a SpecError if the match names an unknown node. */
  constructor(match: RequestMatch, spec: TestSpec) {
    const { text = /^/, from, to, skip = 0 } = match;
    this.name = shortened(writeMatch(match), 2 * shownLengthMax);
    this.#pattern = typeof text === 'string' ? tokensOf(text) : text;
    this.#senders = from === undefined ? undefined : nodesOfEnd('from', from, spec);
    this.#receivers = to === undefined ? undefined : nodesOfEnd('to', to, spec);
    this.#skip = skip;
    const tokens = tokensOf(typeof text === 'string' ? text : text.source).slice(0, shownLengthMax);
    this.#trigrams = Array.from({ length: tokens.length - 2 }, (_, i) => tokens.slice(i, i + 3));
  }

  /** Whether `accepts` has returned true. */
  get hasMatched(): boolean {
    return this.#matches > this.#skip;
  }

  /** Counts a request, and returns whether it matches and is not skipped. */
  accepts(request: GatedRequest): boolean {
    if (this.#isMatch(request)) return ++this.#matches > this.#skip;
    this.#remember(request);
    return false;
  }

  /** Returns a sentence about the requests so far, for a match that has stopped none. */
  describeSeen(): string {
    if (this.#matches > 0)
      return `Only ${plural(this.#matches, 'request')} matched, which ${this.hasMatched ? 'other holds stopped' : 'it skipped'}`;
    if (this.#similar.length === 0) return 'ftest saw no other request after the hold was set';
    return `The most similar requests after the hold was set: ${this.#similar.map(({ text }) => text).join('; ')}`;
  }

  #isMatch(request: GatedRequest): boolean {
    const { from, to, text } = request;
    // A match may be copied from a trace, which shows some values that `text` masks.
    const longText = request.longText ?? (text.includes(secretMask) ? shownTextOf(request) : undefined);
    if (this.#senders?.includes(from) === false || this.#receivers?.includes(to) === false) return false;
    const pattern = this.#pattern;
    // A match such as `tickets` is meant for a statement, and must not stop the `POST /tickets` that causes it.
    const isAnchored = from === scenarioSender && this.#senders === undefined && this.#receivers === undefined;
    return [text, ...(longText === undefined ? [] : [longText])].some((each) => {
      const subject = typeof pattern === 'string' ? tokensOf(each) : oneLine(each);
      const at = typeof pattern === 'string' ? indexOf(pattern, subject) : subject.search(pattern);
      return at >= 0 && (!isAnchored || at <= subject.indexOf('/'));
    });
  }

  #remember(request: GatedRequest): void {
    const tokens = tokensOf(request.text.slice(0, comparedLengthMax));
    const score = this.#trigrams.filter((trigram) => tokens.includes(trigram)).length;
    if (score <= (this.#similar[similarMax - 1]?.score ?? -1)) return;
    const text = describeRequest(request);
    if (this.#similar.some((other) => other.text === text)) return;
    this.#similar = [...this.#similar, { text, score }].sort((a, b) => b.score - a.score).slice(0, similarMax);
  }
}
