/**
 * `npm run fingerprints -- [OTHER] [CASE …]` shows that a change leaves the results of seeded commands as they are. It
 * prints a hash of each case for this checkout and for OTHER, which is a built checkout or a file with the output of an
 * earlier call on this machine. Exits with 1 if hashes differ, or if a command has an unexpected exit code.
 *
 * The cases need Linux, PostgreSQL, Redis, etcd, Go, Docker Compose, and FTEST_PYTHON. FTEST_SEED replaces the seed 1.
 * Saved hashes hold only until a server, a compiler, or a fixture changes.
 */
import { createHash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import { standInArchive } from '../testing/images/stand-ins.ts';
import { type Case, cases } from './cases.ts';
import { stableText, varyingFiles } from './stable-text.ts';

const root = resolve(import.meta.dirname, '../..');
/** Both sides use the same path, because a simulated program can see it. */
const workspace = join(tmpdir(), 'ftest-fingerprints');

const words = process.argv.slice(2);
const other = words[0] === undefined || words[0] in cases ? undefined : words.shift();
const names = words.length > 0 ? words : Object.keys(cases);
const isSaved = other !== undefined && statSync(other, { throwIfNoEntry: false })?.isFile() === true;
if (other !== undefined && !isSaved && !existsSync(join(other, 'dist/cli/main.cjs')))
  refuse(`${other} is not a built checkout, a file with hashes, or a case`);
for (const name of names)
  if (!(name in cases)) refuse(`${name} is not a case: choose from ${Object.keys(cases).join(', ')}`);
if (existsSync(workspace))
  refuse(`${workspace} exists: wait for the other call, or remove the folder if there is none`);

mkdirSync(workspace);
process.on('exit', () => rmSync(workspace, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(130));
const texts = mkdtempSync(`${workspace}-texts-`);

const own = await hashesOf(root, 'this');
const others =
  other === undefined ? undefined : isSaved ? savedHashes(other) : await hashesOf(realpathSync(other), 'other');
for (const [name, hash] of own) {
  const isSame = others === undefined || others.get(name) === hash;
  const comparison = others === undefined ? '' : ` ${others.get(name) ?? 'missing'} ${isSame ? 'same' : 'DIFFERENT'}`;
  console.log(`${name.padEnd(20)}${hash}${comparison}`);
  if (!isSame) process.exitCode = 1;
}
console.error(`The hashed texts are in ${texts}.`);

function refuse(message: string): never {
  console.error(message);
  process.exit(254);
}

function savedHashes(file: string): Map<string, string> {
  return new Map(
    [...readFileSync(file, 'utf8').matchAll(/^(\S+) +(\w{16})\b/gm)].map(([, name, hash]) => [name!, hash!]),
  );
}

/** Runs the chosen cases with the ftest of `checkout`. Each side starts with empty caches, which are in the workspace. */
async function hashesOf(checkout: string, side: string): Promise<Map<string, string>> {
  for (const entry of readdirSync(workspace)) rmSync(join(workspace, entry), { recursive: true });
  for (const name of ['express', 'ioredis', 'pg', 'supertest']) copyPackage(name);
  symlinkSync(checkout, join(workspace, 'node_modules/ftest'));
  writeFileSync(join(workspace, 'package.json'), '{"type":"module"}');
  mkdirSync(join(texts, side));
  const hashes = new Map<string, string>();
  for (const name of names) {
    const startMs = performance.now();
    const text = await resultsOf(cases[name]!, checkout);
    writeFileSync(join(texts, side, `${name}.txt`), text);
    hashes.set(name, createHash('sha256').update(text).digest('hex').slice(0, 16));
    console.error(`${checkout}: ${name} took ${Math.round((performance.now() - startMs) / 1000)} s`);
  }
  return hashes;
}

/** Copies a package with its dependencies. A link would share the translated modules in `node_modules/.cache`. */
function copyPackage(name: string): void {
  const [from, to] = [join(root, 'node_modules', name), join(workspace, 'node_modules', name)];
  if (existsSync(to) || !existsSync(from)) return;
  cpSync(from, to, { recursive: true, dereference: true });
  const { dependencies = {} } = JSON.parse(readFileSync(join(from, 'package.json'), 'utf8'));
  for (const dependency of Object.keys(dependencies)) copyPackage(dependency);
}

/** Returns the exit code and the JSON output of each command, followed by the files in the store. */
async function resultsOf({ project, prepare, images = [], commands }: Case, checkout: string): Promise<string> {
  const cwd = join(workspace, 'project');
  rmSync(cwd, { recursive: true, force: true });
  mkdirSync(join(cwd, 'store'), { recursive: true });
  if (project !== undefined)
    cpSync(join(root, project), cwd, { recursive: true, filter: (path) => !/\/(store|__pycache__)$/.test(path) });
  // npm's variables name the checkout, so only these are passed on.
  const env = {
    PATH: process.env
      .PATH!.split(':')
      .filter((folder) => !folder.includes('node_modules'))
      .join(':'),
    HOME: homedir(),
    XDG_CACHE_HOME: join(workspace, 'cache'),
    GOCACHE: process.env.GOCACHE ?? join(homedir(), '.cache/go-build'),
    FTEST_PYTHON: process.env.FTEST_PYTHON ?? 'python3',
    SEED: process.env.FTEST_SEED ?? '1',
    FIXTURES: join(import.meta.dirname, 'testing'),
    IMAGE_ARCHIVES: (await Promise.all(images.map((name) => standInArchive(name)))).join(),
  };
  const options = { cwd, env, extendEnv: false, stdin: 'ignore' } as const;
  if (prepare !== undefined) await execa('sh', ['-c', prepare], options);

  const parts: string[] = [];
  for (const [expected, line] of commands) {
    const script = `unset FIXTURES; exec "$0" "$1" ${line} --json`;
    const cli = join(checkout, 'dist/cli/main.cjs');
    const { exitCode, stdout, stderr } = await execa('sh', ['-c', script, process.execPath, cli], {
      ...options,
      reject: false,
    });
    parts.push(`## ${line}: ${exitCode}\n${stableText(stdout, checkout)}`);
    if (exitCode === expected) continue;
    console.error(`ftest ${line} exited with ${exitCode} instead of ${expected}\n${stderr.slice(-1000)}`);
    process.exitCode = 1;
  }
  for (const file of filesIn(join(cwd, 'store')).filter((path) => !varyingFiles.some((pattern) => pattern.test(path))))
    parts.push(`## ${stableText(file, checkout)}\n${stableText(readFileSync(file, 'latin1'), checkout)}`);
  return `${parts.join('\n')}\n`;
}

/** Lists files recursively, without following links such as `latest`. Runs of one target are in the order of their start. */
function filesIn(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true })
    .flatMap((entry) =>
      entry.isDirectory() ? filesIn(join(folder, entry.name)) : entry.isFile() ? [join(folder, entry.name)] : [],
    )
    .sort();
}
