import type { Announce } from '../../harness/run/interfaces.ts';
import { displayCount, displayText } from '../../history/display.ts';

const intervalMs = 3000;

const megabytes = (bytes: number): string => displayCount(Math.ceil(bytes / 1e6));

/** Announces the loading of one image: a line at the start, and then at most one per interval. */
export class Progress {
  readonly #name: string;
  readonly #announce: Announce;
  #announcedAtMs: number = Number.NEGATIVE_INFINITY;

  constructor(name: string, announce: Announce) {
    this.#name = displayText(name);
    this.#announce = announce;
  }

  /** Starts a phase, such as `unpacking`. Returns the function that counts its chunks. */
  start(verb: string, totalBytes: number): (chunk: Buffer) => void {
    const phase = `${verb} the image ${this.#name}`;
    if (this.#isDue()) this.#report(`${phase} (${megabytes(totalBytes)} MB)`);
    let bytes = 0;
    return ({ length }) => {
      bytes += length;
      if (this.#isDue()) this.#report(`${phase}: ${megabytes(bytes)} of ${megabytes(Math.max(bytes, totalBytes))} MB`);
    };
  }

  #isDue(): boolean {
    return performance.now() - this.#announcedAtMs >= intervalMs;
  }

  #report(line: string): void {
    this.#announcedAtMs = performance.now();
    this.#announce(`${line}\n`);
  }
}
