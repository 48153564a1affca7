/** Bundles a script and its style for the browser. */
import { resolve, sep } from 'node:path';
import { build } from 'esbuild';
import { embeddedFiles, licenceComment } from './licences.js';

/**
 * Bundles `main.ts` and the style sheet in `folder`, with further options for esbuild.
 *
 * @returns {Promise<{ script: string, style: string, embedded: string[] }>} The assets, and their inputs.
 */
export async function bundleForBrowser(folder, styleSheet, options = {}) {
  const { outputFiles, metafile } = await build({
    absWorkingDir: folder,
    entryPoints: ['main.ts', styleSheet],
    bundle: true,
    minify: true,
    format: 'iife',
    target: ['chrome111', 'firefox113', 'safari16.4'],
    charset: 'ascii',
    legalComments: 'none',
    outdir: 'out',
    metafile: true,
    write: false,
    ...options,
  });
  const text = (ending) => outputFiles.find(({ path }) => path.endsWith(ending)).text;
  const embedded = embeddedFiles(metafile).map((file) => resolve(folder, file).replaceAll(sep, '/'));
  return { script: text('main.js') + licenceComment(folder, embedded), style: text(styleSheet), embedded };
}
