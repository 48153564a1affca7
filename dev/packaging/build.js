/**
 * `npm run build`: builds dist/.
 *
 * Programs and the library are bundled, because Node takes longer to load 300 small files than `ftest check` takes to
 * check a short history. Dynamic imports stay lazy. `--programs` builds only the bundles, without types, page scripts,
 * and templates.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmodSync, cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { bundlePlayground } from '../../playground/build.js';
import { bundleClient } from '../../reports/client/build.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
const dist = join(root, 'dist');

/**
 * The entry points of each bundle. Entries of one bundle share chunks, which means more files to load, so commands that
 * must start quickly get their own bundle. Objects must not cross between bundles, because `instanceof` would fail.
 */
const bundles = [
  ['cli/main.ts'],
  ['cli/execute.ts'],
  [
    ...['node', 'proxy', 'disks'].map((name) => `cli/${name}.ts`),
    'cli/commands/init/init.ts',
    'cli/commands/check/check.ts',
    ...'run explore shrink replay merge report scorecard open playground serve worker list doctor clean'
      .split(' ')
      .map((name) => `cli/commands/${name}.ts`),
    'library/runs/run-worker.ts',
    'library/explore/explore-worker.ts',
    'library/explore/real-worker.ts',
    'library/simulator/worker.ts',
    'judging/worker.ts',
    'index.ts',
    'arbitraries/index.ts',
    'vitest.ts',
  ],
  readdirSync(join(root, 'dev/bench'))
    .filter((name) => /^(?!.*\.test\.ts$).*\.ts$/.test(name))
    .map((name) => `dev/bench/${name}`),
];

/** Keeps execute.ts and the commands in separate files, so that they load on demand. */
const commands = {
  name: 'commands',
  setup({ onResolve }) {
    const importers = ['main.ts', 'execute.ts'].map((name) => join(root, 'cli', name));
    onResolve({ filter: /^\.\/.*\.ts$/ }, ({ path, kind, importer }) =>
      kind === 'dynamic-import' && importers.includes(importer)
        ? { path: path.replace(/ts$/, 'js'), external: true }
        : undefined,
    );
  },
};

const { dependencies, peerDependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
/** Packages that are installed with ftest and therefore not bundled. */
const installed = Object.keys({ ...dependencies, ...peerDependencies }).filter((name) => !name.includes('commander'));

/** Programs that modules start by path. Each must be an entry in `bundles`. */
const started = new Set();

/** A placeholder for dist/, replaced when the depth of the output file is known. */
const distMark = 'dist:/';

/** Rewrites `import.meta.url` to the module's unbundled location, so that it still finds the files next to it. */
const ownPlace = {
  name: 'own-place',
  setup({ onLoad }) {
    onLoad({ filter: /\.tsx?$/ }, ({ path }) => {
      const text = readFileSync(path, 'utf8');
      if (!text.includes('import.meta.url')) return undefined;
      for (const [, name] of text.matchAll(/new URL\('(\.[^']+\.js)', import\.meta\.url\)/g)) {
        started.add(join(dist, relative(root, dirname(path)), name));
      }
      const place = `${distMark}${relative(root, path).replaceAll(sep, '/').replace(/tsx?$/, 'js')}`;
      const contents = text.replaceAll('import.meta.url', `new URL('${place}', import.meta.url).href`);
      return { contents, loader: path.endsWith('x') ? 'tsx' : 'ts' };
    });
  },
};

/**
 * Bundles Commander, which every command needs. It is CommonJS, so its `require` calls for built-in modules are
 * shimmed. node:child_process is stubbed out, because it loads Node's networking and ftest has no executable
 * subcommands.
 */
const commander = {
  name: 'commander',
  setup({ onResolve, onLoad }) {
    const importer = /[\\/]node_modules[\\/]commander[\\/]/;
    onResolve({ filter: /^node:/ }, ({ path, importer: from, namespace }) =>
      namespace === 'file' && importer.test(from) ? { path, namespace: 'of-node' } : undefined,
    );
    onLoad({ filter: /^/, namespace: 'of-node' }, ({ path }) => ({
      contents: `module.exports = ${path === 'node:child_process' ? '{}' : `process.getBuiltinModule('${path}')`}`,
    }));
  },
};

/** @param {readonly string[]} entryPoints */
async function bundle(entryPoints) {
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints,
    outbase: '.',
    outdir: 'dist',
    bundle: true,
    splitting: true,
    // Chunks go next to the entry points, which resolve other programs relative to themselves.
    chunkNames: `${dirname(entryPoints[0])}/[name]-[hash]`,
    format: 'esm',
    platform: 'node',
    target: 'node20.20',
    external: [...installed, 'ftest'],
    plugins: [commands, ownPlace, commander],
    write: false,
  });
  for (const { path, text } of outputFiles) {
    const up = relative(dirname(path), dist).replaceAll(sep, '/') || '.';
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text.replaceAll(distMark, `${up}/`));
  }
}

/** Limits the script to the static imports of check-script.ts. cli/main.ts provides the dynamic imports that it needs. */
const onlyCheck = {
  name: 'only-check',
  setup({ onResolve }) {
    onResolve({ filter: /\.ts$/ }, ({ path, kind, resolveDir }) => {
      // The job summary is needed in every check on GitHub, and is small.
      if (kind !== 'dynamic-import' || path.endsWith('/github-summary.ts')) return undefined;
      if (path === './commands/check/check.ts') return { path: join(root, 'cli/commands/check/check-script.ts') };
      const fromScript = relative(join(root, 'cli'), join(resolveDir, path)).replaceAll(sep, '/');
      return { path: `./${fromScript.replace(/ts$/, 'js')}`, external: true };
    });
  },
};

/** Builds the `ftest` command as CommonJS too, because Node then starts without its loader of ES modules. */
async function buildLauncher() {
  await build({
    absWorkingDir: root,
    entryPoints: ['cli/main.ts'],
    outfile: 'dist/cli/main.cjs',
    bundle: true,
    platform: 'node',
    target: 'node20.20',
    define: { 'import.meta.url': 'scriptUrl' },
    banner: { js: `'use strict';\nconst scriptUrl = require('node:url').pathToFileURL(__filename).href;` },
    plugins: [commands],
  });
}

/** Builds `ftest check` as one script in the form that cli/cached-script.ts loads. */
async function buildCheckScript() {
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: ['cli/execute.ts'],
    bundle: true,
    format: 'cjs',
    platform: 'node',
    target: 'node20.20',
    minify: true,
    lineLimit: 200,
    define: { 'import.meta.url': 'scriptUrl' },
    external: [...installed, 'ftest'],
    plugins: [onlyCheck, ownPlace, commander],
    write: false,
  });
  const body = outputFiles[0].text
    .replaceAll(distMark, '../')
    .replace(/(?<![\w.$'"`])import\((?=\s*")/g, 'importExternal(')
    // The script is read as Latin-1. esbuild escapes other characters, except in regular expressions.
    .replace(/[\u0080-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
  const hash = createHash('sha256').update(body).digest('hex');
  const script = `//${hash}\n(function(module,require,importExternal,scriptUrl){${body}})`;
  writeFileSync(join(dist, 'cli/check.cjs'), script);
}

/** `ftest/assert` runs in users' programs, which may be CommonJS and may use an older Node than ftest does. */
async function buildAssertions() {
  const common = { absWorkingDir: root, entryPoints: ['assert.ts'], platform: 'node', target: 'node16' };
  await build({ ...common, format: 'esm', outfile: 'dist/assert.js' });
  await build({ ...common, format: 'cjs', outfile: 'dist/assert.cjs' });
}

function declareTypes() {
  const compiler = join(root, 'node_modules/typescript/bin/tsc');
  const { status } = spawnSync(process.execPath, [compiler, '-p', 'tsconfig.build.json'], {
    cwd: root,
    stdio: 'inherit',
  });
  if (status !== 0) process.exit(1);
}

const isProgramsOnly = process.argv.includes('--programs');
rmSync(dist, { recursive: true, force: true });
if (!isProgramsOnly) declareTypes();
for (const entryPoints of bundles) await bundle(entryPoints);
await buildLauncher();
await buildCheckScript();
await buildAssertions();
for (const path of started)
  if (!existsSync(path)) throw new Error(`${path} is started by path, but is missing from the bundles`);
if (isProgramsOnly) process.exit(0);
cpSync(join(dist, 'assert.d.ts'), join(dist, 'assert.d.cts'));
// Bundled packages require their licences to be distributed with them.
const licences = ['commander', '@commander-js/extra-typings', 'uplot', 'yaml'].map(
  (name) => `${name}\n\n${readFileSync(join(root, 'node_modules', name, 'LICENSE'), 'utf8')}`,
);
writeFileSync(join(dist, 'THIRD-PARTY-LICENCES.txt'), licences.join('\n\n'));
mkdirSync(join(dist, 'reports'), { recursive: true });
for (const [name, { script, style }] of [
  ['client', await bundleClient()],
  ['playground', await bundlePlayground()],
]) {
  writeFileSync(join(dist, `reports/${name}.js`), script);
  writeFileSync(join(dist, `reports/${name}.css`), style);
}
cpSync(join(root, 'cli/templates'), join(dist, 'cli/templates'), { recursive: true });
for (const name of ['main.js', 'main.cjs']) chmodSync(join(dist, 'cli', name), 0o755);
