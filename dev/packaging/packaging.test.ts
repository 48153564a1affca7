import { mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { buildHashOf } from './build-hash.js';
import { checkFreshness } from './freshness.js';
import { billOfMaterials, licencesOf } from './licences.js';
import { compileSupervisor, packSupervisorSource } from './supervisor.js';

const base = temporaryFolder();

/** Writes the files to a new folder, and returns it with their names. */
function project(files) {
  const root = mkdtempSync(join(base, 'project-'));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  }
  return [root, Object.keys(files)];
}

const read = (path) => JSON.parse(readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8'));

const pad = (version, folder = 'node_modules/pad') => ({
  [`${folder}/package.json`]: JSON.stringify({ name: 'pad', version, license: 'MIT' }),
});

test('the build hash depends on the shipped code, but not on the machine or the package manager', () => {
  const hashOf = (files) => buildHashOf(...project(files));
  const hash = hashOf({ 'a.ts': '1\n', ...pad('1.0.0') });
  const elsewhere = pad('1.0.0', 'node_modules/.pnpm/pad@1.0.0/node_modules/pad');
  expect(hashOf({ ...elsewhere, 'dev/bench.ts': '', 'a.ts': '1\r\n' })).toBe(hash);
  expect(hashOf({ 'a.ts': '2\n', ...pad('1.0.0') })).not.toBe(hash);
  expect(hashOf({ 'a.ts': '1\n', ...pad('1.0.1') })).not.toBe(hash);
});

test.each([
  ['cli/main.ts', false],
  ['reports/store/store.ts', false],
  ['cli/templates/node/node.test.ts', false],
  ['node_modules/.package-lock.json', false],
  ['cli/main.test.ts', true],
  ['docs/install.md', true],
  ['store/latest/test.json', true],
])('after a change of %s, the build is fresh: %s', (file, isFresh) => {
  const [root] = project({ [file]: 'old' });
  checkFreshness(root, 'gcc').markFresh();
  writeFileSync(join(root, file), 'new');
  expect(checkFreshness(root, 'gcc').isFresh).toBe(isFresh);
});

test('a build is stale until it is complete, with another compiler, and after a file is renamed', () => {
  const [root] = project({ 'a.ts': '' });
  const { isFresh, markFresh } = checkFreshness(root, 'gcc');
  expect(isFresh).toBe(false);
  markFresh();
  expect(checkFreshness(root, 'gcc').isFresh).toBe(true);
  expect(checkFreshness(root, 'clang').isFresh).toBe(false);
  renameSync(join(root, 'a.ts'), join(root, 'b.ts'));
  expect(checkFreshness(root, 'gcc').isFresh).toBe(false);
});

test.runIf(process.platform === 'linux')(
  'the supervisor is compiled again only if its source has changed',
  async () => {
    const folder = 'runtime/sim/linux/supervisor';
    const [root] = project({ [`${folder}/build.sh`]: 'cat /proc/sys/kernel/random/uuid > "$1"' });
    const build = async (source) => {
      const dist = mkdtempSync(join(root, 'dist-'));
      writeFileSync(join(root, folder, 'main.c'), source);
      packSupervisorSource(root, dist);
      await compileSupervisor(root, dist);
      return readFileSync(join(dist, `${folder}-linux-${process.arch}`), 'utf8');
    };
    const first = await build('old');
    expect(await build('old')).toBe(first);
    expect(await build('new')).not.toBe(first);
  },
);

test('a bundled package needs a licence file', () => {
  expect(() => licencesOf(...project(pad('1.0.0')))).toThrow('pad is bundled, but has no licence file');
  expect(licencesOf(...project({ ...pad('1.0.0'), 'node_modules/pad/LICENSE.md': 'Text' }))).toBe(
    'pad 1.0.0\n\nText\n',
  );
});

test.each([
  ['THIRD-PARTY-LICENCES.txt', 'yoga-layout'],
  ['THIRD-PARTY-LICENCES.txt', 'split-ca'],
  ['THIRD-PARTY-LICENCES.txt', 'dockerfile-ast'],
  ['reports/client.js', 'uplot'],
  ['reports/playground.js', 'yaml'],
])('dist/%s has the notice of %s', (file, name) => {
  const text = readFileSync(new URL(`../../dist/${file}`, import.meta.url), 'utf8');
  const notice = text.split('\n\n\n').find((each) => each.startsWith(`${name} `));
  expect(notice).toMatch(/Copyright.*Permission/s);
});

test('the build lists every bundled package with its version', () => {
  expect(JSON.parse(billOfMaterials(...project(pad('1.0.0')))).components).toEqual([
    { type: 'library', name: 'pad', version: '1.0.0', purl: 'pkg:npm/pad@1.0.0', licenses: [{ expression: 'MIT' }] },
  ]);
  const listed = read('dist/bundled-packages.cdx.json').components.map(({ name, version }) => `${name}@${version}`);
  const { devDependencies } = read('package.json');
  const bundled = ['ink', 'react', 'dockerode', '@grpc/grpc-js', 'uplot', 'yaml'].map(
    (name) => `${name}@${devDependencies[name]}`,
  );
  expect(listed).toEqual(expect.arrayContaining(bundled));
});

test('no bundled package is a runtime dependency', () => {
  const bundled = read('dist/bundled-packages.cdx.json').components.map(({ name }) => name);
  expect(Object.keys(read('package.json').dependencies).filter((name) => bundled.includes(name))).toEqual([]);
});

test('the type declarations import no package that users may lack', () => {
  const dist = join(import.meta.dirname, '../../dist');
  const { name, dependencies, peerDependencies } = read('package.json');
  const available = [name, ...Object.keys({ ...dependencies, ...peerDependencies })];
  const imported = readdirSync(dist, { recursive: true })
    .filter((path) => /\.d\.c?ts$/.test(path))
    .flatMap((path) => [
      ...readFileSync(join(dist, path), 'utf8').matchAll(/(?:from |import\()['"](?!node:)([@\w-]+)/g),
    ])
    .map(([, each]) => each);
  expect(imported).toContain('fast-check');
  expect(imported.filter((each) => !available.includes(each))).toEqual([]);
});

test('no bundled CommonJS package is imported dynamically, because its chunk would have only a default export', () => {
  const chunks = new URL('../../dist/cli/', import.meta.url);
  const texts = readdirSync(chunks)
    .filter((name) => name.endsWith('.js'))
    .map((name) => readFileSync(new URL(name, chunks), 'utf8'));
  expect(texts.filter((text) => /^export default require_\w+\(\);$/m.test(text))).toEqual([]);
});

test('a simulator thread starts without loading an installed package', () => {
  const files = new Set([join(import.meta.dirname, '../../dist/engine/simulator/worker.js')]);
  const packages = [];
  for (const file of files) {
    for (const [, name] of readFileSync(file, 'utf8').matchAll(/^(?:import|import .* from|\} from) "(.+)";$/gm)) {
      if (name.startsWith('.')) files.add(join(dirname(file), name));
      else if (!name.startsWith('node:')) packages.push(name);
    }
  }
  expect(files.size).toBeGreaterThan(1);
  expect(packages).toEqual([]);
});
