/** Lists the images in OCI's index.json and Docker's manifest.json. Since version 25, `docker save` writes both. */
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { digestOf, parseDigest } from './digest.ts';
import { checkLimit } from './image-errors.ts';
import { type BlobReference, type ImageFiles, readDocument } from './image-files.ts';
import { asFields, asList, asNumber, asText, asTexts, type Fields, parseJson } from './json-fields.ts';
import { limits } from './limits.ts';
import { isNative, platformOf } from './platform.ts';

export interface Manifest {
  /** The SHA-256 digest of the configuration. */
  readonly digest: string;
  readonly config: BlobReference;
  readonly layers: readonly BlobReference[];
}

interface Identity {
  readonly names: readonly string[];
  /** The digests of the indexes and the manifest that lead to the image. */
  readonly digests: readonly string[];
}

/** An image for one platform, as plain JSON. */
export interface ListedImage extends Identity {
  readonly platform: string;
  /** Missing if there is a problem, or if the index gives a foreign platform, whose blobs are often left out. */
  readonly manifest?: Manifest;
  /** The reason why it cannot be read, which is an error only if this image is selected. */
  readonly problem?: string;
}

export type Catalog = readonly ListedImage[];

const manifestTypes = /^$|\.(image\.(index|manifest)\.v1|distribution\.manifest\.(list\.)?v2)\+json$/;
const configTypes = /^$|\.(image\.config|container\.image)\.v1\+json$/;

export const readCatalog = (files: ImageFiles): Catalog => new CatalogReader(files).read();

class CatalogReader {
  readonly #files: ImageFiles;
  #manifestCount = 0;

  constructor(files: ImageFiles) {
    this.#files = files;
  }

  read(): Catalog {
    const [index, saved] = ['index.json', 'manifest.json'].map((name) => this.#files(name) && this.#json({ name }));
    if (index === undefined && saved === undefined) {
      throw new SpecError(
        'it has neither index.json nor manifest.json: use an OCI layout or the output of docker save',
      );
    }
    return [
      ...this.#index(asFields(index, 'index.json'), { names: [], digests: [] }),
      ...asList(saved, 'manifest.json').flatMap((item) => this.#saved(asFields(item, 'an item of manifest.json'))),
    ];
  }

  #index(index: Fields, parent: Identity): Catalog {
    checkLimit(parent.digests.length, limits.indexDepth, 'nested indexes');
    return asList(index.manifests, 'manifests').flatMap((item) =>
      this.#descriptor(asFields(item, 'a descriptor'), parent),
    );
  }

  #descriptor(descriptor: Fields, parent: Identity): Catalog {
    checkLimit(++this.#manifestCount, limits.manifests, 'manifests');
    const annotations = asFields(descriptor.annotations, 'annotations');
    const platform = platformOf(asFields(descriptor.platform, 'platform'));
    const isAttestation =
      platform === 'unknown/unknown' || annotations['vnd.docker.reference.type'] === 'attestation-manifest';
    if (isAttestation || !manifestTypes.test(asText(descriptor.mediaType, 'mediaType'))) return [];
    const names = [...parent.names, ...namesOf(annotations)];
    const image = { names, digests: [...parent.digests, parseDigest(descriptor.digest)], platform };
    if (!isNative(platform)) return [image];
    return deferProblem(image, () => {
      const document = asFields(this.#json(describedBlob(descriptor)), 'a manifest');
      if ('manifests' in document) return this.#index(document, image);
      if (!configTypes.test(asText(asFields(document.config, 'config').mediaType, 'mediaType'))) return [];
      return this.#image(image, describedBlob(document.config), asList(document.layers, 'layers').map(describedBlob));
    });
  }

  #saved(item: Fields): Catalog {
    checkLimit(++this.#manifestCount, limits.manifests, 'manifests');
    const image = { names: asTexts(item.RepoTags, 'RepoTags'), digests: [], platform: platformOf({}) };
    return deferProblem(image, () =>
      this.#image(image, namedBlob(asText(item.Config, 'Config')), asTexts(item.Layers, 'Layers').map(namedBlob)),
    );
  }

  #image(image: ListedImage, config: BlobReference, layers: readonly BlobReference[]): Catalog {
    checkLimit(layers.length, limits.layers, 'layers');
    const content = readDocument(this.#files, config);
    const configured = platformOf(asFields(parseJson(content, config.name), 'the configuration'));
    // Often only the index has the variant.
    const platform = image.platform.startsWith(`${configured}/`) ? image.platform : configured;
    return [{ ...image, platform, manifest: { digest: digestOf(content), config, layers } }];
  }

  #json(blob: BlobReference): unknown {
    return parseJson(readDocument(this.#files, blob), blob.name);
  }
}

function deferProblem(image: ListedImage, read: () => Catalog): Catalog {
  try {
    return read();
  } catch (error) {
    if (error instanceof SpecError) return [{ ...image, problem: error.message }];
    throw error;
  }
}

function namesOf(annotations: Fields): string[] {
  const name = asText(annotations['io.containerd.image.name'], 'a name');
  const reference = asText(annotations['org.opencontainers.image.ref.name'], 'a name');
  // Docker stores only the tag as the reference, and `app:redis` must not be mistaken for `redis`.
  return (name.endsWith(`:${reference}`) ? [name] : [name, reference]).filter((each) => each !== '');
}

function describedBlob(value: unknown): BlobReference {
  const descriptor = asFields(value, 'a descriptor');
  const digest = parseDigest(descriptor.digest);
  return { name: `blobs/${digest.replace(':', '/')}`, digest, size: asNumber(descriptor.size, 'size') };
}

/** Takes the digest from the file's name, if it has one. */
function namedBlob(name: string): BlobReference {
  const [, hex] = /sha256[/:]([0-9a-f]{64})$/.exec(name) ?? /^([0-9a-f]{64})\.json$/.exec(name) ?? [];
  return { name, digest: hex && `sha256:${hex}` };
}
