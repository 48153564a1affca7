/**
 * File damage, shared by all runtimes with real files. The fault's seed selects one of the node's files and the bits to
 * flip. Trailing zeros do not count as data, because many systems preallocate their files, and a file that contains
 * only zeros is never selected.
 */
import type { DamagedFile, FileDamage, FileDamageDone } from '../../harness/spec/fault.ts';
import { randomStream } from '../../harness/support/random.ts';

/** Larger files are never damaged, because a file is read into memory in full. */
export const fileBytesMax = 256 << 20;

/** Bounds the work on a large file, which this many flips damage thoroughly enough. */
const flippedBitsMax = 100_000;

export interface StoredFile {
  /** The path as the node sees it. */
  readonly path: string;
  readonly sizeBytes: number;
  /** The length without trailing zeros. */
  readonly dataBytes: number;
}

/** Returns the length of `content` without its trailing zeros. */
export function dataEnd(content: Uint8Array): number {
  let end = content.length;
  while (end > 0 && content[end - 1] === 0) end--;
  return end;
}

/** Selects the file to damage. Returns undefined if no file is eligible. */
export function fileToDamage<File extends StoredFile>(
  { seed }: FileDamage,
  node: string,
  files: readonly File[],
): File | undefined {
  const candidates = files
    .filter(({ sizeBytes, dataBytes }) => dataBytes > 0 && sizeBytes <= fileBytesMax)
    .sort((a, b) => (a.path < b.path ? -1 : 1));
  return candidates.length === 0 ? undefined : randomStream(seed, `file of ${node}`).pick(candidates);
}

/** Returns the damaged content and a record of the damage. A bitflip modifies `content` in place. */
export function applyDamage(
  fault: FileDamage,
  node: string,
  path: string,
  content: Buffer,
): { readonly content: Buffer; readonly done: DamagedFile } {
  const dataBytes = dataEnd(content);
  const sizeBytes = content.length;
  const baseRecord = { node, path, sizeBytes, droppedBytes: 0, flippedBits: 0 };
  if (fault.f === 'truncate') {
    const kept = content.subarray(0, Math.max(0, dataBytes - fault.dropBytes));
    return { content: kept, done: { ...baseRecord, droppedBytes: sizeBytes - kept.length } };
  }
  const flippedBits = flipBits(fault, node, content.subarray(0, dataBytes));
  return { content, done: { ...baseRecord, flippedBits } };
}

/** Flips distinct bits, chosen uniformly at random, and returns their number. */
function flipBits({ probability, seed }: Extract<FileDamage, { f: 'bitflip' }>, node: string, data: Buffer): number {
  const random = randomStream(seed, `bits of ${node}`);
  const bits = data.length * 8;
  const count = Math.min(bits, flippedBitsMax, Math.max(1, Math.round(bits * probability)));
  const flipped = new Set<number>();
  while (flipped.size < count) flipped.add(random.below(bits));
  for (const bit of flipped) data[bit >>> 3] = (data[bit >>> 3] as number) ^ (1 << (bit & 7));
  return count;
}

/** Builds the history's record of a fault that damaged `files`. */
export const damageRecord = (fault: FileDamage, files: readonly DamagedFile[]): FileDamageDone => ({
  ...fault,
  nodes: files.map(({ node }) => node),
  damaged: files,
});
