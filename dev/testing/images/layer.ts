/** Describes an image layer. Files are read only when it is packed, so that a cached image is cheap to look up. */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path/posix';
import type { Headers } from 'tar-stream';
import { archiveOf } from '../../../runtime/real/docker/tar.ts';

/** The creation time of every image, and the modification time of every generated file. */
export const created = new Date('2024-01-01T00:00:00Z');

export interface Content {
  /** A text that changes whenever the bytes do. */
  readonly identity: string;
  read(): Buffer;
}

type Attributes = Omit<Headers, 'name'>;

export function machineFile(path: string): Content {
  const { size, mtimeMs } = statSync(path);
  return { identity: `${path} ${size} ${mtimeMs}`, read: () => readFileSync(path) };
}

/** All paths are absolute. Missing parent folders are added, and a later entry replaces an earlier one. */
export class Layer {
  readonly #entries = new Map<string, { readonly header: Headers; readonly content: Content | undefined }>();

  folder(path: string, mode = 0o755, uid = 0, gid = uid): this {
    return this.#add(path, { type: 'directory', mode, uid, gid });
  }

  file(path: string, source: string | Content, mode = 0o644, uid = 0, gid = uid): this {
    const content = typeof source === 'string' ? { identity: source, read: () => Buffer.from(source) } : source;
    return this.#add(path, { mode, uid, gid }, content);
  }

  symlink(path: string, target: string): this {
    return this.#add(path, { type: 'symlink', linkname: target, mode: 0o777 });
  }

  hardLink(path: string, target: string): this {
    return this.#add(path, { ...this.#entries.get(target)?.header, type: 'link', linkname: target.slice(1) });
  }

  /** Copies a file and keeps its modification time, which Python's bytecode files depend on. */
  copy(from: string, to = from): this {
    const { mode, mtime } = statSync(from);
    return this.#add(to, { mode: mode & 0o100 ? 0o755 : 0o644, mtime }, machineFile(from));
  }

  /** Copies a folder, following links, together with the libraries that its shared objects need. */
  tree(folder: string, excluded?: RegExp): this {
    const files = filesBelow(folder, excluded);
    for (const path of files) this.copy(path);
    return this.librariesOf(...files.filter((path) => path.endsWith('.so')));
  }

  programs(...paths: readonly string[]): this {
    for (const path of paths) this.copy(path);
    return this.librariesOf(...paths);
  }

  /** Copies shared libraries into /usr, to which /lib and /lib64 must be linked as in Debian. */
  librariesOf(...programs: readonly string[]): this {
    // The exit code is ignored because ldd fails for scripts and static programs, which need no libraries.
    const { stdout, error } = spawnSync('ldd', programs, { encoding: 'utf8', env: { PATH: process.env.PATH } });
    if (error !== undefined) throw error;
    for (const path of new Set(stdout.match(/\/\S+(?= \(0x)/g))) {
      this.copy(path, resolve(path).replace(/^\/lib/, '/usr/lib'));
    }
    return this;
  }

  get identity(): string {
    return JSON.stringify([...this.#entries.values()]);
  }

  pack(): Promise<Buffer> {
    const entries = [...this.#entries.values()];
    return archiveOf(entries.map(({ header, content }) => ({ header, ...(content && { content: content.read() }) })));
  }

  #add(path: string, attributes: Attributes, content?: Content): this {
    const parent = dirname(path);
    if (parent !== '/' && !this.#entries.has(parent)) this.folder(parent);
    const name = path.slice(1) + (attributes.type === 'directory' ? '/' : '');
    this.#entries.set(path, { header: { mtime: created, ...attributes, name }, content });
    return this;
  }
}

function filesBelow(path: string, excluded?: RegExp): readonly string[] {
  if (excluded?.test(path) || !existsSync(path)) return [];
  if (!statSync(path).isDirectory()) return [path];
  const names = readdirSync(path).sort();
  return names.flatMap((name) => filesBelow(join(path, name), excluded));
}
