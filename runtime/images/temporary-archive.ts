import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { trimCache } from './image-cache.ts';
import { checkLimit } from './image-errors.ts';
import { archiveFiles, type ImageFiles } from './image-files.ts';
import { createLeasedFolder, discard } from './leased-folders.ts';
import { limits } from './limits.ts';
import { writePrivateFile } from './private-files.ts';

/** Stores a streamed archive while `use` runs. It cannot be unpacked in one pass, because its manifest may come last. */
export async function withTemporaryArchive<Result>(
  chunks: AsyncIterable<Buffer>,
  use: (files: ImageFiles) => Result | Promise<Result>,
): Promise<Result> {
  await trimCache();
  const folder = createLeasedFolder('archive');
  try {
    const path = join(folder, 'image.tar');
    writePrivateFile(path, '');
    let bytes = 0;
    for await (const chunk of chunks) {
      bytes += chunk.length;
      checkLimit(bytes, limits.bytes, 'bytes');
      appendFileSync(path, chunk);
    }
    return await use(archiveFiles(path));
  } finally {
    await discard(folder);
  }
}
