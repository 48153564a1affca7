/**
 * Builds stand-ins for official container images from this machine's Debian packages, without a daemon or a registry.
 * The same installation always yields the same digests.
 */

import { createHash } from 'node:crypto';
import { chmodSync, existsSync, writeFileSync } from 'node:fs';
import { chmod, mkdir, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { writeAtomically } from '../../../harness/support/write-atomically.ts';
import { tarOf } from '../../../runtime/real/docker/tar.ts';
import { once } from '../once.ts';
import { created } from './layer.ts';
import { probeImages } from './probe-images.ts';
import type { Image } from './recipe.ts';
import { serverImages } from './server-images.ts';

const recipes = { ...probeImages, ...serverImages };
export type StandInName = keyof typeof recipes;

const missingFor = (name: StandInName): readonly string[] => recipes[name].needs.filter((path) => !existsSync(path));

/** Whether the packages for an image are installed. */
export const canBuild = (name: StandInName): boolean => process.platform === 'linux' && missingFor(name).length === 0;

/** Returns the path of a cached `docker save` archive with the tag `ftest-stand-in/NAME:latest`. Any user may read it. */
export const standInArchive: (name: StandInName) => Promise<string> = once(async (name: StandInName) => {
  if (!canBuild(name))
    throw new Error(`the stand-in ${name} needs Linux and these files: ${missingFor(name).join(', ')}`);
  const image = recipes[name].describe();
  const source = await readFile(new URL(import.meta.url), 'utf8');
  const key = sha256(JSON.stringify([source, image.config, image.layers.map(({ identity }) => identity)]));
  const folder = join(tmpdir(), `ftest-stand-ins-${process.getuid?.()}`);
  const path = join(folder, `${name}-${key.slice(0, 16)}.tar`);
  if (existsSync(path)) return path;
  await mkdir(folder, { recursive: true });
  await chmod(folder, 0o755);
  const archive = await save(`ftest-stand-in/${name}:latest`, image);
  writeAtomically(path, (partial) => {
    writeFileSync(partial, archive);
    chmodSync(partial, 0o644);
  });
  return path;
});

const sha256 = (content: string | Buffer): string => createHash('sha256').update(content).digest('hex');

async function save(tag: string, image: Image): Promise<Buffer> {
  const layers = (await Promise.all(image.layers.map((layer) => layer.pack()))).map((content) => {
    const digest = sha256(content);
    return { path: `${digest}/layer.tar`, content, digest };
  });
  const config = JSON.stringify({
    architecture: process.arch === 'x64' ? 'amd64' : process.arch,
    os: 'linux',
    created,
    config: image.config,
    rootfs: { type: 'layers', diff_ids: layers.map(({ digest }) => `sha256:${digest}`) },
    history: layers.map(() => ({ created })),
  });
  const manifest = { Config: `${sha256(config)}.json`, RepoTags: [tag], Layers: layers.map(({ path }) => path) };
  return tarOf([
    ...layers,
    { path: manifest.Config, content: Buffer.from(config) },
    { path: 'manifest.json', content: Buffer.from(JSON.stringify([manifest])) },
  ]);
}
