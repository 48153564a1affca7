import { dirname, resolve } from 'node:path';
import { BadInput, SpecError } from '../../../harness/diagnostics/bad-input.ts';
import type { ClusterSettings } from './settings.ts';

export type Key = keyof ClusterSettings;

/** The place where settings were written. Without a path, they are in a config file, and messages name only their keys. */
export class Source {
  /** The folder at which relative paths start. */
  readonly folder: string;
  readonly #path: string | undefined;
  readonly #lines: ReadonlyMap<string, number>;

  constructor(path?: string, lines: ReadonlyMap<string, number> = new Map()) {
    this.folder = resolve(path === undefined ? '.' : dirname(path));
    this.#path = path;
    this.#lines = lines;
  }

  /** Names a key in a sentence, as in `write (ftest.cluster.yaml:3)`. */
  name(key: Key): string {
    return this.#lines.has(key) ? `${key} (${this.#path}:${this.#lines.get(key)})` : key;
  }

  refuse(key: Key, problem: string): never {
    const place = this.#path === undefined ? '' : `${this.#path}:${this.#lines.get(key) ?? 1}: `;
    throw SpecError.invalidDefinition(`${place}${key}: ${problem}`);
  }

  /** Calls a function that interprets a key's value, and adds the key and its line to any BadInput. */
  at<Result>(key: Key, interpret: () => Result): Result {
    try {
      return interpret();
    } catch (error) {
      if (error instanceof BadInput) this.refuse(key, error.message);
      throw error;
    }
  }
}
