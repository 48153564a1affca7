/** Looks at the folders of unpacked images, from which volumes get their first contents. */

import { getOrInsert } from '../../../../checkers/group-by.ts';
import type { ImageFolder, Ownership } from '../../../../harness/systems/container-settings.ts';
import { readdirSync, readFileSync, statSync } from '../checkpoint/taped-files.ts';
import { lstatOf, resolveBelow } from '../files/resolve-path.ts';

export interface FoundFolder {
  readonly realPath: string;
  readonly ownersFile: string;
  readonly ownership: Ownership;
  readonly isEmpty: boolean;
}

/** See `ownersFile` in UnpackedImage. */
const record = { bytes: 24, user: 8, group: 12, mode: 16 };

const knownFolders = new Map<string, readonly FoundFolder[]>();

function ownershipOf(realPath: string, ownersFile: string): Ownership {
  const { ino, mode } = statSync(realPath, { bigint: true });
  const table = readFileSync(ownersFile);
  for (let at = 0; at < table.length; at += record.bytes) {
    if (table.readBigUInt64LE(at) !== ino) continue;
    const field = (name: keyof typeof record): number => table.readUInt32LE(at + record[name]);
    return { user: field('user'), group: field('group'), mode: field('mode') };
  }
  return { user: 0, group: 0, mode: Number(mode) & 0o7777 };
}

function inspect({ image: { root, ownersFile }, path }: ImageFolder): readonly FoundFolder[] {
  const realPath = root + resolveBelow(root, path);
  if (!lstatOf(realPath)?.isDirectory()) return [];
  const isEmpty = readdirSync(realPath).length === 0;
  return [{ realPath, ownersFile, ownership: ownershipOf(realPath, ownersFile), isEmpty }];
}

/** Returns the first folder that has files, or else the last that exists. Docker copies each to a volume while that is empty. */
export function chooseOrigin(origins: readonly ImageFolder[]): FoundFolder | undefined {
  const found = origins.flatMap((each) =>
    getOrInsert(knownFolders, `${each.image.root} ${each.path}`, () => inspect(each)),
  );
  return found.find(({ isEmpty }) => !isEmpty) ?? found.at(-1);
}
