/** `npm run nightly -- devcontainer` builds the container, and follows the tutorial in it. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { folderWith } from '../../../targets/real/databases/testing/target.ts';
import { ftestHere, rejection } from '../../testing/here.ts';

const manifest = (...names) =>
  JSON.stringify({ dependencies: Object.fromEntries(['ftest', ...names].map((name) => [name, '*'])) });

/** Packing ftest is slow, so a project depends on it unless the test is about that. */
async function containerOf(files) {
  const cwd = folderWith({ 'package.json': manifest(), ...files });
  const { code, stdout, stderr } = await ftestHere(['init', '--devcontainer'], { cwd });
  expect(code, stderr).toBe(0);
  const read = (name) => readFileSync(join(cwd, '.devcontainer', name), 'utf8');
  const settings = JSON.parse(read('devcontainer.json').replace(/^ *\/\/.*/gm, ''));
  return { cwd, stdout, settings, dockerfile: read('Dockerfile') };
}

test('writes only a container, which has no privilege but the options that it explains', async () => {
  const files = { 'package.json': manifest('pg'), 'index.js': '', 'ftest.config.ts': '' };
  const { cwd, stdout, settings } = await containerOf(files);
  const options = ['seccomp=unconfined', 'systempaths=unconfined', 'apparmor=unconfined'];
  expect(settings).toEqual({
    name: 'ftest',
    build: { dockerfile: 'Dockerfile' },
    runArgs: options.map((option) => `--security-opt=${option}`),
    postCreateCommand: 'npm install',
    remoteUser: 'developer',
  });
  expect(stdout).toEqual(mentioning('weaken', ...options));
  expect(readdirSync(cwd).sort()).toEqual(['.devcontainer', ...Object.keys(files)].sort());
});

test.for([
  ['node:20', { 'package.json': manifest('pg', 'ioredis'), '.nvmrc': '18.2.0' }, 'postgresql redis-server gcc'],
  ['node:24', { 'package.json': manifest('pg'), '.nvmrc': '24.1', 'pnpm-lock.yaml': '' }, 'corepack'],
  ['python:3.12', { 'requirements.txt': 'psycopg', '.python-version': '3.12', 'uv.lock': '' }, 'RUN pip install uv'],
  ['golang:1', { 'go.mod': 'module a\nrequire github.com/lib/pq v1.0.0' }, 'COPY --from=node:'],
  ['ruby:3.3.1', { Gemfile: "ruby '3.3.1'\ngem 'mysql2'" }, '  mariadb-server gcc'],
  ['maven:3-eclipse-temurin-17', { 'pom.xml': '<java.version>17</java.version>' }, '  gcc'],
  ['php:8.2-cli', { 'composer.json': '{"require": {"php": "^8.2"}}' }, 'pdo_pgsql'],
  ['node:22', {}, 'USER developer'],
])('starts from %s', async ([image, files, part]) => {
  expect((await containerOf(files)).dockerfile).toEqual(mentioning(`ARG IMAGE=${image}\n`, part));
});

test('installs the running ftest, unless package.json does', async () => {
  const python = { 'requirements.txt': 'psycopg' };
  const { cwd, dockerfile, stdout } = await containerOf({ ...python, 'package.json': '{}' });
  expect(dockerfile).toMatch(/COPY --from=node.*COPY ftest.tgz.*npm install --global \/tmp\/ftest.tgz.*USER/s);
  expect(stdout).toContain('\n  ftest doctor');
  const packed = execFileSync('tar', ['-tzf', '.devcontainer/ftest.tgz'], { cwd, encoding: 'utf8' });
  expect(packed).toEqual(mentioning('package/package.json', 'package/dist/cli/main.cjs'));
  expect(packed).not.toContain('dist/dev/');

  const withPackage = await containerOf(python);
  expect(withPackage.settings.postCreateCommand).toMatch(/^npm install && python3/);
  expect(withPackage.dockerfile).not.toContain('ftest.tgz');
});

test.for(['.devcontainer.json', '.devcontainer/devcontainer.json', '.devcontainer/api/devcontainer.json'])(
  'refuses to add to %s, and names the options instead',
  async (name) => {
    const cwd = folderWith({ [name]: '{}' });
    const before = readdirSync(cwd, { recursive: true });
    const result = await ftestHere(['init', '--devcontainer'], { cwd });
    expect(result).toMatchObject(rejection('conflict', name, 'seccomp=unconfined'));
    expect(readdirSync(cwd, { recursive: true })).toEqual(before);
  },
);

test('refuses an option that it would ignore', async () => {
  const result = await ftestHere(['init', '--devcontainer', '--check'], { cwd: folderWith({}) });
  expect(result).toMatchObject(rejection('conflict', '--check'));
});
