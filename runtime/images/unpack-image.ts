/** Unpacks and verifies the layers of an image. */
import { rm } from 'node:fs/promises';
import type { ImageConfig } from '../../harness/systems/unpacked-image.ts';
import { plural } from '../../history/display.ts';
import type { Manifest } from './catalog.ts';
import { compressionOf, decompress } from './decompress.ts';
import { DigestCheck, parseDigest } from './digest.ts';
import type { FileRange } from './file-range.ts';
import { FileTree } from './file-tree.ts';
import { parseConfig } from './image-config.ts';
import { checkLimit, damaged } from './image-errors.ts';
import { findBlob, type ImageFiles, readDocument } from './image-files.ts';
import { asFields, asList, parseJson } from './json-fields.ts';
import { isWhiteout, LateWhiteout, Layer } from './layer.ts';
import { limits } from './limits.ts';
import { ownersTable } from './owners-table.ts';
import type { Progress } from './progress.ts';
import type { TarEntry } from './tar-header.ts';
import { TarReader } from './tar-reader.ts';

export interface UnpackResult {
  readonly config: ImageConfig;
  readonly owners: Buffer;
  /** An estimate of the space on disk. */
  readonly sizeBytes: number;
}

interface StoredLayer {
  readonly title: string;
  readonly range: FileRange;
  readonly digest: string | undefined;
  /** The digest after decompression. */
  readonly diffId: string;
}

/** Selects the entries to apply in one pass over a layer. */
type Pass = (entry: TarEntry) => boolean;

const inOrder: readonly Pass[] = [() => true];
/** The order that the specification defines. It reads each layer twice, and rarely gives another result. */
const whiteoutsFirst: readonly Pass[] = [isWhiteout, (entry) => !isWhiteout(entry)];

const diskBlockBytes = 4096;

/** Creates the folder `root`, which the caller must remove after an error. */
export async function unpackImage(
  files: ImageFiles,
  manifest: Manifest,
  root: string,
  progress: Progress,
): Promise<UnpackResult> {
  const content = readDocument(files, { ...manifest.config, digest: manifest.digest });
  const document = asFields(parseJson(content, manifest.config.name), 'the configuration');
  const config = parseConfig(asFields(document.config, 'config'));
  const layers = findLayers(files, manifest, asList(asFields(document.rootfs, 'rootfs').diff_ids, 'diff_ids'));
  const tree = await applyLayers(layers, inOrder, root, progress).catch(async (error: unknown) => {
    if (!(error instanceof LateWhiteout)) throw error;
    await rm(root, { recursive: true });
    return applyLayers(layers, whiteoutsFirst, root, progress);
  });
  return { config, owners: ownersTable(tree), sizeBytes: sizeOnDisk(tree) };
}

async function applyLayers(
  layers: readonly StoredLayer[],
  passes: readonly Pass[],
  root: string,
  progress: Progress,
): Promise<FileTree> {
  const storedBytes = layers.reduce((sum, { range }) => sum + range.size, 0);
  const advance = progress.start('unpacking', storedBytes * passes.length);
  const tree = new FileTree(root);
  let bytes = 0;
  const apply = async (stored: StoredLayer, includes: Pass): Promise<void> => {
    const layer = new Layer(tree);
    const reader = new TarReader((entry) => {
      checkLimit(entry.size, limits.bytes, 'bytes');
      try {
        return includes(entry) ? layer.apply(entry) : undefined;
      } catch (error) {
        // The entry may be valid once a later whiteout has removed one of those links.
        throw passes === inOrder && layer.hasFollowedLowerLinks ? new LateWhiteout() : error;
      }
    });
    for await (const chunk of verifiedContent(stored, advance)) {
      bytes += chunk.length;
      checkLimit(bytes / passes.length, limits.bytes, 'bytes');
      reader.write(chunk);
    }
    reader.end();
  };
  try {
    for (const stored of layers) {
      for (const pass of passes) await apply(stored, pass);
    }
  } finally {
    tree.close();
  }
  return tree;
}

function findLayers(files: ImageFiles, { layers }: Manifest, diffIds: readonly unknown[]): StoredLayer[] {
  if (layers.length !== diffIds.length) {
    throw damaged(`its manifest has ${plural(layers.length, 'layer')}, but its configuration has ${diffIds.length}`);
  }
  return layers.map((blob, index) => ({
    title: `layer ${index + 1}`,
    range: findBlob(files, blob),
    digest: blob.digest,
    diffId: parseDigest(diffIds[index]),
  }));
}

/** Yields a layer's tar archive, and throws at its end if a digest is wrong. */
async function* verifiedContent(
  { title, range, digest, diffId }: StoredLayer,
  advance: (chunk: Buffer) => void,
): AsyncGenerator<Buffer> {
  const isOneCheckEnough = digest === undefined || (digest === diffId && compressionOf(range) === undefined);
  const storedCheck = isOneCheckEnough ? undefined : new DigestCheck(digest);
  const contentCheck = new DigestCheck(diffId);
  const observe = (chunk: Buffer): void => {
    storedCheck?.update(chunk);
    advance(chunk);
  };
  for await (const chunk of decompress(range, observe)) {
    contentCheck.update(chunk);
    yield chunk;
  }
  storedCheck?.verify(title);
  contentCheck.verify(`the content of ${title}`);
}

function sizeOnDisk(tree: FileTree): number {
  let blocks = 0;
  tree.forEach((inode) => {
    blocks += inode.type === 'folder' ? 1 : Math.ceil(inode.size / diskBlockBytes);
  });
  return blocks * diskBlockBytes;
}
