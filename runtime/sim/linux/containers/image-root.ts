/**
 * The files of a container: an overlay of its image, and its mounts. Owners and modes are virtual (../supervisor/container/). A
 * file that this process creates belongs to root and has its real mode, unless `setOwners` says otherwise.
 */

import { dirname } from 'node:path';
import { getSystemErrorName } from 'node:util';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import type { ContainerMount, Ownership } from '../../../../harness/systems/container-settings.ts';
import type { UnpackedImage } from '../../../../harness/systems/unpacked-image.ts';
import type { StoreEntries } from '../../../disk/store-entries.ts';
import { memoryFolder } from '../../machine/files/simulated-disk.ts';
import {
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from '../checkpoint/taped-files.ts';
import { removeEntry } from '../files/file-access.ts';
import { isAtOrBelow, isBelow, lstatOf } from '../files/resolve-path.ts';
import { RootFolder } from '../files/root-folder.ts';
import { nullTerminated } from '../frames.ts';
import type { Channel } from '../system-call.ts';
import { chooseOrigin } from './image-folders.ts';

/** `enter_image` mounts these in the image. */
const keptFolders = ['/proc', '/dev', '/sys', '/.ftest'];

const rootFolder: Ownership = { user: 0, group: 0, mode: 0o755 };
const temporaryMode = 0o1777;

/** A file that is mounted by itself is copied into memory. */
const boundFileBytesMax = 256e6;

/** Whether the group may write to a checkout differs between machines. `initial_ownership` has the same rule. */
const withoutUmask = (mode: number): number => mode & (mode & 0o002 ? 0o777 : 0o757);

export interface FileStatus extends Ownership {
  /** The time of the last change on the machine's clock. If absent, it stays as it is. */
  readonly modifiedUs?: number;
}

export interface PlacedMount {
  readonly mount: ContainerMount;
  /** The resolved target. */
  readonly path: string;
  /** Another path of the same files, which is writable, and in which no mount hides any. */
  readonly source: string;
}

export class ImageRoot extends RootFolder {
  /** A mount precedes those that are inside it. */
  mounts: readonly PlacedMount[] = [];
  #image: UnpackedImage | undefined;

  constructor(path: string, channel: Channel) {
    super(path, channel);
    channel.send('becomeContainer');
    chmodSync(`${path}/sys`, rootFolder.mode);
    chmodSync(path + memoryFolder, temporaryMode);
  }

  /** Makes an image the root folder. Returns false if it already is. */
  enter(image: UnpackedImage): boolean {
    if (this.#image?.digest === image.digest) return false;
    this.#image = image;
    const layers = this.createLayers(image.root, []);
    for (const folder of ['/root', ...keptFolders.map((each) => `/upper${each}`)])
      mkdirSync(this.path + layers + folder);
    const result = this.mountLayers(image.root, layers, '', image.ownersFile);
    if (result !== 0) {
      throw SpecError.unavailable(
        `cannot mount the image ${image.name} (${getSystemErrorName(result)}): users must be allowed to mount overlayfs, and ${image.root} must be on a local disk; XDG_CACHE_HOME moves it`,
      );
    }
    this.request('enterImage', [layers]);
    this.setOwners([['/', rootFolder]]);
    return true;
  }

  /** Called after each `enter`. A mount that an earlier image had keeps its files. */
  addMounts(mounts: readonly ContainerMount[], store: StoreEntries): void {
    const depthOf = ({ target }: ContainerMount): number => target.split('/').length;
    this.mounts = mounts
      .toSorted((first, second) => depthOf(first) - depthOf(second))
      .map((mount) => {
        const path = this.resolve(mount.target);
        const earlier = this.mounts.find((each) => each.mount.target === mount.target);
        const source = earlier?.source ?? this.#createSource(mount, path, store);
        this.#createMountPoint(path, statSync(this.path + source).isDirectory());
        this.mount([[source, path]]);
        return { mount, path, source };
      });
    const shared = this.mounts.flatMap(({ mount, path }) => (mount.sharedAs === undefined ? [] : path));
    if (shared.length > 0) this.channel.send('sharePaths', [], nullTerminated(...shared));
  }

  /** Returns the innermost mount that has a resolved path. */
  mountAt(path: string): PlacedMount | undefined {
    return this.mounts.findLast((each) => isAtOrBelow(path, each.path));
  }

  /** Called once the simulator has written its own files. */
  protectMounts(includesRoot: boolean): void {
    const paths = this.mounts.flatMap(({ mount, path }) => (mount.isReadOnly ? path : []));
    for (const path of includesRoot ? ['/', ...paths] : paths) this.request('makeReadOnly', [path]);
  }

  /** Empties the folders that Docker creates again at each start. */
  clearMemory(): void {
    const inMemory = this.mounts.filter(({ mount }) => mount.kind === 'memory');
    for (const { path, source } of [{ path: memoryFolder, source: memoryFolder }, ...inMemory]) {
      const place = this.placeOf(source);
      const hasMount = (name: string): boolean =>
        this.mountsBelow(path).some(([, target]) => isAtOrBelow(target, `${path}/${name}`));
      for (const name of readdirSync(place)) if (!hasMount(name)) removeEntry(place, name);
    }
  }

  /** Every volume has a mount already. */
  addVolume(path: string): string {
    return this.resolve(path);
  }

  /** An existing file keeps its owner and its mode. */
  write(path: string, content: string | Uint8Array, mode = 0o644): void {
    const file = this.resolve(path, false);
    const place = this.path + file;
    if (lstatOf(place)?.isFile()) {
      // The folder may have become read-only.
      if (!readFileSync(place).equals(Buffer.from(content))) writeFileSync(place, content);
      return;
    }
    this.createFolder(dirname(file));
    rmSync(place, { force: true });
    writeFileSync(place, content, { flag: 'wx' });
    chmodSync(place, mode);
  }

  override writeScratch(content: string | Uint8Array, mode = 0o644, name?: string): string {
    const path = super.writeScratch(content, mode, name);
    chmodSync(this.path + path, mode);
    return path;
  }

  /** Creates the missing folders of a resolved path. */
  createFolder(path: string, mode = rootFolder.mode): void {
    if (lstatOf(this.path + path) !== undefined) return;
    this.createFolder(dirname(path));
    mkdirSync(this.path + path);
    chmodSync(this.path + path, mode);
  }

  /** A symbolic link may lead into another mount. */
  realPathsOf(path: string): readonly string[] {
    return [false, true].flatMap((followsLast) => {
      const resolved = orUndefined(() => this.resolve(path, followsLast)) ?? path;
      const placed = this.mountAt(resolved);
      return placed?.mount.kind === 'bind' ? placed.mount.source + resolved.slice(placed.path.length) : [];
    });
  }

  placeOfProgram(path: string): string {
    return this.placeOf(path);
  }

  /** Shared files are like those of a file server, which does not fail with this machine. */
  override isOnDisk(path: string): boolean {
    const { kind, sharedAs } = this.mountAt(path)?.mount ?? {};
    return super.isOnDisk(path) && kind !== 'memory' && sharedAs === undefined;
  }

  /** Returns undefined if the file does not exist. Must be called between steps. */
  statusOf(path: string): FileStatus | undefined {
    const text = this.request('describeFile', [path]).payload.toString();
    const [user = 0, group = 0, mode = 0, flag, modifiedUs = 0] = text.split(' ').map(Number);
    return text === '' ? undefined : { user, group, mode, isUnrestricted: flag === 1, modifiedUs };
  }

  /** Must be called between steps. */
  setOwners(files: readonly (readonly [path: string, status: FileStatus])[]): void {
    const words = files.map(
      ([path, { user, group, mode, isUnrestricted, modifiedUs = 0 }]) =>
        `${path}\0${user} ${group} ${mode} ${isUnrestricted ? 1 : 0} ${modifiedUs}`,
    );
    if (words.length > 0) this.request('setOwners', words);
  }

  #createMountPoint(path: string, isFolder: boolean): void {
    const existing = lstatOf(this.path + path);
    if (existing === undefined) {
      try {
        if (isFolder) this.createFolder(path);
        else this.write(path, '');
      } catch (error) {
        if (!['EOVERFLOW', 'EACCES'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
        throw SpecError.unavailable(
          `cannot create ${path} inside a bind mount that belongs to another user: create it in the mounted folder, or run ftest as that user`,
        );
      }
    } else if (existing.isDirectory() !== isFolder) {
      const [source, target] = isFolder ? ['a folder, or a path that does not exist,', 'file'] : ['a file', 'folder'];
      throw SpecError.invalidDefinition(`cannot mount ${source} on the ${target} ${path} of ${this.#image?.name}`);
    }
  }

  #createSource(mount: ContainerMount, path: string, store: StoreEntries): string {
    switch (mount.kind) {
      case 'volume': {
        const origin = chooseOrigin(mount.origins);
        const ownership = { ...(origin?.ownership ?? rootFolder), isUnrestricted: mount.isUnrestricted ?? false };
        const hasFiles = origin?.isEmpty === false;
        return this.#owned(
          hasFiles ? this.#overlayOf(origin.realPath, path, [], origin.ownersFile) : this.#folderFor(path),
          ownership,
        );
      }
      case 'memory': {
        const { mode = temporaryMode } = this.statusOf(path) ?? {};
        return this.#owned(this.#folderFor(path), { ...rootFolder, mode, ...mount.ownership });
      }
      case 'text':
        return this.#owned(this.writeScratch(mount.text), mount.ownership);
      case 'bind':
        return this.#sourceOfBind(mount.source, path, store);
    }
  }

  #sourceOfBind(realPath: string, path: string, store: StoreEntries): string {
    const stats = statSync(realPath);
    // The machine has its own copy of each device that a stack may mount.
    if (stats.isCharacterDevice()) return realPath;
    const ownership = { ...rootFolder, mode: withoutUmask(stats.mode), isUnrestricted: true };
    if (stats.isDirectory()) {
      const hidden = isAtOrBelow(process.cwd(), realPath) ? store.all.filter((each) => isBelow(each, realPath)) : [];
      return this.#owned(this.#overlayOf(realPath, path, hidden), ownership);
    }
    if (stats.size > boundFileBytesMax)
      throw SpecError.unsupported(`cannot mount ${realPath}, because it is larger than 256 MB: mount its folder`);
    return this.#owned(this.writeScratch(readFileSync(realPath)), ownership);
  }

  #folderFor(path: string): string {
    const folder = this.createScratchFolder();
    this.changeFolders.set(path, folder);
    return folder;
  }

  #overlayOf(realFolder: string, path: string, hidden: readonly string[], ownersFile?: string): string {
    const layers = this.createLayers(realFolder, hidden);
    const result = this.mountLayers(realFolder, layers, path, ownersFile);
    if (result === 0) return `${layers}/merged`;
    throw SpecError.unavailable(
      `cannot mount ${realFolder} at ${path} (${getSystemErrorName(result)}): the simulator needs a readable folder that contains no other mount`,
    );
  }

  #owned(path: string, ownership: Ownership): string {
    this.setOwners([[path, ownership]]);
    return path;
  }
}
