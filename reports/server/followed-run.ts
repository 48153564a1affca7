/** Tracks the progress of a run in another process by tailing its history file. */
import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { type ProgressSnapshot, ProgressTracker } from '../terminal/progress.ts';

const chunkBytes = 1024 * 1024;

/** Each snapshot reads only what was appended since the previous one. */
export class FollowedRun {
  readonly #path: string;
  readonly #tracker: ProgressTracker;
  #offset = 0;
  #partialLine: Buffer = Buffer.alloc(0);
  #lastSnapshot: Promise<unknown> = Promise.resolve();

  /** @param folder The run's folder. */
  constructor(folder: string, spec: TestSpec) {
    this.#path = join(folder, 'history.jsonl');
    this.#tracker = new ProgressTracker(spec);
  }

  /** Returns the current progress. Concurrent calls are serialized. */
  snapshot(): Promise<ProgressSnapshot> {
    const next = this.#lastSnapshot.then(() => this.#advance());
    this.#lastSnapshot = next.catch(() => {});
    return next;
  }

  async #advance(): Promise<ProgressSnapshot> {
    const file = await open(this.#path).catch(() => undefined);
    try {
      if (file !== undefined) await this.#readNewLines(file);
    } finally {
      await file?.close();
    }
    return this.#tracker.snapshot();
  }

  async #readNewLines(file: FileHandle): Promise<void> {
    const chunk = Buffer.alloc(chunkBytes);
    for (;;) {
      const { bytesRead } = await file.read(chunk, 0, chunkBytes, this.#offset);
      if (bytesRead === 0) return;
      this.#offset += bytesRead;
      const bytes = Buffer.concat([this.#partialLine, chunk.subarray(0, bytesRead)]);
      const end = bytes.lastIndexOf(0x0a) + 1;
      this.#partialLine = bytes.subarray(end);
      // A malformed line carries no progress information.
      for (const line of bytes.toString('utf8', 0, end).split('\n'))
        orUndefined(() => this.#tracker.onOp(JSON.parse(line)), 'any');
    }
  }
}
