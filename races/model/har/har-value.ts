/** Typed access to the JSON of a HAR file. An error names the place, but never a value, which may be a credential. */

import { BadInput } from '../../../harness/diagnostics/bad-input.ts';

export class HarValue {
  readonly #value: unknown;
  readonly #file: string;
  readonly #place: string;

  constructor(value: unknown, file: string, place = '') {
    this.#value = value;
    this.#file = file;
    this.#place = place;
  }

  get isAbsent(): boolean {
    return this.#value === undefined || this.#value === null;
  }

  get isTrue(): boolean {
    return this.#value === true;
  }

  /** Throws a BadInput. `problem` is a predicate, such as `is missing`. */
  refuse(problem: string): never {
    throw BadInput.invalidValue(`${this.#file}: ${this.#place} ${problem}`);
  }

  field(name: string): HarValue {
    const value = this.#value ?? {};
    if (typeof value !== 'object' || Array.isArray(value)) this.#expected('an object');
    const place = this.#place === '' ? name : `${this.#place}.${name}`;
    return new HarValue((value as Record<string, unknown>)[name], this.#file, place);
  }

  /** An absent list is empty. */
  items(): readonly HarValue[] {
    const value = this.#value ?? [];
    if (!Array.isArray(value)) return this.#expected('a list');
    return value.map((item, index) => new HarValue(item, this.#file, `${this.#place}[${index}]`));
  }

  text(): string {
    return ['string', 'number'].includes(typeof this.#value) ? String(this.#value) : this.#expected('a string');
  }

  optionalText(): string | undefined {
    return this.isAbsent ? undefined : this.text();
  }

  optionalNumber(): number | undefined {
    if (this.isAbsent) return undefined;
    const number = typeof this.#value === 'object' ? Number.NaN : Number(this.#value);
    return Number.isFinite(number) ? number : this.#expected('a number');
  }

  #expected(kind: string): never {
    return this.refuse(`${this.isAbsent ? 'is missing' : `is not ${kind}`}: export the recording again`);
  }
}
