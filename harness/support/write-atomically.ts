import { orUndefined } from './or-undefined.ts';

/**
 * Writes under a temporary name and then renames, so that readers never see partial contents. After a failure, it removes the
 * partial file and throws the error. It syncs nothing.
 *
 * @param content The file's content, or a function that creates a file, a link, or a folder at the given path.
 * @param partial The temporary path. The default is safe for concurrent writers, but it takes a number from a simulated node's
 *   seeded generator if it is called inside that node.
 */
export function writeAtomically(
  path: string,
  content: string | Uint8Array | ((partial: string) => void),
  partial = `${path}.${crypto.randomUUID()}`,
): void {
  // Every command loads this module, and an import would evaluate all lazy exports of node:fs.
  const { renameSync, rmSync, writeFileSync } = process.getBuiltinModule('node:fs');
  try {
    if (typeof content === 'function') content(partial);
    else writeFileSync(partial, content);
    renameSync(partial, path);
  } catch (error) {
    orUndefined(() => rmSync(partial, { recursive: true, force: true }));
    throw error;
  }
}
