/** Journals that do not write to disk. */

import type { Op } from '../../history/op.ts';
import type { Journal } from './interfaces.ts';

/** A journal that discards everything. */
export const unrecorded: Journal = { record() {}, log() {}, flush() {} };

/** Like `unrecorded`, but its dummy digest also saves hashing a run that is never stored. */
export const undigested = { ...unrecorded, digest: () => ({ lines: 0, sha256: '' }) } satisfies Journal;

/** A journal that buffers ops and logs, so that they can be copied to another journal later. */
export class MemoryJournal implements Journal {
  readonly #ops: Op[] = [];
  readonly #logs: (readonly [node: string, time: number, text: string])[] = [];

  record(op: Op): void {
    this.#ops.push(op);
  }

  log(node: string, time: number, text: string): void {
    this.#logs.push([node, time, text]);
  }

  flush(): void {}

  copyTo(journal: Journal): void {
    for (const op of this.#ops) journal.record(op);
    for (const [node, time, text] of this.#logs) journal.log(node, time, text);
  }
}
