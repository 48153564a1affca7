/** Checks that the patches in testdata/patches/ match the sources, without building or exploring them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { targets } from '../../targets/reference/index.ts';
import { root } from './measured.ts';
import { applyPatch, readPatches } from './patches.ts';

const patches = readPatches();

/** Returns the file and the original lines of each hunk. */
function hunksOf(patch: string): readonly { readonly file: string; readonly lines: string }[] {
  const [, ...parts] = patch.split(/^--- a\//m);
  return parts.flatMap((part) => {
    const [head = '', ...hunks] = part.split(/^@@.*\n/m);
    const file = head.slice(0, head.indexOf('\n'));
    return hunks.map((hunk) => ({ file, lines: hunk.replace(/^\+.*\n/gm, '').replace(/^[ -]/gm, '') }));
  });
}

describe.each([...patches.values()])('$name', (patch) => {
  test('applies to the current sources (if not, recreate the patch)', () => {
    expect(() => applyPatch(patch, root, '--check')).not.toThrow();
  });

  // If a hunk matches in several places, git picks the nearest, which could plant a different bug.
  test('matches in only one place', () => {
    const hunks = hunksOf(readFileSync(patch.path, 'utf8'));
    expect(hunks).not.toEqual([]);
    for (const { file, lines } of hunks) {
      const places = readFileSync(join(root, file), 'utf8').split(`\n${lines}`).length - 1;
      expect(places, `${file}:\n${lines}`).toBe(1);
    }
  });

  test('names an existing target and differs from its named bugs', () => {
    expect([...targets.keys()]).toContain(patch.target);
    expect(targets.get(patch.target)?.bugs.map(({ name }) => name)).not.toContain(patch.name);
  });
});
