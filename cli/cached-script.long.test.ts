import { createHash } from 'node:crypto';
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { cacheModules, loadScript } from '../harness/support/cached-script.ts';
import { ftest, temporaryFolder } from './testing/ftest.ts';

const root = temporaryFolder();

/** Writes a script in the form that the build does, runs it once, and saves its cache. */
function saved() {
  const base = mkdtempSync(join(root, 'script-'));
  const [file, folder] = [join(base, 'script.cjs'), join(base, 'compiled')];
  const write = (answer) => {
    const hash = createHash('sha256').update(`${base}${answer}`).digest('hex');
    writeFileSync(file, `//${hash}\n(function(module,require){module.exports=${answer}+require("node:os").EOL})`);
  };
  const load = () => loadScript(file, { folder, name: 'test' });
  write(1);
  expect(load()).toMatchObject({ exports: '1\n', isCached: false });
  load().save();
  return { write, load, folder, file, cache: join(folder, readdirSync(folder)[0]) };
}

describe.skipIf(process.platform === 'win32')('the code cache', () => {
  test('is used by the next run, and is named after the version of Node', () => {
    const { load, cache } = saved();
    expect(load()).toMatchObject({ exports: '1\n', isCached: true });
    expect(cache).toContain(process.version);
  });

  test('is replaced if the script changes, even if its length does not', () => {
    const { write, load } = saved();
    write(2);
    expect(load()).toMatchObject({ exports: '2\n', isCached: false });
    load().save();
    expect(load()).toMatchObject({ exports: '2\n', isCached: true });
  });

  test.each([0, 66, 80])('is ignored if it ends after %i bytes', (length) => {
    const { load, cache } = saved();
    writeFileSync(cache, readFileSync(cache).subarray(0, length));
    expect(load().exports).toBe('1\n');
  });

  test.each([72, 150, -20])('is replaced if a bit at offset %i is flipped', (offset) => {
    const { load, cache } = saved();
    const bytes = readFileSync(cache);
    bytes[(offset + bytes.length) % bytes.length] ^= 1;
    writeFileSync(cache, bytes);
    expect(load()).toMatchObject({ exports: '1\n', isCached: false });
    load().save();
    expect(load().isCached).toBe(true);
  });

  /** Replaces Node's function, which would affect this process, with one that only creates its subfolder. */
  function mockCompileCache() {
    const module = process.getBuiltinModule('node:module');
    const { enableCompileCache } = module;
    module.enableCompileCache = (at) => mkdirSync(join(at, 'node'), { recursive: true });
    onTestFinished(() => void Object.assign(module, { enableCompileCache }));
  }

  test('is not group-writable under umask 002', () => {
    const { load, file, folder } = saved();
    rmSync(folder, { recursive: true });
    mockCompileCache();
    const umask = process.umask(0o002);
    cacheModules(file, folder);
    load().save();
    expect(process.umask(umask)).toBe(0o002);
    expect([folder, join(folder, 'node')].map((path) => statSync(path).mode & 0o777)).toEqual([0o755, 0o755]);
    expect(load().isCached).toBe(true);
  });

  test.runIf(process.geteuid?.() === 0)("is not created by root in another user's package", () => {
    const { load, file, folder } = saved();
    rmSync(folder, { recursive: true });
    mockCompileCache();
    chownSync(file, 65534, 65534);
    cacheModules(file, folder);
    load().save();
    expect(existsSync(folder)).toBe(false);
  });

  test.each(['folder', 'cache'])('is ignored if others can write the %s', (part) => {
    const script = saved();
    chmodSync(script[part], 0o777);
    expect(script.load()).toMatchObject({ exports: '1\n', isCached: false });
  });

  test('is optional if its folder cannot be created', () => {
    const { file } = saved();
    const script = loadScript(file, { folder: join(file, 'compiled'), name: 'test' });
    script.save();
    expect(script.exports).toBe('1\n');
  });
});

test('a simulation gives the same results from its script as from the library', async () => {
  const args = 'raft --workload list-append --bug stale-read --nemesis partition --time-limit 2 --seed 2 --json';
  const resultsWith = async (environment) => {
    const { stdout } = await ftest([...args.split(' '), '--store', root], { environment });
    const { valid, history, checkers, headline } = JSON.parse(stdout);
    return { valid, history, checkers, headline };
  };
  expect(await resultsWith({})).toEqual(await resultsWith({ FTEST_DEBUG: '1' }));
});

test("a search gives the same finding from its workers' script as from the library", async () => {
  const args = 'explore raft --bug reads-from-followers --nemesis none --time-limit 1 --rate 20 --seed 1 --workers 1';
  const findingWith = async (environment) => {
    const { stdout } = await ftest([...args.split(' '), '--no-report', '--json', '--store', root], { environment });
    const [{ violation, shrunk }] = JSON.parse(stdout).findings;
    return { violation, history: shrunk.history };
  };
  expect(await findingWith({})).toEqual(await findingWith({ FTEST_DEBUG: '1' }));
  expect(readdirSync(new URL('../dist/compiled', import.meta.url)).join()).toContain('worker-');
});
