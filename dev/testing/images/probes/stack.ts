/** Prepares the stack of probes, and parses their output. */
import { chmod, copyFile, mkdir, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';

/** The services that print answers. Each listens on port 8000 when it is done. */
export const probeServices: readonly string[] = ['glibc', 'musl', 'static', 'named-user', 'restricted'];

const boundFiles = ['read-only/file', 'read-only.txt', 'writable/file', 'writable.txt'];

/**
 * Writes the stack into an empty folder, and returns the path of its Compose file. Everyone may write to the mounted
 * files, so that no answer depends on the user who created them.
 */
export async function copyProbeStack(folder: string): Promise<string> {
  const binds = probeServices.flatMap((service) => boundFiles.map((name) => join(service, name)));
  for (const name of ['token', 'settings', ...binds]) {
    const path = join(folder, 'mounts', name);
    await mkdir(dirname(path), { recursive: true });
    await chmod(dirname(path), 0o777);
    await writeFile(path, `content of ${basename(name)}\n`);
    await chmod(path, 0o666);
  }
  const file = join(folder, 'compose.yml');
  await copyFile(new URL('compose.yml', import.meta.url), file);
  return file;
}

/** Returns the answers in one service's log by `TOPIC.NAME`. Lines may have a prefix, such as a time. */
export const answersIn = (log: string): Record<string, string> =>
  Object.fromEntries([...log.matchAll(/\bprobe ([\w-]+\.[\w-]+): ?(.*)/g)].map(([, name, answer]) => [name, answer]));
