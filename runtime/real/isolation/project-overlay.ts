/**
 * Covers the project with a private view, so that no command can change its real files. Usually the view is one overlay. An overlay
 * does not show the mounts below its folder, so such a folder is rebuilt: its files are copied, and each subfolder is covered by
 * itself. A folder for which the kernel refuses an overlay is copied. See Documentation/filesystems/overlayfs.rst in Linux.
 */

import { constants, lstatSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { copyFile, mkdir, readdir, readlink, symlink, utimes } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { SpecError } from '../../../harness/diagnostics/bad-input.ts';
import { depthInRepository } from '../../../harness/support/repository.ts';
import { displayText } from '../../../history/display.ts';
import type { Layer } from './changed-files.ts';
import type { Namespaces } from './namespaces.ts';

const copiedGibibytesMax = 4;

/** The real path is not among the options, because it may contain their separators. Without `volatile`, unmounting syncs the disk. */
const mountOverlay = `cd "$1"
ln -s "$2" lower; mkdir -m "$4" upper; mkdir work
mount -n -t overlay -o lowerdir=lower,upperdir=upper,workdir=work,userxattr,volatile overlay "$3"
chmod -R u+rwx work`;

/** In a container, the temporary folder is usually on overlayfs, which cannot be an upper layer. */
const mountOverlayInMemory = `mount -n -t tmpfs tmpfs "$1"\n${mountOverlay}`;

const bind = 'mount -n --rbind "$1" "$2"';

export interface OverlaySetting {
  /** A temporary folder, which the caller removes. It stays shared with ftest, even if it is inside the project. */
  readonly folder: string;
  readonly signal: AbortSignal;
  announce(message: string): void;
}

/** Returns the top of the working folder's repository. One that tracks a whole home folder is not a project. */
export function projectRoot(): string {
  const top = resolve('../'.repeat(depthInRepository('.') ?? 0));
  const root = [homedir(), '/'].includes(top) ? process.cwd() : top;
  if (root === '/') throw SpecError.unsupported('ftest cannot protect the files in /: move the project to a folder');
  return root;
}

const mountPoints = (): readonly string[] =>
  readFileSync('/proc/self/mountinfo', 'utf8')
    .split('\n')
    .flatMap((line) => line.split(' ')[4] ?? [])
    .map((path) => path.replace(/\\(\d{3})/g, (_, code) => String.fromCharCode(Number.parseInt(code, 8))));

/** The command could not read such an entry either. */
function skipUnreadable(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EACCES' && error.code !== 'ENOENT') throw error;
}

export class ProjectOverlay {
  /** The folders that receive the changes. */
  readonly layers: Layer[] = [];
  readonly #root = projectRoot();
  readonly #namespaces: Namespaces;
  readonly #setting: OverlaySetting;
  readonly #shared: string;
  readonly #own: string;
  readonly #boundaries: readonly string[];
  #overlayCount = 0;
  #copiedBytes = 0;

  constructor(namespaces: Namespaces, setting: OverlaySetting) {
    this.#namespaces = namespaces;
    this.#setting = setting;
    this.#shared = realpathSync(setting.folder);
    this.#own = join(this.#shared, 'project');
    this.#boundaries = [...mountPoints(), this.#shared];
  }

  async mount(): Promise<void> {
    const view = this.#viewOf(this.#root);
    await mkdir(this.#own, { mode: 0o700 });
    this.layers.push({ folder: view, realFolder: this.#root });
    await this.#cover(this.#root, true);
    if (this.#shared.startsWith(`${this.#root}/`))
      await this.#namespaces.script(bind, this.#shared, this.#viewOf(this.#shared));
    await this.#namespaces.script(bind, view, this.#root);
  }

  #viewOf(path: string): string {
    return join(this.#own, 'view', path.slice(this.#root.length));
  }

  async #cover(folder: string, mayOverlay: boolean): Promise<void> {
    this.#setting.signal.throwIfAborted();
    await mkdir(this.#viewOf(folder));
    if (folder === this.#shared) return;
    const entries = await readdir(folder, { withFileTypes: true });
    const hasMounts = this.#boundaries.some((path) => path.startsWith(`${folder}/`));
    if (mayOverlay && !hasMounts && (await this.#tryOverlay(folder))) return;
    for (const entry of entries) {
      const path = join(folder, entry.name);
      await (entry.isDirectory() ? this.#cover(path, hasMounts) : this.#copy(path)).catch(skipUnreadable);
    }
  }

  async #tryOverlay(realFolder: string): Promise<boolean> {
    const parent = join(this.#own, String(++this.#overlayCount));
    const args = [parent, realFolder, this.#viewOf(realFolder), (statSync(realFolder).mode & 0o777).toString(8)];
    const namespaces = this.#namespaces;
    await mkdir(parent);
    try {
      await namespaces.script(mountOverlay, ...args).catch(() => namespaces.script(mountOverlayInMemory, ...args));
    } catch (error) {
      const [reason] = (error as Error).message.split('\n');
      this.#setting.announce(displayText(`copying ${realFolder}, because its overlay failed with: ${reason}`));
      return false;
    }
    this.layers.push({ folder: `/proc/${namespaces.processId}/root${parent}/upper`, realFolder });
    return true;
  }

  async #copy(path: string): Promise<void> {
    const [stats, copy] = [lstatSync(path), this.#viewOf(path)];
    if (stats.isSymbolicLink()) await symlink(await readlink(path), copy);
    if (!stats.isFile()) return;
    this.#copiedBytes += stats.size;
    if (this.#copiedBytes > copiedGibibytesMax * 2 ** 30)
      throw SpecError.unsupported(
        `ftest would have to copy more than ${copiedGibibytesMax} GiB of ${displayText(this.#root)} to protect its files: use a smaller checkout, or one without mounts on a system that lets users mount overlayfs`,
      );
    await copyFile(path, copy, constants.COPYFILE_FICLONE);
    await utimes(copy, stats.atimeMs / 1000, stats.mtimeMs / 1000);
  }
}
