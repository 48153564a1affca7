/** One checkpoint in the folder of images, which the threads of a command share. The first that needs it makes it. */

import { randomUUID } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  statfsSync,
  symlinkSync,
  utimesSync,
} from 'node:fs';
import { totalmem } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { deserialize, serialize } from 'node:v8';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { writeAtomically } from '../../../../harness/support/write-atomically.ts';
import { statOf } from '../../../disk/file-tree.ts';
import type { Recording } from './tape.ts';

/** Before a checkpoint is made, the least recently used ones are removed until the rest is within these limits. */
const keptMax = { count: 8, bytes: 2 * 2 ** 30 };

const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Infinity);

/** Returns the limits for a search that returns to many points of one boot. */
export const chainLimitsOf = (bytesMax: number): typeof keptMax => ({
  count: 200,
  bytes: Math.min(bytesMax, memoryBytes / 4),
});

const pollMs = 25;

/** The tape of each machine by its id, or the reason why it has no image. */
export type Contents = ReadonlyMap<string, Recording | string>;

export class Checkpoint {
  readonly folder: string;
  readonly #name: string;
  readonly #limits: typeof keptMax;
  #isMaker = false;

  constructor(folder: string, name: string, limits = keptMax) {
    this.#limits = limits;
    this.folder = folder;
    this.#name = name;
  }

  /** Returns the contents, after waiting for a thread that is making them. Returns undefined if this one must make them. */
  async open(): Promise<Contents | undefined> {
    for (;;) {
      const contents = this.read();
      if (contents !== undefined || this.#claim()) return contents;
      await sleep(pollMs);
    }
  }

  /** Returns undefined unless the checkpoint is complete. */
  read(): Contents | undefined {
    const index = this.touch() ? orUndefined(() => readFileSync(this.#pathOf('index'))) : undefined;
    return index && deserialize(index);
  }

  /** Marks the checkpoint as recently used, and returns whether it is complete. */
  touch(): boolean {
    const isComplete = existsSync(this.#pathOf('index'));
    if (isComplete) orUndefined(() => utimesSync(this.#pathOf('index'), new Date(), new Date()));
    return isComplete;
  }

  /** Returns the path of a machine's image, relative to the folder. */
  imageOf(machine: string): string {
    return `${this.#name}/${encodeURIComponent(machine)}.image`;
  }

  publish(contents: Contents): void {
    writeAtomically(this.#pathOf('index'), serialize(contents), this.#pathOf('partial'));
    this.#isMaker = false;
  }

  /** Lets another thread make the checkpoint if this one was to, but has not. */
  close(): void {
    if (this.#isMaker) this.remove();
  }

  /** A run that is using the checkpoint starts again. The new name hides a checkpoint that is only partly removed. */
  remove(): void {
    const doomed = `${this.folder}/removed-${randomUUID()}`;
    this.#isMaker = false;
    orUndefined(() => renameSync(`${this.folder}/${this.#name}`, doomed));
    rmSync(doomed, { recursive: true, force: true });
  }

  #pathOf(file: string): string {
    return `${this.folder}/${this.#name}/${file}`;
  }

  /** A claim is a link to the maker's thread. If that has been terminated, the claim with the next number is free. */
  #claim(): boolean {
    this.#createFolder();
    for (let number = 0; !existsSync(this.#pathOf(`maker-${number}`)) && !existsSync(this.#pathOf('index')); ) {
      try {
        symlinkSync(`/proc/${readlinkSync('/proc/thread-self')}`, this.#pathOf(`maker-${number}`));
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException;
        if (code === 'ENOENT') return false;
        if (code !== 'EEXIST') throw error;
        if (!existsSync(this.#pathOf(`maker-${number}`))) number++;
        continue;
      }
      this.#isMaker = true;
      this.#makeRoom();
      return true;
    }
    return false;
  }

  /** With `recursive`, Node would retry forever if the folder of images, which is below /proc, had gone. */
  #createFolder(): void {
    try {
      mkdirSync(`${this.folder}/${this.#name}`);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
  }

  #makeRoom(): void {
    const complete = readdirSync(this.folder)
      .map((name) => ({ name, usedMs: statOf(`${this.folder}/${name}/index`)?.mtimeMs ?? 0 }))
      .filter(({ usedMs }) => usedMs > 0)
      .sort((a, b) => a.usedMs - b.usedMs);
    // The new checkpoint may be made from the one that was used last.
    for (const [removedCount, { name }] of complete.slice(0, -1).entries()) {
      const { blocks, bfree, bsize } = statfsSync(this.folder);
      if (complete.length - removedCount < this.#limits.count && (blocks - bfree) * bsize <= this.#limits.bytes) return;
      new Checkpoint(this.folder, name).remove();
    }
  }
}
