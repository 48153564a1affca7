/** Bundles the scripts and styles of the HTML report and the playground. */

import { resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { embeddedFiles, licenceComment } from './licences.js';

/**
 * Bundles `main.ts` and the style sheet in the folder at `path`, with further options for esbuild.
 *
 * @returns {Promise<{ script: string, style: string, embedded: string[] }>} The assets, and their inputs.
 */
async function bundleForBrowser(path, styleSheet, options = {}) {
  const folder = fileURLToPath(new URL(`../../${path}`, import.meta.url));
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

export const bundleClient = () => bundleForBrowser('reports/client', 'report.css');

export const bundlePlayground = () =>
  bundleForBrowser('playground', 'style.css', {
    // Never called in the browser.
    external: ['node:crypto', 'libpg-query'],
    // Only error messages use it, to recognize ftest's own files in a stack.
    define: { 'import.meta.url': '"file:///"' },
    alias: { 'node:timers/promises': './of-node/timers-promises.ts' },
  });
