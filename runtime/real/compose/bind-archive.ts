/** Packs the bind mounts that a run copies into a volume. */
import { type Pack, pack } from 'tar-stream';
import { entriesBelow } from '../../compose/bind-mounts.ts';
import { addToArchive, archivedMode } from '../docker/tar.ts';

/** Streams a tar archive in which root i is named `i`. Owners and modes are kept. Sockets and pipes are skipped. */
export function archiveOfRoots(roots: readonly string[]): NodeJS.ReadableStream {
  const archive = pack();
  fill(archive, roots).catch((error) => archive.destroy(error));
  return archive;
}

async function fill(archive: Pack, roots: readonly string[]): Promise<void> {
  for (const [index, root] of roots.entries()) {
    for (const { path, name, stats } of entriesBelow(root, String(index))) {
      await addToArchive(archive, path, stats, {
        name,
        mode: archivedMode(stats.mode, 0o777),
        uid: stats.uid,
        gid: stats.gid,
      });
    }
  }
  archive.finalize();
}
