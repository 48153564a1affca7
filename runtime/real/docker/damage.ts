/**
 * Damages a file on the volumes of a stopped container. Docker's archive API needs no helper program in the container
 * and preserves the file's owner and mode. The result is verified by reading it back.
 */
import { dirname, join } from 'node:path/posix';
import type Docker from 'dockerode';
import type { DamagedFile, FileDamage } from '../../../harness/spec/fault.ts';
import { applyDamage, fileToDamage, type StoredFile } from '../../disk/file-damage.ts';
import { DockerFailed, DockerTimeout, dockerRequest } from './engine.ts';
import { archiveOf, filesOfArchive, firstFileOf } from './tar.ts';

/** The timeout is long because listing the files streams the entire volumes through Docker. */
const archiveTimeoutMs = 5 * 60_000;

/**
 * @param folders The absolute mount points of the volumes.
 * @returns A record of the damage, or undefined if no file is eligible.
 * @throws DockerFailed if the file does not read back as it was written
 */
export async function damageFileOf(
  container: Docker.Container,
  folders: readonly string[],
  node: string,
  fault: FileDamage,
): Promise<DamagedFile | undefined> {
  const listed = await Promise.all(
    folders.map((folder) => archiveRequest(`list the files of ${node}`, filesIn(container, folder))),
  );
  const file = fileToDamage(fault, node, listed.flat());
  if (file === undefined) return undefined;
  const { path } = file;
  const { header, content } = await archiveRequest(`read ${path} on ${node}`, read(container, path));
  const result = applyDamage(fault, node, path, content);
  const archive = await archiveOf([{ header, content: result.content }]);
  await archiveRequest(`write ${path} on ${node}`, container.putArchive(archive, { path: dirname(path) }));
  const found = await archiveRequest(`read ${path} on ${node}`, read(container, path));
  if (found.content.equals(result.content)) return result.done;
  throw new DockerFailed(`could not damage ${path} on ${node}: the file did not read back as it was written`);
}

/** Like `dockerRequest`, but with a longer timeout and advice on what to do if it expires. */
async function archiveRequest<Answer>(action: string, request: Promise<Answer>): Promise<Answer> {
  try {
    return await dockerRequest(action, request, archiveTimeoutMs);
  } catch (error) {
    if (!(error instanceof DockerTimeout)) throw error;
    throw new DockerFailed(
      `${error.message}: store less data, for example with a shorter --time-limit, or omit truncate and bitflip`,
    );
  }
}

async function filesIn(container: Docker.Container, folder: string): Promise<readonly StoredFile[]> {
  const files = await filesOfArchive(await container.getArchive({ path: folder }));
  return files.map((file) => ({ ...file, path: join(dirname(folder), file.path) }));
}

const read = async (container: Docker.Container, path: string) => firstFileOf(await container.getArchive({ path }));
