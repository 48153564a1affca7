/**
 * Chooses the dirty pages of a file that the kernel had already written when the power failed. Without a sync, Linux
 * writes pages at any time, and neither it nor the device preserves their order.
 *
 * - A page that overwrites an allocated one needs no metadata, so any subset of those may survive.
 * - A page in a hole, past the end, or past a truncation survives only if the journal was committed too.
 * - ext4 (`data=ordered`) and XFS write appended data before the size that covers it, so a prefix of it survives. POSIX
 *   does not promise that, so the file may have grown and have zeros in place of any appended page.
 *
 * A page survives whole and in its latest version, and a file never shows another file's data.
 *
 * Sources: ext4(5), fsync(2), and Pillai et al., "All File Systems Are Not Created Equal" (ALICE, OSDI 2014), section 2.
 */
import type { Random } from '../../harness/support/random.ts';
import { type FileContent, pageBytes } from './file-content.ts';

export interface WriteBack {
  readonly random: Random;
  /** Whether changes to metadata reached the disk. */
  readonly isCommitted: boolean;
  readonly ordersAppends: boolean;
  /** Whether each file loses at least one of its dirty pages. */
  readonly alwaysLoses: boolean;
}

/** Persists a random subset of the dirty pages, and returns it. */
export function writeBack(content: FileContent, rules: WriteBack): readonly number[] {
  const { random, isCommitted, ordersAppends, alwaysLoses } = rules;
  if (isCommitted) content.persistResizes();
  const { dirtyPages, sizeOnDisk: oldSize } = content;
  if (dirtyPages.length === 0) return [];
  const size = isCommitted && content.size > oldSize ? randomSize(random, oldSize, content.size) : oldSize;
  const lostPage = alwaysLoses ? random.pick(dirtyPages) : undefined;
  // Some bugs need nearly all pages to survive, and others nearly none.
  const percent = random.pick([10, 50, 90]);
  const written = dirtyPages.filter((page) => {
    if (page === lostPage || page * pageBytes >= size) return false;
    const isAppended = size > oldSize && (page + 1) * pageBytes > oldSize;
    if (isAppended && ordersAppends) return true;
    return (isCommitted || content.isOverwritten(page)) && random.chance(percent, 100);
  });
  content.persistPages(written, size);
  return written;
}

/** Returns one of the two sizes, or a page boundary between them. */
function randomSize(random: Random, oldSize: number, newSize: number): number {
  const boundary = pageBytes * random.between(Math.floor(oldSize / pageBytes), Math.ceil(newSize / pageBytes));
  return random.pick([oldSize, Math.max(oldSize, Math.min(boundary, newSize)), newSize]);
}
