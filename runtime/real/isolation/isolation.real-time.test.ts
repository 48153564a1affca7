import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { errorWith } from '../../../dev/testing/error-with.ts';
import { readTree } from '../../disk/file-tree.ts';
import { findProgram } from '../../installed.ts';
import { Reaper } from '../../os/reaper.ts';
import { hasSupervisor } from '../../sim/linux/testing/machines.ts';
import { changedFilesIn } from './changed-files.ts';
import { withIsolation } from './isolation.ts';

function folderWith(files) {
  const folder = mkdtempSync(join(tmpdir(), 'ftest a,b:'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  return folder;
}

/** Makes `mount` fail if its arguments have a word. */
function refuseMounts(word) {
  const folder = mkdtempSync(join(tmpdir(), 'ftest-'));
  const script = `#!/bin/sh\ncase "$*" in *${word}*) echo refused >&2; exit 1;; esac\nexec ${findProgram('mount')} "$@"`;
  writeFileSync(join(folder, 'mount'), script);
  chmodSync(join(folder, 'mount'), 0o755);
  vi.stubEnv('PATH', `${folder}:${process.env.PATH}`);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
}

const edits = 'echo new > ../top; rm -r dist; mkdir dist logs; echo built > dist/b; touch same; echo done';

/** Runs a command in a subfolder of a repository, and asserts that the repository is unchanged. */
async function runInProject(command, { isFolderInside = false, isInterrupted = false } = {}) {
  const project = folderWith({ '.git/HEAD': '', top: 'old\n', 'app/dist/a': '', 'app/same': 'same' });
  const [before, cwd, messages, stop, reaper] = [
    readTree(project),
    process.cwd(),
    [],
    new AbortController(),
    new Reaper(),
  ];
  const folder = mkdtempSync(join(isFolderInside ? project : tmpdir(), 'ftest-'));
  const { signal } = stop;
  process.chdir(join(project, 'app'));
  try {
    return await withIsolation(
      { folder, reaper, signal, announce: (text) => messages.push(text) },
      async (isolation) => {
        const onOutput = () => isInterrupted && stop.abort(new Error('interrupted'));
        const { output } = await isolation.run({ command, variables: process.env, signal, givenUp: signal, onOutput });
        const { files } = isolation.changedFiles({ count: 10, mebibytes: 1 });
        const texts = Object.fromEntries(files.map(({ path, bytes }) => [relative(project, path), String(bytes)]));
        return { output, messages, texts };
      },
    );
  } finally {
    process.chdir(cwd);
    reaper.dismiss();
    rmSync(folder, { recursive: true });
    expect(readTree(project)).toEqual(before);
  }
}

describe.skipIf(!hasSupervisor)('an isolated command', () => {
  const result = { output: ['done'], texts: { top: 'new\n', 'app/dist/b': 'built\n', 'app/logs/.keep': '' } };

  test.each([false, true])('changes only its view of the repository (rebuilt: %s)', async (isFolderInside) => {
    expect(await runInProject(edits, { isFolderInside })).toEqual({ ...result, messages: [] });
  });

  test('leaves nothing if it is interrupted', () =>
    expect(runInProject(`${edits}; sleep 1000`, { isInterrupted: true })).rejects.toThrow('interrupted'));

  test('gets a copy if the overlay is refused', async () => {
    refuseMounts('lowerdir');
    expect(await runInProject(edits)).toEqual({ ...result, messages: [expect.stringMatching(/^copying.*refused$/)] });
  });

  test('does not run if the project cannot be covered', async () => {
    refuseMounts('--rbind');
    await expect(runInProject(edits)).rejects.toEqual(errorWith('unsupported'));
  });
});

test('a large cache does not displace the generated files beside it', () => {
  const names = [
    'tmp/cache/1',
    'tmp/cache/2',
    'tmp/cache/3',
    'tmp/secret',
    'report/1',
    'report/2',
    '__pycache__/a.pyc',
  ];
  const folder = folderWith(Object.fromEntries(names.map((name) => [name, ''])));
  expect(changedFilesIn([{ folder, realFolder: '/absent' }], { count: 2, mebibytes: 1 })).toMatchObject({
    files: [{ path: '/absent/tmp/secret' }],
    omitted: ['/absent/tmp/cache', '/absent/report'],
  });
});
