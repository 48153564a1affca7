import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, renameSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { cacheFolder } from '../../harness/support/cache-folder.ts';
import { removeUnpackedImages, trimCache } from './image-cache.ts';
import { releaseAll } from './leased-folders.ts';
import {
  cacheContents,
  expectRefusal,
  file,
  listing,
  loadLayers,
  newPath,
  useEmptyCache,
} from './testing/sample-images.ts';

useEmptyCache();

/** Loads an image that takes two blocks of 4096 bytes. */
const loadSample = (content) => loadLayers([file('a', content, { uid: 7 })]);

test('concurrent loads end with one copy', async () => {
  const images = await Promise.all(['a', 'a', 'a'].map(loadSample));
  expect(new Set(images.map(({ root }) => root)).size).toBe(1);
  expect(cacheContents()).toHaveLength(1);
});

test('evicts the least recently used image', async () => {
  vi.stubEnv('FTEST_IMAGE_CACHE_GB', '0.00002');
  const roots = [];
  for (const content of 'abac') {
    roots.push((await loadSample(content)).root);
    releaseAll();
    await sleep(15);
  }
  expect(roots.map(existsSync)).toEqual([true, false, true, true]);
});

test('neither eviction nor clean removes an image in use', async () => {
  vi.stubEnv('FTEST_IMAGE_CACHE_GB', '0');
  await loadSample('a');
  await loadSample('b');
  await removeUnpackedImages();
  expect(cacheContents()).toHaveLength(2);
  releaseAll();
  await removeUnpackedImages();
  expect(cacheContents()).toEqual([]);
});

test('removes a partial folder only after its process was killed', async () => {
  const script = `import('${new URL('leased-folders.ts', import.meta.url)}').then(({ createLeasedFolder }) => {
    console.log(createLeasedFolder('archive'));
    process.stdin.resume();
  })`;
  const child = spawn(process.execPath, ['--import', './dev/testing/typescript.js', '-e', script]);
  onTestFinished(() => void child.kill());
  await once(child.stdout, 'data');
  await trimCache();
  expect(cacheContents()).toHaveLength(1);
  child.kill('SIGKILL');
  await once(child, 'exit');
  await trimCache();
  expect(cacheContents()).toEqual([]);
});

test('unpacks again after the cache was restored', async () => {
  await loadSample('a');
  releaseAll();
  const backup = newPath();
  renameSync(cacheFolder('images'), backup);
  cpSync(backup, cacheFolder('images'), { recursive: true, preserveTimestamps: true });
  expect(listing(await loadSample('a'))['/a']).toBe('7:0 644 a');
  expect(cacheContents()).toHaveLength(1);
});

test('refuses an invalid limit', async () => {
  vi.stubEnv('FTEST_IMAGE_CACHE_GB', 'many');
  await expectRefusal(() => loadSample('a'), 'FTEST_IMAGE_CACHE_GB is "many"');
});
