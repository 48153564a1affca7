/** Tests how the CLI process exits and which modules it loads. */
import { spawnSync } from 'node:child_process';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { ftest, temporaryFolder } from './testing/ftest.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const cwd = temporaryFolder();
const stale = join(root, 'docs/examples/stale-read.jsonl');

describe("the process flushes its output and exits with the command's code", () => {
  test.each([
    [['check', stale], 1, /^\S+: INVALID, 3 ops/, /^$/],
    [['raft', '--rate', 'abc'], 254, /^$/, /^ftest: --rate expects [^\n]+\n$/],
    [['raft', '--help'], 0, /^Usage: npx ftest test /, /^$/],
  ])('ftest %j exits with %i', async (args, expected, printed, said) => {
    const { code, stdout, stderr } = await ftest(args, { cwd });
    expect(stdout).toMatch(printed);
    expect(stderr).toMatch(said);
    expect(code).toBe(expected);
  });
});

test('ftest --help loads neither Ink nor any target', () => {
  const { files, modules } = loadedBy(['--help']);
  expect(files).toEqual(['dist/cli/main.js', 'dist/cli/execute.js']);
  expect(modules).toContain('// cli/parsing/program.ts');
  for (const module of modules) expect(module).not.toMatch(/^\/\/ (?:targets|runtime|checkers|reports)\//);
});

test.each([
  ['a short history', [stale], 1],
  ['several histories', [stale, stale, '--quiet'], 1],
])('ftest check of %s loads no ES module but the entry point', (_, args, code) => {
  expect(loadedBy(['check', ...args]).files).toEqual(['dist/cli/main.js']);
  const { status, stdout } = spawnSync(process.execPath, [join(root, 'dist/cli/main.cjs'), 'check', ...args]);
  expect([status, `${stdout}`]).toEqual([code, expect.stringContaining('INVALID')]);
});

test('the script of ftest check is small, and hands over to the library for a report', async () => {
  expect(statSync(join(root, 'dist/cli/check.cjs')).size).toBeLessThan(2 ** 20);
  const { code } = await ftest(['check', stale, '--html', 'stale.html'], { cwd });
  expect([code, statSync(join(cwd, 'stale.html')).isFile()]).toEqual([1, true]);
});

/** Returns the files that a command loads and the modules that were bundled into them. */
function loadedBy(args: readonly string[]) {
  const trace = join(cwd, 'loaded.mjs');
  writeFileSync(
    trace,
    `import { register } from 'node:module';
register('data:text/javascript,' + encodeURIComponent(\`export async function load(url, context, next) {
  process._rawDebug(url);
  return next(url, context);
}\`));`,
  );
  const { stderr } = spawnSync(process.execPath, ['--import', trace, join(root, 'dist/cli/main.js'), ...args], {
    encoding: 'utf8',
  });
  const urls = stderr.split('\n').filter((url) => url.startsWith('file:') && !url.endsWith('/loaded.mjs'));
  const texts = urls.map((url) => readFileSync(fileURLToPath(url), 'utf8'));
  return {
    files: urls.map((url) => relative(root, fileURLToPath(url))),
    // esbuild precedes each bundled module with a comment that names it.
    modules: texts.flatMap((text) => text.match(/^\/\/ \S+\.[jt]sx?$/gm) ?? []),
  };
}
