/** Builds small images for tests, and describes unpacked ones. */
import { createHash, randomUUID } from 'node:crypto';
import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { type Headers, pack } from 'tar-stream';
import { afterEach, beforeEach, expect, vi } from 'vitest';
import { cacheFolder } from '../../../harness/support/cache-folder.ts';
import type { UnpackedImage } from '../../../harness/systems/unpacked-image.ts';
import { limits } from '../limits.ts';
import { loadImage } from '../load-image.ts';
import { nativeArchitecture } from '../platform.ts';

type Entry = Headers & { readonly content?: string | Buffer };

export const file = (name: string, content: string | Buffer = '', more = {}): Entry => ({ name, content, ...more });
export const folder = (name: string, more = {}): Entry => ({ name, type: 'directory', ...more });
export const symlink = (name: string, linkname: string, more = {}): Entry => ({
  name,
  type: 'symlink',
  linkname,
  ...more,
});
export const hardLink = (name: string, linkname: string): Entry => ({ name, type: 'link', linkname });

export const sha256 = (content: Buffer): string => `sha256:${createHash('sha256').update(content).digest('hex')}`;

export function tar(entries: readonly Entry[]): Promise<Buffer> {
  const archive = pack();
  for (const { content, ...header } of entries) archive.entry({ mtime: new Date(0), ...header }, content);
  archive.finalize();
  return buffer(archive);
}

/** Wraps content in zstd frames of one raw block each (RFC 8878). */
export function zstd(content: Buffer): Buffer {
  const block = content.subarray(0, 700);
  const header = Buffer.from('28b52ffd0000000000', 'hex');
  header.writeUIntLE(8 * block.length + 1, 6, 3);
  return block.length === 0 ? block : Buffer.concat([header, block, zstd(content.subarray(block.length))]);
}

let scratch: string;

/** Gives each test an empty cache, and restores the limits after it. */
export function useEmptyCache(): void {
  const defaults = { ...limits };
  beforeEach(() => {
    scratch = mkdtempSync(join(tmpdir(), 'ftest-images-'));
    vi.stubEnv('XDG_CACHE_HOME', scratch);
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    vi.restoreAllMocks();
    Object.assign(limits, defaults);
    rmSync(scratch, { recursive: true });
  });
}

export const newPath = (): string => join(scratch, randomUUID());

export function saved(content: Buffer | string, path: string = newPath()): string {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
  return path;
}

export const cacheContents = (): string[] =>
  existsSync(cacheFolder('images')) ? readdirSync(cacheFolder('images')) : [];

export const configOf = (layers: readonly Buffer[]): object => ({
  os: 'linux',
  architecture: nativeArchitecture,
  rootfs: { type: 'layers', diff_ids: layers.map(sha256) },
});

interface Descriptor {
  readonly digest: string;
  readonly size: number;
}

export class Layout {
  readonly files = new Map<string, Buffer>();

  blob(value: object): Descriptor {
    const content = Buffer.isBuffer(value) ? value : Buffer.from(JSON.stringify(value));
    this.files.set(`blobs/${sha256(content).replace(':', '/')}`, content);
    return { digest: sha256(content), size: content.length };
  }

  image(layers: readonly Buffer[], config = {}, compress = (layer: Buffer): Buffer => layer): Descriptor {
    return this.blob({
      config: this.blob({ ...configOf(layers), ...config }),
      layers: layers.map((layer) => this.blob(compress(layer))),
    });
  }

  index(...manifests: readonly object[]): this {
    this.files.set('index.json', Buffer.from(JSON.stringify({ manifests })));
    return this;
  }

  write(): string {
    const path = newPath();
    for (const [name, content] of this.files) saved(content, join(path, name));
    return path;
  }

  archive(): Promise<Buffer> {
    return tar([...this.files].map(([name, content]) => file(`./${name}`, content)));
  }
}

export function layoutOf(...image: Parameters<Layout['image']>): Layout {
  const layout = new Layout();
  return layout.index(layout.image(...image));
}

export const load = (path: string, name?: string): Promise<UnpackedImage> => loadImage(path, name, () => {});

export const loadLayers = async (...layers: readonly Entry[][]): Promise<UnpackedImage> =>
  load(layoutOf(await Promise.all(layers.map(tar))).write());

/** Expects a SpecError that leaves the cache as it was. */
export async function expectRefusal(attempt: () => Promise<unknown>, message: string | RegExp): Promise<void> {
  const before = cacheContents();
  await expect(attempt()).rejects.toMatchObject({ name: 'SpecError', message: expect.stringMatching(message) });
  expect(cacheContents()).toEqual(before);
}

/** Describes each path as a container would see it, such as `0:0 644 content`. */
export function listing({ root, ownersFile }: UnpackedImage): Record<string, string> {
  const table = readFileSync(ownersFile);
  const owners = new Map<bigint, string>();
  for (let at = 0; at < table.length; at += 24) {
    const [uid, gid, mode] = [8, 12, 16].map((offset) => table.readUInt32LE(at + offset));
    if (at > 0) expect(table.readBigUInt64LE(at)).toBeGreaterThan(table.readBigUInt64LE(at - 24));
    owners.set(table.readBigUInt64LE(at), `${uid}:${gid} ${mode.toString(8)}`);
  }
  const describe = (name: string): string[][] => {
    const path = join(root, name);
    const stats = lstatSync(path, { bigint: true });
    const owner = owners.get(stats.ino) ?? `0:0 ${(stats.mode & 0o7777n).toString(8)}`;
    if (stats.isSymbolicLink()) return [[name, `${owner} -> ${readlinkSync(path)}`]];
    if (stats.isFile()) return [[name, `${owner} ${readFileSync(path)}`]];
    return [[name, `${owner} /`], ...readdirSync(path).flatMap((child) => describe(join(name, child)))];
  };
  return Object.fromEntries(describe('/'));
}
