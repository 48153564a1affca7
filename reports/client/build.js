/**
 * Bundles the HTML report's script and style. `node reports/client/build.js [folder]` writes client.js and client.css.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { embeddedFiles, licenceComment } from '../../dev/packaging/licences.js';

const here = fileURLToPath(new URL('.', import.meta.url));

/** @returns {Promise<{ script: string, style: string, embedded: string[] }>} The assets of a report, and their inputs. */
export async function bundleClient() {
  const { outputFiles, metafile } = await build({
    absWorkingDir: here,
    entryPoints: ['main.ts', 'report.css'],
    bundle: true,
    minify: true,
    format: 'iife',
    target: ['chrome111', 'firefox113', 'safari16.4'],
    charset: 'ascii',
    legalComments: 'none',
    outdir: 'out',
    metafile: true,
    write: false,
  });
  const text = (ending) => outputFiles.find(({ path }) => path.endsWith(ending)).text;
  const embedded = embeddedFiles(metafile).map((file) => resolve(here, file).replaceAll(sep, '/'));
  return { script: text('main.js') + licenceComment(here, embedded), style: text('report.css'), embedded };
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const folder = process.argv[2] ?? fileURLToPath(new URL('../../dist/reports/', import.meta.url));
  const { script, style } = await bundleClient();
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'client.js'), script);
  writeFileSync(join(folder, 'client.css'), style);
}
