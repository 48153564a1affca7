/** A node's only storage: an append-only file with one JSON record on each line. */

import { closeSync, existsSync, fsyncSync, ftruncateSync, openSync, readFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import type { Design } from '../design.ts';

export class LogFile {
  /** The records of earlier incarnations. */
  readonly recovered: unknown[] = [];
  readonly isRestart: boolean = false;
  readonly #design: Design;
  /** Undefined if the design keeps its data only in memory. */
  readonly #descriptor: number | undefined;
  #buffered = '';

  constructor(design: Design, folder: string) {
    this.#design = design;
    if (design.survives === 'partitions') return;
    const path = join(folder, 'log');
    this.isRestart = existsSync(path);
    this.#descriptor = openSync(path, 'a');
    ftruncateSync(this.#descriptor, this.#recover(readFileSync(path, 'latin1')));
    // The last incarnation may have been killed before it synced records that this one will now serve.
    this.#sync();
    const directory = openSync(folder, 'r');
    fsyncSync(directory);
    closeSync(directory);
  }

  /** Returns when the records survive the faults that the design tolerates. */
  append(records: readonly unknown[]): void {
    if (this.#descriptor === undefined || records.length === 0) return;
    const wasEmpty = this.#buffered === '';
    this.#buffered += records.map((record) => `${JSON.stringify(record)}\n`).join('');
    if (this.#design.bug !== 'buffered-log') this.#flush();
    else if (wasEmpty) setTimeout(() => this.#flush(), 1000);
  }

  /** Returns the length of the intact records. A crash can leave the rest incomplete. */
  #recover(text: string): number {
    let length = 0;
    for (const line of text.split('\n').slice(0, -1)) {
      try {
        this.recovered.push(JSON.parse(line));
      } catch {
        break;
      }
      length += line.length + 1;
    }
    return length;
  }

  #flush(): void {
    while (this.#buffered !== '')
      this.#buffered = this.#buffered.slice(writeSync(this.#descriptor!, this.#buffered, null, 'latin1'));
    this.#sync();
  }

  #sync(): void {
    if (this.#design.survives === 'power-failures' && this.#design.bug !== 'no-fsync') fsyncSync(this.#descriptor!);
  }
}
