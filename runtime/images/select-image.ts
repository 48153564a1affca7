/** Selects an image of a catalog by name and platform. */
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { displayList } from '../../history/display.ts';
import type { Catalog, ListedImage, Manifest } from './catalog.ts';
import { quoted } from './image-errors.ts';
import { foreignPlatformError, isNative } from './platform.ts';

/** Removes the default registry and namespace, and adds the default tag. */
function normalize(name: string): string {
  const short = name.replace(/^(index\.)?docker\.io\//, '').replace(/^library\/(?=[^/]+$)/, '');
  return short.lastIndexOf(':') > short.lastIndexOf('/') ? short : `${short}:latest`;
}

/** Whether `name` refers to an image. A digest identifies the content, so the name in front of it is ignored. */
export function hasName({ names, digests, manifest }: ListedImage, name: string): boolean {
  const [, digest] = /(?:^|@)(sha\d+:[0-9a-f]{64,})$/.exec(name) ?? [];
  if (digest === undefined) return names.map(normalize).includes(normalize(name));
  return digests.includes(digest) || manifest?.digest === digest || names.some((each) => each.endsWith(`@${digest}`));
}

export function selectImage(catalog: Catalog, name: string | undefined): Manifest {
  if (catalog.length === 0) throw new SpecError('it contains no image: build or save it again');
  const candidates = name === undefined ? catalog : catalog.filter((image) => hasName(image, name));
  if (candidates.length === 0) throw new SpecError(`no image has that name: choose ${listNames(catalog)}`);
  const native = candidates.filter(({ platform }) => isNative(platform));
  // The lowest variant runs on every processor.
  const [baseline] = native.map(({ platform }) => platform).sort();
  const selected = native.find(({ platform }) => platform === baseline);
  if (selected === undefined) throw foreignPlatformError(candidates.map(({ platform }) => platform));
  if (selected.manifest === undefined) throw new SpecError(selected.problem ?? 'it has no manifest');
  if (name === undefined && !isOnlyImage(selected, catalog)) {
    throw new SpecError(`it contains several images: choose ${listNames(catalog)}`);
  }
  return selected.manifest;
}

/** Whether the catalog has only other names and other platforms of `selected`. */
function isOnlyImage(selected: ListedImage, catalog: Catalog): boolean {
  const isSame = ({ manifest }: ListedImage): boolean => manifest?.digest === selected.manifest?.digest;
  const knownNames = new Set(catalog.filter(isSame).flatMap(({ names }) => names.map(normalize)));
  const isOtherPlatform = ({ platform, names }: ListedImage): boolean =>
    platform !== selected.platform && names.every((name) => knownNames.has(normalize(name)));
  return catalog.every((image) => isSame(image) || isOtherPlatform(image));
}

function listNames(catalog: Catalog): string {
  const all = catalog.flatMap(({ names, digests, manifest }) =>
    names.length > 0 ? names.map(normalize) : (manifest?.digest ?? digests.slice(0, 1)),
  );
  return displayList([...new Set(all)].sort().map(quoted), 'or');
}
