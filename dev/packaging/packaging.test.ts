import { mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { buildHashOf } from './build-hash.js';
import { billOfMaterials, licencesOf } from './licences.js';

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

test('a bundled package needs a licence file', () => {
  expect(() => licencesOf(...project(pad('1.0.0')))).toThrow('pad is bundled, but has no licence file');
  expect(licencesOf(...project({ ...pad('1.0.0'), 'node_modules/pad/LICENSE.md': 'Text' }))).toBe(
    'pad 1.0.0\n\nText\n',
  );
});

test.each([
  ['THIRD-PARTY-LICENCES.txt', 'yoga-layout'],
  ['THIRD-PARTY-LICENCES.txt', 'split-ca'],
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
  const read = (path) => JSON.parse(readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8'));
  const listed = read('dist/bundled-packages.cdx.json').components.map(({ name, version }) => `${name}@${version}`);
  const { devDependencies } = read('package.json');
  const bundled = ['ink', 'react', 'dockerode', '@grpc/grpc-js', 'uplot', 'yaml'].map(
    (name) => `${name}@${devDependencies[name]}`,
  );
  expect(listed).toEqual(expect.arrayContaining(bundled));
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
