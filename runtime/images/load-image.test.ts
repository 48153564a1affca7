import { gzipSync } from 'node:zlib';
import { expect, test, vi } from 'vitest';
import { limits } from './limits.ts';
import { hasImage, loadImage } from './load-image.ts';
import { nativeArchitecture } from './platform.ts';
import { Progress } from './progress.ts';
import {
  configOf,
  expectRefusal,
  file,
  Layout,
  layoutOf,
  listing,
  load,
  newPath,
  saved,
  sha256,
  symlink,
  tar,
  useEmptyCache,
  zstd,
} from './testing/sample-images.ts';

useEmptyCache();

const layer = await tar([file('a/ü', 'hello')]);
const named = (descriptor, name, more = {}) => ({
  ...descriptor,
  annotations: { 'org.opencontainers.image.ref.name': name, ...more },
});

test.each([
  ['no', (content) => content],
  ['gzip', gzipSync],
  ['zstd', zstd],
])('loads an archive and a layer with %s compression, and is silent the second time', async (_, compress) => {
  const path = saved(compress(await layoutOf([layer], {}, compress).archive()));
  const announce = vi.fn();
  const image = await loadImage(path, undefined, announce);
  expect(listing(image)['/a/ü']).toBe('0:0 644 hello');
  expect(announce.mock.calls[0][0]).toMatch(/ing the image .* \(1 MB\)\n$/);
  expect(await loadImage(path, undefined, expect.unreachable)).toEqual(image);
  saved(compress(await layoutOf([]).archive()), path);
  expect((await load(path)).digest).not.toBe(image.digest);
});

test('loads the old format of docker save, with a repeated layer', async () => {
  const config = Buffer.from(JSON.stringify(configOf([layer, layer])));
  const manifest = {
    Config: `${sha256(config).slice(7)}.json`,
    RepoTags: ['app:1'],
    Layers: ['1/layer.tar', '2/layer.tar'],
  };
  const archive = await tar([
    file('1/layer.tar', layer),
    symlink('2/layer.tar', '../1/layer.tar'),
    file(manifest.Config, config),
    file('manifest.json', JSON.stringify([manifest])),
  ]);
  expect(await load(saved(archive), 'app:1')).toMatchObject({ name: 'app:1', digest: sha256(config) });
});

test('the new format of docker save lists one image twice', async () => {
  const layout = layoutOf([layer]);
  const [config, stored] = layout.files.keys();
  layout.files.set('manifest.json', JSON.stringify([{ Config: config, RepoTags: ['app:1'], Layers: [stored] }]));
  const path = saved(await layout.archive());
  expect((await load(path, 'app:1')).root).toBe((await load(path)).root);
});

test('names match as in Docker', async () => {
  const layout = new Layout();
  const postgres = named(layout.image([layer]), 'docker.io/library/postgres:latest');
  const app = named(layout.image([]), 'redis', { 'io.containerd.image.name': 'localhost:5000/app:redis' });
  const path = layout.index(postgres, app).write();
  for (const name of ['postgres', 'library/postgres:latest', `postgres@${postgres.digest}`, 'localhost:5000/app:redis'])
    expect(await hasImage(path, name), name).toBe(true);
  for (const name of ['postgres:16', 'redis', 'app:redis', `postgres@${sha256(layer)}`])
    expect(await hasImage(path, name), name).toBe(false);
  await expectRefusal(() => load(path), 'several images: choose "localhost:5000/app:redis" or "postgres:latest"');
  await expectRefusal(() => load(path, 'mysql'), 'no image has that name.*postgres');
  expect(listing(await load(path, 'postgres'))).toHaveProperty('/a');
});

test('selects the native platform from nested indexes with missing blobs and attestations', async () => {
  const layout = new Layout();
  const absent = (platform) => ({ ...new Layout().blob(platform), platform });
  const others = [absent({ architecture: 's390x' }), absent({ os: 'unknown', architecture: 'unknown' })];
  const inner = layout.blob({
    manifests: [...others, absent({ architecture: nativeArchitecture, variant: 'v9' }), layout.image([layer])],
  });
  expect(listing(await load(layout.index(named(layout.blob({ manifests: [inner] }), 'app')).write()))).toHaveProperty(
    '/a',
  );
  await expectRefusal(() => load(layout.index(...others).write()), 'built for "linux/s390x", but');
});

test('reads the configuration', async () => {
  const healthCheck = { Test: ['NONE'], Retries: 2 };
  const config = {
    Entrypoint: null,
    Cmd: ['sh'],
    Env: ['A=b=c'],
    User: 'app',
    Volumes: { '/b': {}, '/a': {} },
    ExposedPorts: { '443/tcp': {}, '53/udp': {}, '80/tcp': {} },
    StopSignal: 'SIGINT',
    Healthcheck: healthCheck,
  };
  expect((await load(layoutOf([], { config }).write())).config).toEqual({
    entrypoint: [],
    command: ['sh'],
    environment: { A: 'b=c' },
    user: 'app',
    workingFolder: '',
    volumes: ['/a', '/b'],
    ports: [80, 443],
    stopSignal: 'SIGINT',
    healthCheck,
  });
});

test.each([
  ['built for "windows/', layoutOf([], { os: 'windows' })],
  ['built for "linux/s390x"', layoutOf([], { architecture: 's390x' })],
  ['Cmd is not an array', layoutOf([], { config: { Cmd: 'sh' } })],
  ['manifest has 1 layer', layoutOf([layer], configOf([]))],
  ['content of layer 1 has the digest', layoutOf([layer], configOf([Buffer.alloc(1)]))],
  ['truncated', layoutOf([layer.subarray(0, 1538)])],
  ['wrong checksum', layoutOf([Buffer.alloc(512, 1)])],
  ['invalid gzip', layoutOf([layer], {}, (content) => gzipSync(content).subarray(0, 50))],
  ['invalid zstd', layoutOf([layer], {}, (content) => zstd(content).subarray(0, 50))],
  ['a frame is corrupt', layoutOf([layer], {}, (content) => zstd(content).fill(0xff, 6))],
  ['xz or bzip2', layoutOf([Buffer.from('fd377a585a00', 'hex')])],
  ['not a SHA-2 digest', new Layout().index({ digest: 'sha256:../a' })],
  ['is missing', new Layout().index(new Layout().image([]))],
  ['contains no image', new Layout().index()],
])('refuses an image: %s', (message, layout) => expectRefusal(() => load(layout.write()), message));

test.each([0, 1, 2])('verifies the digest of blob %i', async (index) => {
  const layout = layoutOf([layer], {}, gzipSync);
  // In gzip data, this byte belongs to the time, so the content stays the same.
  [...layout.files.values()][index][5] ^= 1;
  await expectRefusal(async () => load(saved(gzipSync(await layout.archive()))), 'has the digest');
});

test('refuses files that are not complete archives of images', async () => {
  await expectRefusal(() => load(newPath()), 'no regular file or folder');
  await expectRefusal(() => load(saved(layer)), 'neither index.json nor manifest.json');
  await expectRefusal(async () => load(saved(await tar([file('index.json', '{')]))), 'not valid JSON');
  await expectRefusal(async () => load(saved((await layoutOf([layer]).archive()).subarray(0, 2048))), 'truncated');
});

test.each(Object.keys(limits))('enforces the limit on %s', async (key) => {
  const layout = new Layout();
  layout.index(layout.blob({ manifests: [layout.image([layer])] }));
  limits[key] = key === 'bytes' ? 100 : 0;
  await expectRefusal(() => load(layout.write()), 'exceeds the limit');
  await expectRefusal(async () => load(saved(gzipSync(await layout.archive()))), 'exceeds the limit');
});

test('reports progress every three seconds', () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  const lines = [];
  const advance = new Progress('app', (line) => lines.push(line)).start('unpacking', 5e6);
  for (let second = 1; second <= 5; second++) {
    now.mockReturnValue(1000 * second);
    advance({ length: 1e6 });
  }
  expect(lines).toEqual(['unpacking the image app (5 MB)\n', 'unpacking the image app: 3 of 5 MB\n']);
});
