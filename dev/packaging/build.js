/**
 * `npm run build`: makes dist/ of the sources. Each program and the library is bundled, for Node takes longer to find and read
 * 300 small files than `ftest check` takes to judge a short history; what they share is in chunks beside them, and a dynamic
 * import is still loaded only when it is reached. Types stay a file for each source. `--programs` makes the bundles alone:
 * no types, which take most of the time, and nothing for pages or `ftest init`.
 */
import { spawnSync } from 'node:child_process';
import { chmodSync, cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { bundlePlayground } from '../../playground/build.js';
import { bundleClient } from '../../reports/client/build.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
const dist = join(root, 'dist');

/**
 * What is bundled together: package.json's exports, the programs that are started, and the commands. Parts of one bundle share
 * chunks; the fewer share them, the fewer files one command loads, so what must start at once has a bundle of its own. An object
 * never goes from one bundle to another, where `instanceof` would not know it: commands get their options and give an exit code.
 */
const bundles = [
  ['cli/main.ts'],
  ['cli/execute.ts'],
  ['cli/commands/check/check.ts'],
  [
    ...['node', 'proxy', 'disks'].map((name) => `cli/${name}.ts`),
    'cli/commands/init/init.ts',
    ...'run explore shrink replay merge report scorecard open playground serve worker list doctor clean'
      .split(' ')
      .map((name) => `cli/commands/${name}.ts`),
    'library/runs/run-worker.ts',
    'library/explore/explore-worker.ts',
    'judging/worker.ts',
    'index.ts',
    'arbitraries/index.ts',
    'vitest.ts',
  ],
  readdirSync(join(root, 'dev/bench'))
    .filter((name) => /^(?!.*\.test\.ts$).*\.ts$/.test(name))
    .map((name) => `dev/bench/${name}`),
];

/** What the program loads when it is asked for, execute.ts and the commands, are files of their own. */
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
/** What is installed with ftest, and stays outside. */
const installed = Object.keys({ ...dependencies, ...peerDependencies }).filter((name) => !name.includes('commander'));

/** Programs that modules start by their place, and that must be in `bundles`. */
const started = new Set();

/** Stands for dist/ until it is known how far above a bundle it lies. */
const distMark = 'dist:/';

/** Modules find files beside them by `import.meta.url`, which in a bundle is the bundle's: here it names the place that they had. */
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
 * Commander is bundled too, since every command needs it. As a CommonJS module it gets Node's modules by `require`, which a
 * bundle has not. It gets no node:child_process: that loads Node's network, for commands that are separate programs, and there
 * are none.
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
    // Beside the programs, which look for others there.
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
for (const path of started) if (!existsSync(path)) throw new Error(`${path} is started, but bundles do not name it`);
if (isProgramsOnly) process.exit(0);
// Packages whose code is in dist/ ask for their licences to go with it.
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
chmodSync(join(dist, 'cli/main.js'), 0o755);
