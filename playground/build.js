/** Bundles the playground: the simulator, the built-in targets, and the UI. */
import { resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { embeddedFiles, licenceComment } from '../dev/packaging/licences.js';

const here = fileURLToPath(new URL('.', import.meta.url));

/** @returns {Promise<{ script: string, style: string, embedded: string[] }>} */
export async function bundlePlayground() {
  const { outputFiles, metafile } = await build({
    absWorkingDir: here,
    entryPoints: ['main.ts', 'style.css'],
    bundle: true,
    minify: true,
    format: 'iife',
    target: ['chrome111', 'firefox113', 'safari16.4'],
    charset: 'ascii',
    legalComments: 'none',
    // Never called in the browser.
    external: ['node:crypto'],
    // Only error messages use it, to recognize ftest's own files in a stack.
    define: { 'import.meta.url': '"file:///"' },
    alias: { 'node:timers/promises': './of-node/timers-promises.ts' },
    outdir: 'out',
    metafile: true,
    write: false,
  });
  const text = (ending) => outputFiles.find(({ path }) => path.endsWith(ending)).text;
  const embedded = embeddedFiles(metafile).map((file) => resolve(here, file).replaceAll(sep, '/'));
  return { script: text('main.js') + licenceComment(here, embedded), style: text('style.css'), embedded };
}
