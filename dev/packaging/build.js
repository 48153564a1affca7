/**
 * `npm run build`: builds dist/, unless it is fresh. Remove dist/ to force a build.
 *
 * Programs and the library are bundled, because Node takes longer to load 300 small files than `ftest check` takes to
 * check a short history. Dynamic imports stay lazy. `--programs` builds only the bundles, without types, page scripts,
 * templates, and the supervisor's executable.
 */

import { createHash } from 'node:crypto';
import { chmodSync, cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { bundleClient, bundlePlayground } from './browser-bundle.js';
import { buildHashOf } from './build-hash.js';
import { declareTypes } from './declarations.js';
import { checkFreshness } from './freshness.js';
import { billOfMaterials, licencesOf } from './licences.js';
import { withoutRepeatedImports } from './repeated-imports.js';
import { compileSupervisor, describeCompiler, packSupervisorSource, supervisorSources } from './supervisor.js';
import { bundleDocker, dockerPackages, requiredBuiltins } from './third-party.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
const dist = join(root, 'dist');

/** The files that other people's programs load, as they are. */
const adapters = { source: 'races/harvest/adapters', inPackage: 'runtime/harvest/adapters' };

/** The live terminal views, which contain ink and React. They get only plain data from other bundles. */
const views = ['reports/terminal/live.tsx', 'reports/terminal/live-search.tsx'];

/**
 * The entry points of each bundle. Entries of one bundle share chunks, which means more files to load, so commands that
 * must start quickly get their own bundle. Objects must not cross between bundles, because `instanceof` would fail.
 */
const bundles = [
  ['cli/main.ts'],
  ['cli/execute.ts'],
  views,
  [
    ...['node', 'proxy', 'disks'].map((name) => `cli/${name}.ts`),
    'cli/commands/init/init.ts',
    'cli/commands/check/check.ts',
    ...'run explore races record shrink replay merge report scorecard open playground serve worker list doctor clean'
      .split(' ')
      .map((name) => `cli/commands/${name}.ts`),
    'engine/workers/run-worker.ts',
    'engine/workers/explore-worker.ts',
    'engine/explore/real-worker.ts',
    'engine/simulator/worker.ts',
    'suite/command/suite-worker.ts',
    'history-check/worker.ts',
    'index.ts',
    'arbitraries/index.ts',
    'vitest.ts',
    'node-test.ts',
    'test-runners/outside-jest.ts',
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

/** Gives config files the library of the bundle that loads them. */
const ownLibrary = {
  name: 'own-library',
  setup({ onResolve }) {
    const loader = join(root, 'engine/config/config.ts');
    onResolve({ filter: /^ftest$/ }, ({ importer }) =>
      importer === loader ? { path: join(root, 'index.ts') } : undefined,
    );
  },
};

/** Refers to the bundle of the views instead of including them. */
const separateViews = {
  name: 'separate-views',
  setup({ onResolve }, prefix = distMark) {
    onResolve({ filter: /\.tsx$/ }, ({ path, kind, resolveDir }) => {
      const view = relative(root, join(resolveDir, path)).replaceAll(sep, '/');
      if (kind !== 'dynamic-import' || !views.includes(view)) return undefined;
      return { path: `${prefix}${view.replace(/tsx$/, 'js')}`, external: true };
    });
  },
};

const { dependencies, peerDependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
/** Packages that are installed with ftest and therefore not bundled. */
const installed = Object.keys({ ...dependencies, ...peerDependencies });

/** The files that went into the bundles. */
const inputs = [];

/** The text of each bundle by its path, as a function of the build hash, which is known only after bundling. */
const outputs = new Map();

/** See engine/version.ts. */
const withHash = (text, hash) => text.replaceAll('FTEST_BUILD_HASH', `"${hash}"`);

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

/** The options that all bundles share. */
const forNode = { absWorkingDir: root, bundle: true, platform: 'node', target: 'node20.20' };

/** @param {readonly string[]} entryPoints */
async function bundle(entryPoints) {
  const { outputFiles, metafile } = await build({
    ...forNode,
    entryPoints,
    outbase: '.',
    outdir: 'dist',
    splitting: true,
    // Chunks go next to the entry points, which resolve other programs relative to themselves.
    chunkNames: `${dirname(entryPoints[0])}/[name]-[hash]`,
    format: 'esm',
    external: [...installed, 'ftest', 'playwright-core'],
    ...(entryPoints === views && {
      minify: true,
      define: { 'process.env.NODE_ENV': '"production"', 'process.env.DEV': '""' },
    }),
    plugins: [
      commands,
      separateViews,
      ownLibrary,
      ownPlace,
      requiredBuiltins,
      dockerPackages(`${distMark}vendor/docker.cjs`),
    ],
    metafile: true,
    write: false,
  });
  inputs.push(...Object.keys(metafile.inputs));
  for (const [path, text] of withoutRepeatedImports(new Map(outputFiles.map((file) => [file.path, file.text])))) {
    const up = relative(dirname(path), dist).replaceAll(sep, '/') || '.';
    outputs.set(path, (hash) => withHash(text.replaceAll(distMark, `${up}/`), hash));
  }
}

/** Leaves a file out of a script. */
const fromScript = (file) => ({
  path: `./${relative(join(root, 'cli'), file).replaceAll(sep, '/').replace(/ts$/, 'js')}`,
  external: true,
});

/** Limits the script to the static imports of check-script.ts. cli/main.ts provides the dynamic imports that it needs. */
const onlyCheck = {
  name: 'only-check',
  setup({ onResolve }) {
    onResolve({ filter: /\.ts$/ }, ({ path, kind, resolveDir }) => {
      // The job summary is needed in every check on GitHub, and is small.
      if (kind !== 'dynamic-import' || path.endsWith('/github-summary.ts')) return undefined;
      if (path === './commands/check/check.ts') return { path: join(root, 'cli/commands/check/check-script.ts') };
      return fromScript(join(resolveDir, path));
    });
  },
};

/** Returns a plugin that leaves out of a script the dynamic imports of the files that match. */
const without = (elsewhere) => ({
  name: 'without',
  setup({ onResolve }) {
    onResolve({ filter: /\.ts$/ }, ({ path, kind, resolveDir }) => {
      if (kind !== 'dynamic-import') return undefined;
      if (path === './commands/run.ts') return { path: join(root, 'cli/commands/run-script.ts') };
      const file = join(resolveDir, path);
      return elsewhere.test(relative(root, file).replaceAll(sep, '/')) ? fromScript(file) : undefined;
    });
  },
});

/** Includes run-script.ts and all that a simulation may import, but no other command, runtime, or config file. */
const onlyRun = without(
  /^(cli\/commands\/|runtime\/(?!sim\/(?:timed|any-order|linux\/checkpoint)\/)|engine\/queue\/|(?:races|suite)\/|engine\/config\/cluster-target)/,
);

/** Includes all that the simulator's thread may import for a built-in server. */
const onlySimulator = without(
  /^(runtime\/(?:real|compose)\/|engine\/(?:inputs\/image-finder|config\/cluster-target)|races\/)/,
);

/** Builds the `ftest` command as CommonJS too, because Node then starts without its loader of ES modules. */
async function buildLauncher() {
  await build({
    ...forNode,
    entryPoints: ['cli/main.ts'],
    outfile: 'dist/cli/main.cjs',
    define: { 'import.meta.url': 'scriptUrl' },
    banner: { js: `'use strict';\nconst scriptUrl = require('node:url').pathToFileURL(__filename).href;` },
    external: installed,
    plugins: [commands, { ...separateViews, setup: (tools) => separateViews.setup(tools, '../') }],
  });
}

/**
 * Builds a script in the form that harness/support/cached-script.ts loads. `output` must be one folder deep in dist/.
 *
 * The simulator is not minified, because the errors of clients become part of a history, and may name classes. It patches built-in
 * modules, and so gets the modules themselves instead of the lazy ones of other scripts.
 */
async function buildScript(entry, output, selection) {
  const isSimulator = selection === onlySimulator;
  const { outputFiles, metafile } = await build({
    ...forNode,
    entryPoints: [entry],
    format: 'cjs',
    ...(!isSimulator && { minify: true, lineLimit: 200 }),
    define: { 'import.meta.url': 'scriptUrl' },
    external: [...installed, 'ftest'],
    plugins: [selection, separateViews, ownPlace, requiredBuiltins],
    metafile: true,
    write: false,
  });
  inputs.push(...Object.keys(metafile.inputs));
  const code = outputFiles[0].text
    // `lineLimit` can continue a string on the next line, even within the placeholder.
    .replace(new RegExp([...distMark].join(String.raw`(?:\\\n)?`), 'g'), '../')
    .replace(/(?<![\w.$'"`])import\((?=\s*")/g, 'importExternal(')
    .replace(/\brequire(?=\("node:)/g, isSimulator ? 'process.getBuiltinModule' : 'require')
    // The script is read as Latin-1. esbuild escapes other characters, except in regular expressions.
    .replace(/[\u0080-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
  outputs.set(join(dist, output), (buildHash) => {
    const body = withHash(code, buildHash);
    const hash = createHash('sha256').update(body).digest('hex');
    return `//${hash}\n(function(module,require,importExternal,scriptUrl){${body}})`;
  });
}

/** `ftest/assert` runs in users' programs, which may be CommonJS and may use an older Node than ftest does. */
async function buildAssertions() {
  const common = { absWorkingDir: root, entryPoints: ['assert.ts'], platform: 'node', target: 'node16' };
  await build({ ...common, format: 'esm', outfile: 'dist/assert.js' });
  await build({ ...common, format: 'cjs', outfile: 'dist/assert.cjs' });
}

/** Builds `ftest/jest` and `require('ftest')`. They run in Jest's sandbox, from which they load the other bundles. */
async function buildCommonJsEntries() {
  const common = {
    ...forNode,
    format: 'cjs',
    external: ['@jest/globals'],
    // `builtFile` expects to be in dist/engine/.
    define: { 'import.meta.url': 'engineUrl' },
    banner: { js: `'use strict';\nconst engineUrl = require('node:url').pathToFileURL(__dirname + '/engine/').href;` },
  };
  await build({ ...common, entryPoints: ['jest.ts'], outfile: 'dist/jest.cjs' });
  const contents = "module.exports = require('./test-runners/jest-sandbox.ts').loadLibrary();";
  await build({ ...common, stdin: { contents, resolveDir: root }, outfile: 'dist/index.cjs' });
}

async function buildPrograms() {
  for (const entryPoints of bundles) await bundle(entryPoints);
  await buildLauncher();
  await buildScript('cli/execute.ts', 'cli/check.cjs', onlyCheck);
  await buildScript('cli/execute.ts', 'cli/run.cjs', onlyRun);
  await buildScript('engine/workers/worker-jobs.ts', 'engine/worker-jobs.cjs', onlyRun);
  await buildScript('engine/simulator/serve.ts', 'engine/simulator.cjs', onlySimulator);
  inputs.push(...(await bundleDocker(root, 'dist/vendor/docker.cjs')));
  await buildAssertions();
  await buildCommonJsEntries();
  const buildHash = buildHashOf(root, [...inputs, 'assert.ts', ...supervisorSources(root)]);
  for (const [path, textOf] of outputs) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, textOf(buildHash));
  }
  for (const path of started)
    if (!existsSync(path)) throw new Error(`${path} is started by path, but is missing from the bundles`);
  cpSync(join(root, adapters.source), join(dist, adapters.inPackage), { recursive: true });
}

async function buildPageScripts() {
  mkdirSync(join(dist, 'reports'), { recursive: true });
  for (const [name, { script, style, embedded }] of [
    ['client', await bundleClient()],
    ['playground', await bundlePlayground()],
  ]) {
    inputs.push(...embedded);
    writeFileSync(join(dist, `reports/${name}.js`), script);
    writeFileSync(join(dist, `reports/${name}.css`), style);
  }
}

/** Builds everything except the supervisor's executable. */
async function buildPackage() {
  await Promise.all([declareTypes(root), buildPrograms().then(buildPageScripts)]);
  cpSync(join(dist, 'assert.d.ts'), join(dist, 'assert.d.cts'));
  cpSync(join(root, 'cli/templates'), join(dist, 'cli/templates'), { recursive: true });
  for (const name of ['main.js', 'main.cjs']) chmodSync(join(dist, 'cli', name), 0o755);
  writeFileSync(join(dist, 'bundled-packages.cdx.json'), billOfMaterials(root, inputs));
  writeFileSync(join(dist, 'THIRD-PARTY-LICENCES.txt'), licencesOf(root, inputs));
}

const { isFresh, markFresh } = checkFreshness(root, describeCompiler());
if (!isFresh) {
  rmSync(dist, { recursive: true, force: true });
  packSupervisorSource(root, dist);
  if (process.argv.includes('--programs')) {
    await buildPrograms();
  } else {
    const [isCompiled] = await Promise.all([compileSupervisor(root, dist), buildPackage()]);
    if (isCompiled) markFresh();
    else process.stderr.write('The supervisor could not be compiled, so ftest tries again when it first needs it.\n');
  }
}
