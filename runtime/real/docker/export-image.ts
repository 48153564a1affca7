/** Unpacks an image of the Docker daemon for the simulator. */
import type { Readable } from 'node:stream';
import type Docker from 'dockerode';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import type { Announce } from '../../../harness/run/interfaces.ts';
import type { UnpackedImage } from '../../../harness/systems/unpacked-image.ts';
import { type CachedImage, findCachedImage } from '../../images/image-cache.ts';
import { quoted, withImageName } from '../../images/image-errors.ts';
import { inTurn } from '../../images/in-turn.ts';
import { loadFromFiles } from '../../images/load-image.ts';
import { readMemo, writeMemo } from '../../images/memos.ts';
import { foreignPlatformError, isNative, platformOf } from '../../images/platform.ts';
import { Progress } from '../../images/progress.ts';
import { withTemporaryArchive } from '../../images/temporary-archive.ts';
import { dockerRequest } from './engine.ts';

/** Docker may copy the whole image before it sends the first byte. */
const silenceTimeoutMs = 600_000;

/** Exports an image unless it is cached. It never pulls, and throws a SpecError if the daemon lacks the image. */
export function exportImage(docker: Docker, name: string, announce: Announce): Promise<UnpackedImage> {
  return withImageName(name, async () => {
    const info = await inspect(docker, name);
    const platform = platformOf({ os: info.Os, architecture: info.Architecture });
    if (!isNative(platform)) throw foreignPlatformError([platform]);
    return { name, ...(await inTurn(info.Id, () => loadById(docker, info, new Progress(name, announce)))) };
  });
}

async function inspect(docker: Docker, name: string): Promise<Docker.ImageInspectInfo> {
  // dockerode puts the name into a URL without escaping it.
  if (!/^\w[\w.:/@-]*$/.test(name) || name.includes('..')) throw new SpecError('that is not a valid name of an image');
  const unlessMissing = (error: { readonly statusCode?: number }): undefined => {
    if (error.statusCode !== 404) throw error;
  };
  const info = await dockerRequest(
    `inspect the image ${quoted(name)}`,
    docker.getImage(name).inspect().catch(unlessMissing),
  );
  if (info === undefined) throw new SpecError('Docker does not have it: build or pull it first');
  return info;
}

async function loadById(
  docker: Docker,
  { Id: id, Size: sizeBytes }: Docker.ImageInspectInfo,
  progress: Progress,
): Promise<CachedImage> {
  // With the containerd store, the id is the digest of an index or a manifest instead of the configuration.
  const aliasKey = `docker ${id}`;
  const cached = findCachedImage(readMemo<string>(aliasKey) ?? id);
  if (cached !== undefined) return cached;
  const chunks = download(docker, id, progress.start('exporting', sizeBytes));
  const image = await withTemporaryArchive(chunks, (files) => loadFromFiles(files, undefined, progress));
  if (image.digest !== id) writeMemo(aliasKey, image.digest);
  return image;
}

async function* download(docker: Docker, id: string, advance: (chunk: Buffer) => void): AsyncGenerator<Buffer> {
  const action = `export the image ${id}`;
  const stream = (await dockerRequest(action, docker.getImage(id).get(), silenceTimeoutMs)) as Readable;
  const chunks: AsyncIterator<Buffer> = stream[Symbol.asyncIterator]();
  try {
    for (;;) {
      const next = await dockerRequest(action, chunks.next(), silenceTimeoutMs);
      if (next.done) return;
      advance(next.value);
      yield next.value;
    }
  } finally {
    stream.destroy();
  }
}
