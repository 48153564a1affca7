/** Numbers in the cells of a table, whose spelling depends on the locale of the program that saved it. */
import type { Gap } from '../gaps.ts';
import type { History } from '../history.ts';
import { exactInteger, type Value } from '../value.ts';

/** Returns the number in a name such as a key, unless another spelling of the number could be another name. */
export function numberInName(text: string): Value | undefined {
  if (/^(?:0|-?[1-9]\d*)$/.test(text)) return exactInteger(BigInt(text));
  return /^-?\d+\.\d+$/.test(text) && String(Number(text)) === text ? Number(text) : undefined;
}

/** `1,000,000`, `1.000`, `1'000`, `1 000`, or `1,234.50`. */
const groupedNumber = /^-?[1-9]\d{0,2}(?:([.,'’ \u00a0\u202f])\d{3})(?:\1\d{3}){0,12}(?:(?!\1)[.,](\d+))?$/;

interface NumberCell {
  readonly text: string;
  readonly line: number;
}

/**
 * Reads the quantities of one table. `1.000` is 1 or 1000, depending on the locale. It is read as 1, and `ambiguous`
 * reports it unless the rest of the table supports that reading.
 */
export class CsvNumbers {
  /** The first number with a point and three digits after it. */
  #pointNumber: NumberCell | undefined;
  /** The first number such as `1,000` in a table that is not separated by commas. */
  #commaNumber: NumberCell | undefined;
  #hasDecimalPoints = false;
  #mayGroupByPoints = false;

  /** Returns undefined if the text is not a number. */
  read(text: string, separator: string, line: number): Value | undefined {
    // A program that prints three decimals does so for whole numbers too, and semicolons go with decimal commas.
    if (separator === ';') this.#mayGroupByPoints = true;
    if (/^-?\d+$/.test(text)) {
      this.noteInteger();
      return exactInteger(BigInt(text));
    }
    const match = groupedNumber.exec(text);
    if (match === null) {
      const isDecimal = /^-?\d+\.\d+$/.test(text);
      this.#hasDecimalPoints ||= isDecimal;
      return isDecimal || /^-?\d(?:[.,]\d+)?E\+?\d+$/.test(text) ? Number(text.replace(',', '.')) : undefined;
    }
    const [, groupSeparator, decimals] = match;
    const hasOneSeparator = /^-?\d+[.,]\d{3}$/.test(text);
    if (hasOneSeparator && groupSeparator === '.') {
      this.#pointNumber ??= { text, line };
      return Number(text);
    }
    if (hasOneSeparator && separator !== ',') this.#commaNumber ??= { text, line };
    this.#mayGroupByPoints ||= groupSeparator === '.';
    const integerPart = (decimals === undefined ? text : text.slice(0, -decimals.length - 1)).replace(/[^\d-]/g, '');
    return decimals === undefined ? exactInteger(BigInt(integerPart)) : Number(`${integerPart}.${decimals}`);
  }

  /** Records that the table has a quantity without a point. */
  noteInteger(): void {
    this.#mayGroupByPoints = true;
  }

  /** A number that remains ambiguous given everything read so far. */
  get ambiguous(): NumberCell | undefined {
    return this.#hasDecimalPoints
      ? undefined
      : (this.#commaNumber ?? (this.#mayGroupByPoints ? this.#pointNumber : undefined));
  }
}

/** Finds numbers that are written to an object in two spellings, such as 1.1 and 1.10, which may be two values. */
export class Spellings {
  /** For each number with an unusual spelling, the first such spelling and how often it was written. */
  readonly #unusual = new Map<Value, { readonly text: string; count: number }>();

  /** Records an invocation's value and its original text. */
  add(f: string, value: Value, text: string): void {
    if (typeof value !== 'number' || !writeFs.has(f.toLowerCase()) || `${value}` === text) return;
    const spelling = this.#unusual.get(value) ?? { text, count: 0 };
    if (spelling.text === text) spelling.count++;
    this.#unusual.set(value, spelling);
  }

  /** Equating two values can hide a violation, but cannot cause one. */
  gapsIn(history: History): readonly Gap[] {
    const counts = new Map<Value, number>();
    for (let i = 0; i < history.length && this.#unusual.size > 0; i++) {
      const value = history.value(i);
      const spelling = this.#unusual.get(value);
      if (spelling === undefined || history.type(i) !== 'invoke' || !writeFs.has(history.f(i).toLowerCase())) continue;
      counts.set(value, (counts.get(value) ?? 0) + 1);
      if (counts.get(value)! <= spelling.count) continue;
      const reason = `the number ${value} is written as ${spelling.text} and in another spelling: use one spelling, or JSON strings if the values differ`;
      return [{ blocks: 'valid', reason }];
    }
    return [];
  }
}

const writeFs: ReadonlySet<string> = new Set(['write', 'put', 'set', 'enqueue', 'push']);
