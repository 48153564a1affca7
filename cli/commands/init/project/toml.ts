/** Reads the values of a TOML file, whose tables may be missing or have unexpected types. */
import { parse } from 'smol-toml';

const entriesOf = (value: unknown): readonly (readonly [string, unknown])[] =>
  typeof value === 'object' && value !== null ? Object.entries(value) : [];

/** A path is a dotted key, in which `*` stands for every key of a table and every index of an array. The top table's path is empty. */
export class Toml {
  readonly #root: unknown;

  /** Throws a TomlError if the text is malformed. */
  constructor(text: string) {
    // Otherwise an integer above 2^53 is an error.
    this.#root = parse(text, { integersAsBigInt: 'asNeeded' });
  }

  has(path: string): boolean {
    return this.#valuesAt(path).length > 0;
  }

  /** Lists the strings at the paths, in the order of the paths. */
  strings(...paths: readonly string[]): readonly string[] {
    return paths.flatMap((path) => this.#valuesAt(path)).filter((value) => typeof value === 'string');
  }

  /** Lists the keys of the tables at the paths. */
  keys(...paths: readonly string[]): readonly string[] {
    return paths.flatMap((path) => this.#valuesAt(path).flatMap(entriesOf)).map(([key]) => key);
  }

  #valuesAt(path: string): readonly unknown[] {
    let values = [this.#root];
    for (const step of path.split('.').filter(Boolean)) {
      const entries = values.flatMap(entriesOf).filter(([key]) => step === '*' || key === step);
      values = entries.map(([, value]) => value);
    }
    return values;
  }
}
