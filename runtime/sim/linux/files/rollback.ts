/** Undoes the directory changes that a power failure has lost. Entries that the model lacks are durable, and stay. */

import { File, Folder, type Node } from '../../../disk/disk.ts';
import {
  chmodSync,
  linkSync,
  lutimesSync,
  mkdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from '../checkpoint/taped-files.ts';
import { patchFile, withAccess } from './file-access.ts';

export class Rollback {
  /** A place of each node that exists under a durable name. */
  readonly #places = new Map<Node, string>();
  readonly #changedFolders = new Set<Folder>();

  restoreNames(root: Folder, rootPlace: string): void {
    this.#removeLostNames(root, rootPlace);
    for (const [node, place] of [...this.#places]) if (node instanceof Folder) this.#addDurableNames(node, place);
    for (const folder of this.#changedFolders) restoreTimes(folder, this.#places.get(folder) as string);
  }

  #removeLostNames(folder: Folder, place: string): void {
    this.#places.set(folder, place);
    for (const [name, { node }] of folder.entries) {
      if (folder.onDisk.get(name) !== node) this.#remove(folder, place, name);
      else if (node instanceof Folder) this.#removeLostNames(node, `${place}/${name}`);
      else this.#places.set(node, `${place}/${name}`);
    }
  }

  #addDurableNames(folder: Folder, place: string): void {
    for (const [name, node] of folder.onDisk) {
      if (folder.entries.get(name)?.node === node) continue;
      // A socket or a named pipe, which the model does not follow, may have taken the name.
      this.#remove(folder, place, name);
      withAccess(place, () => this.#create(node, `${place}/${name}`));
    }
  }

  #remove(folder: Folder, place: string, name: string): void {
    this.#changedFolders.add(folder);
    withAccess(place, () => rmSync(`${place}/${name}`, { recursive: true, force: true }));
  }

  /** A socket or a named pipe is not created again. */
  #create(node: Node, place: string): void {
    const existing = this.#places.get(node);
    if (existing !== undefined) {
      // Without a journal, a folder that was moved may be in two places, but it can have only one parent.
      if (!(node instanceof Folder)) linkSync(existing, place);
      return;
    }
    if (node instanceof Folder) mkdirSync(place);
    else if (node instanceof File) createFile(node, place);
    else if (node.target !== '') symlinkSync(node.target, place);
    else return;
    this.#places.set(node, place);
    if (node instanceof Folder) for (const [name, child] of node.onDisk) this.#create(child, `${place}/${name}`);
    if (node instanceof Folder || node instanceof File) chmodSync(place, node.attributes.mode);
    restoreTimes(node, place);
  }
}

function createFile(file: File, place: string): void {
  const content = file.content.surviving();
  writeFileSync(place, '', { flag: 'wx' });
  patchFile(place, content, content.writtenPages);
}

function restoreTimes({ attributes }: Node, place: string): void {
  lutimesSync(place, attributes.readMs / 1000, attributes.changedMs / 1000);
}
