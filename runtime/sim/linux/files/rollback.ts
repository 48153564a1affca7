/** Undoes the directory changes that a power failure has lost. Entries that the model lacks are durable, and stay. */

import { File, Folder, type Node } from '../../../disk/disk.ts';
import { chmodSync, linkSync, lutimesSync, mkdirSync, symlinkSync, writeFileSync } from '../checkpoint/taped-files.ts';
import { patchFile, removeEntry, withAccess } from './file-access.ts';

export class Rollback {
  /** A place of each node that exists under a durable name. */
  readonly #places = new Map<Node, string>();
  readonly #created = new Map<Node, string>();

  /** Returns the place of each node that had to be created or linked again, and so may have another inode number. */
  restoreNames(root: Folder, rootPlace: string): ReadonlyMap<Node, string> {
    this.#removeLostNames(root, rootPlace);
    for (const [node, place] of [...this.#places]) if (node instanceof Folder) this.#addDurableNames(node, place);
    return this.#created;
  }

  #removeLostNames(folder: Folder, place: string): void {
    this.#places.set(folder, place);
    for (const [name, { node }] of folder.entries) {
      if (folder.onDisk.get(name) !== node) removeEntry(place, name);
      else if (node instanceof Folder) this.#removeLostNames(node, `${place}/${name}`);
      else this.#places.set(node, `${place}/${name}`);
    }
  }

  #addDurableNames(folder: Folder, place: string): void {
    for (const [name, node] of folder.onDisk) {
      if (folder.entries.get(name)?.node === node) continue;
      // A socket or a named pipe, which the model does not follow, may have taken the name.
      removeEntry(place, name);
      withAccess(place, () => this.#create(node, `${place}/${name}`));
    }
  }

  /** A socket or a named pipe is not created again. */
  #create(node: Node, place: string): void {
    const existing = this.#places.get(node);
    if (existing !== undefined) {
      // Without a journal, a folder that was moved may be in two places, but it can have only one parent.
      if (node instanceof Folder) return;
      linkSync(existing, place);
      this.#created.set(node, place);
      return;
    }
    if (node instanceof Folder) mkdirSync(place);
    else if (node instanceof File) createFile(node, place);
    else if (node.target !== '') symlinkSync(node.target, place);
    else return;
    this.#places.set(node, place);
    if (node instanceof Folder) for (const [name, child] of node.onDisk) this.#create(child, `${place}/${name}`);
    if (node instanceof Folder || node instanceof File) chmodSync(place, node.attributes.mode);
    // The supervisor uses the kernel's times for a file of the project that no program has inspected.
    lutimesSync(place, node.attributes.readMs / 1000, node.attributes.changedMs / 1000);
    this.#created.set(node, place);
  }
}

function createFile(file: File, place: string): void {
  const content = file.content.surviving();
  writeFileSync(place, '', { flag: 'wx' });
  patchFile(place, content, content.writtenPages);
}
