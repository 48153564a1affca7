/** Packs the running ftest for a development container, which cannot get it from the npm registry. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import manifest from '../../../package.json' with { type: 'json' };

/** The name of the tarball, which is next to the Dockerfile. */
export const tarballName = 'ftest.tgz';

/** The build puts this module one level deeper, into `dist/`. */
const packageFolder = fileURLToPath(new URL('../../..', import.meta.url)).replace(/[\\/]dist[\\/]$/, '');

/** `npm pack` is of no use here, because it runs the script `prepare`, which an installed package lacks. */
export async function packFtest(): Promise<Buffer> {
  const { tarOf } = await import('../../../runtime/real/docker/tar.ts');
  const files = ['package.json', 'LICENSE', 'dist', 'docs'].flatMap(filesAt).map((path) => ({
    path: `package/${path}`,
    content: readFileSync(join(packageFolder, path)),
    executable: (statSync(join(packageFolder, path)).mode & 0o100) !== 0,
  }));
  return gzipSync(await tarOf(files), { level: 1 });
}

function filesAt(path: string): readonly string[] {
  const stats = statSync(join(packageFolder, path), { throwIfNoEntry: false });
  if (stats === undefined || manifest.files.includes(`!${path}`)) return [];
  if (!stats.isDirectory()) return [path];
  return readdirSync(join(packageFolder, path)).flatMap((name) => filesAt(posix.join(path, name)));
}
