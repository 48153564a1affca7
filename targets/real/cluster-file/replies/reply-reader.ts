/** Interprets replies with the help of the examples that the set-up check has confirmed. One run has one reader. */

import { getOrInsert } from '../../../../checkers/group-by.ts';
import type { Reply } from '../transports/transport.ts';
import { type Fields, withoutIncidentals } from './fields.ts';
import { ReplyPattern, type Resemblance } from './reply-pattern.ts';
import { valuesIn, wireValueOf } from './wire-values.ts';

/** The acknowledgment of an op, or `missing` for a key, `empty` for a queue, `mismatch` for a compare-and-set, and a declared `refusal`. */
export type Meaning = 'write' | 'cas' | 'delete' | 'enqueue' | 'missing' | 'empty' | 'mismatch' | 'refusal';

export const describeReply = ({ status, text }: Reply): string =>
  [status, text.trim()].filter((part) => part !== '').join(': ') || 'an empty reply';

const partLengthMin = 4;

export class ReplyReader {
  /** Whether a node that cannot serve may reply as it does for a missing key. */
  isMissingAmbiguous = false;
  readonly #declared: Partial<Record<Meaning, RegExp | undefined>>;
  readonly #patterns = new Map<Meaning, ReplyPattern>();
  readonly #sentValues = new Set<number>();
  /** The field that has the value, by the outline of the reply. */
  readonly #valueFields = new Map<string, string>();
  /** The fields of JSON that were not empty in an example with a value, as `name` and as `name=text`. */
  readonly #usualFields = new Set<string>();
  readonly #harmless = new Set<string>();

  constructor(declared: Partial<Record<Meaning, RegExp | undefined>> = {}) {
    this.#declared = declared;
  }

  sent(value: number): void {
    this.#sentValues.add(value);
  }

  wasSent(value: number): boolean {
    return this.#sentValues.has(value);
  }

  /** Whether a reply only accepts its request. That promises nothing, unless the user declares it as an acknowledgment. */
  isMereAcceptance({ reply }: Fields): boolean {
    return reply.isAcceptance === true && this.#declared.write?.test(describeReply(reply)) !== true;
  }

  learn(meaning: Meaning, fields: Fields): void {
    if (this.isMereAcceptance(fields)) return;
    getOrInsert(this.#patterns, meaning, () => new ReplyPattern()).add(fields);
  }

  /** Learns where a reply has its value. Returns false if it does not have the expected one. */
  learnValue(fields: Fields, expected: number): boolean {
    const { reply, texts, outline } = fields;
    const [name] = [...texts].find(([, text]) => valuesIn(text).includes(expected)) ?? [];
    if (name === undefined || reply.kind !== 'success') return false;
    this.#valueFields.set(outline, name);
    for (const [each, text] of texts) if (text !== '') this.#usualFields.add(each).add(`${each}=${text}`);
    this.#noteHarmless(fields);
    return true;
  }

  compare(meaning: Meaning, fields: Fields): Resemblance {
    const declared = this.#declared[meaning];
    if (declared !== undefined) return declared.test(describeReply(fields.reply)) ? 'same' : 'different';
    const isHarmless = (name: string, text: string): boolean =>
      this.#harmless.has(evidenceOf(fields, name, text) ?? '');
    return this.#patterns.get(meaning)?.compare(fields, isHarmless) ?? 'different';
  }

  means(meaning: Meaning, fields: Fields): boolean {
    return this.compare(meaning, fields) === 'same';
  }

  /** Returns the value in the reply to a read or a dequeue, if it has one. */
  valueIn(fields: Fields): number | undefined {
    const value = this.#mayBeRefusal(fields) || this.means('refusal', fields) ? undefined : this.anyValueIn(fields);
    // Further words may be a command's log of failed attempts.
    if (value !== undefined && (fields.isJson || this.#valueFields.has(fields.outline))) this.#noteHarmless(fields);
    return value;
  }

  /** A refusal may come with the node's old value. It then has a message or a flag that no example had. */
  #mayBeRefusal({ isJson, texts }: Fields): boolean {
    const isNew = ([name, text]: readonly [string, string]): boolean =>
      /^(?:true|false)$/.test(text)
        ? !this.#usualFields.has(`${name}=${text}`)
        : !this.#usualFields.has(name) && /[a-z]{2}/i.test(text);
    return isJson && [...texts].some(isNew);
  }

  /** Like `valueIn`, even if the reply may be a refusal. */
  anyValueIn(fields: Fields): number | undefined {
    const { reply, texts, outline, isJson } = fields;
    if (reply.kind !== 'success') return undefined;
    const name = this.#valueFields.get(outline);
    const inUsualPlace = name === undefined ? [] : valuesIn(texts.get(name)!);
    const candidates = name === undefined ? [...texts.values()].flatMap(valuesIn) : inUsualPlace;
    const sent = [...new Set(candidates.filter((each) => this.#sentValues.has(each)))];
    // A value that nobody has sent is a finding, so its place must be certain.
    const values =
      sent.length === 0 && (isJson || texts.size === 1) && /^\d+$/.test(texts.get(name!) ?? '') ? inUsualPlace : sent;
    return values.length === 1 ? values[0] : undefined;
  }

  /** Returns the text in the place of the value, if the rest of the reply is like that of one with a value. */
  textInPlaceOfValue(fields: Fields): string | undefined {
    const name = this.#valueFields.get(fields.outline);
    const isUsual = name !== undefined && fields.reply.kind === 'success' && !this.#mayBeRefusal(fields);
    // Plain text has no names of fields, so any refusal of the same length has the same outline.
    const isNewWord = ([each, text]: readonly [string, string]): boolean =>
      each !== name && /^\D+$/.test(text) && !this.#usualFields.has(`${each}=${text}`);
    return isUsual && (fields.isJson || ![...fields.texts].some(isNewWord)) ? fields.texts.get(name) : undefined;
  }

  /** Whether the text is the start or the end of a value that was sent, and too long to be a result code. */
  isPartOfValue(text: string): boolean {
    const isPartOf = (whole: string): boolean => whole !== text && (whole.startsWith(text) || whole.endsWith(text));
    return text.length >= partLengthMin && [...this.#sentValues].map(wireValueOf).some(isPartOf);
  }

  #noteHarmless(fields: Fields): void {
    for (const [name, text] of fields.texts) {
      const evidence = evidenceOf(fields, name, text);
      if (evidence !== undefined) this.#harmless.add(evidence);
    }
  }
}

/** Identifies a field and its text across kinds of reply. In plain text, a bare number could mean anything. */
function evidenceOf({ isJson }: Fields, name: string, given: string): string | undefined {
  const text = withoutIncidentals(given);
  if (isJson) return `${name}=${text}`;
  return /[a-z]/i.test(text) ? text : undefined;
}
