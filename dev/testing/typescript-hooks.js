/** Module hooks that let Node import TypeScript. The output of esbuild is cached on disk for other processes. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { transform, version } from 'esbuild';

const cache = fileURLToPath(new URL('../../node_modules/.cache/ftest-tests', import.meta.url));
mkdirSync(cache, { recursive: true });

const configLoader = new URL('../../engine/config/config.ts', import.meta.url).href;
const library = new URL('../../index.ts', import.meta.url).href;

export async function load(url, context, nextLoad) {
  const [, loader] = /^file:.*\.(tsx?)(?:\?.*)?$/.exec(url) ?? [];
  if (loader === undefined) return nextLoad(url, context);
  const sourcefile = fileURLToPath(url);
  const text = readFileSync(sourcefile, 'utf8');
  const options = {
    loader,
    sourcefile,
    target: 'node20.20',
    jsx: 'automatic',
    sourcemap: 'inline',
    sourcesContent: false,
  };
  const kept = join(
    cache,
    createHash('sha1')
      .update(JSON.stringify([version, options, text]))
      .digest('hex'),
  );
  if (!existsSync(kept)) {
    writeFileSync(`${kept}.${process.pid}`, (await transform(text, options)).code);
    renameSync(`${kept}.${process.pid}`, kept);
  }
  return { format: 'module', source: readFileSync(kept), shortCircuit: true };
}

/** Node's own resolution reads the file system several times for each import, and the sources have thousands. */
export function resolve(specifier, context, nextResolve) {
  // A config file must get the same copy of ftest as the sources that load it.
  if (specifier === 'ftest' && context.parentURL === configLoader)
    return { url: library, format: 'module', shortCircuit: true };
  if (!/^\.\.?\/.*\.tsx?$/.test(specifier)) return nextResolve(specifier, context);
  return { url: new URL(specifier, context.parentURL).href, format: 'module', shortCircuit: true };
}
