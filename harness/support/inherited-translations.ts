/** Translated source files that worker threads inherit, so that they need not load Babel, which takes half a second. */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

interface Translation {
  /** The source and the options. */
  readonly input: string;
  readonly code: string;
}

export class InheritedTranslations {
  readonly #byFile: Map<string, Translation>;

  /** A worker gets a copy of the translations under `environmentKey` when it starts. */
  constructor(environmentKey: string) {
    this.#byFile = (getEnvironmentData(environmentKey) ?? new Map()) as Map<string, Translation>;
    setEnvironmentData(environmentKey, this.#byFile);
  }

  get files(): readonly string[] {
    return [...this.#byFile.keys()];
  }

  /** Returns undefined unless this thread or a parent has added a translation of the same input. */
  get(file: string, input: unknown): string | undefined {
    const known = this.#byFile.get(file);
    return known !== undefined && known.input === JSON.stringify(input) ? known.code : undefined;
  }

  add(file: string, input: unknown, code: string): void {
    this.#byFile.set(file, { input: JSON.stringify(input), code });
  }
}
