import { Readable } from 'node:stream';
import { expect, test, vi } from 'vitest';
import {
  cacheContents,
  configOf,
  expectRefusal,
  layoutOf,
  sha256,
  useEmptyCache,
} from '../../images/testing/sample-images.ts';
import { exportImage } from './export-image.ts';

useEmptyCache();

const digest = sha256(JSON.stringify(configOf([])));
const exportFrom = (image) => exportImage({ getImage: () => image }, 'app', () => {});

test.each([
  ['classic', digest],
  ['containerd', sha256('an index')],
])('exports an image of the %s store once', async (_, id) => {
  const get = vi.fn(async () => Readable.from(await layoutOf([]).archive()));
  const image = { inspect: async () => ({ Id: id, Size: 1 }), get };
  const [first, second] = await Promise.all([exportFrom(image), exportFrom(image)]);
  expect(first).toEqual({ ...second, name: 'app', digest });
  expect(get).toHaveBeenCalledOnce();
});

test('refuses missing and foreign images without exporting', async () => {
  await expectRefusal(() => exportFrom({ inspect: () => Promise.reject({ statusCode: 404 }) }), 'does not have it');
  await expectRefusal(() => exportFrom({ inspect: async () => ({ Architecture: 's390x' }) }), 'linux/s390x');
});

test('an interrupted export leaves nothing behind', async () => {
  async function* interrupted() {
    yield Buffer.alloc(10);
    throw new Error('aborted');
  }
  const image = { inspect: async () => ({ Id: digest, Size: 1 }), get: async () => Readable.from(interrupted()) };
  await expect(exportFrom(image)).rejects.toThrow(/Docker could not export.*aborted/);
  expect(cacheContents()).toEqual([]);
});
