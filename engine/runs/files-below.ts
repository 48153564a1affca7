import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** Returns a file itself, or the matching files below a folder, sorted by name. Skips the folders of runs. */
export function filesBelow(path: string, name: RegExp): readonly string[] {
  if (!statSync(path).isDirectory()) return [path];
  if (existsSync(join(path, 'test.json'))) return [];
  const entries = readdirSync(path, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1));
  return entries.flatMap((entry) => {
    const inside = join(path, entry.name);
    if (entry.isDirectory()) return filesBelow(inside, name);
    return entry.isFile() && name.test(entry.name) ? [inside] : [];
  });
}
