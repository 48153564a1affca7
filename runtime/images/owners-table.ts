import { lstatSync } from 'node:fs';
import { type Attributes, type FileTree, pathOf, realMode } from './file-tree.ts';

const recordBytes = 24;

/** Returns the content of `UnpackedImage.ownersFile`. */
export function ownersTable(tree: FileTree): Buffer {
  const records: (Attributes & { readonly ino: bigint })[] = [];
  tree.forEach((inode, parent, name) => {
    const { uid, gid, mode } = inode.attributes;
    if (uid === 0 && gid === 0 && mode === realMode(inode)) return;
    records.push({ ino: lstatSync(pathOf(parent, name), { bigint: true }).ino, uid, gid, mode });
  });
  records.sort((a, b) => (a.ino < b.ino ? -1 : 1));
  const table = Buffer.alloc(records.length * recordBytes);
  for (const [index, { ino, uid, gid, mode }] of records.entries()) {
    const at = index * recordBytes;
    table.writeBigUInt64LE(ino, at);
    table.writeUInt32LE(uid, at + 8);
    table.writeUInt32LE(gid, at + 12);
    table.writeUInt32LE(mode, at + 16);
  }
  return table;
}
