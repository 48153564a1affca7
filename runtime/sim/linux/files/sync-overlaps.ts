/**
 * Notices the files that a program writes while it syncs them, as a group commit does. Only their syncs may take effect at
 * the start. For any other file, that would only protect the data from a power failure during the sync.
 */
export class SyncOverlaps {
  /** The end of each file's latest sync, by inode number. */
  readonly #syncEndsNs = new Map<number, number>();
  readonly #overlapped = new Set<number>();

  syncing(inode: number, untilNs: number): void {
    this.#syncEndsNs.set(inode, Math.max(untilNs, this.#syncEndsNs.get(inode) ?? 0));
  }

  written(inode: number, nowNs: number): void {
    if (nowNs < (this.#syncEndsNs.get(inode) ?? 0)) this.#overlapped.add(inode);
  }

  /** Inode 0 stands for a sync without a descriptor, such as that of a mapping, whose writes cannot be seen. */
  mayOverlap(inode: number): boolean {
    return inode === 0 || this.#overlapped.has(inode);
  }
}
