/**
 * An independent model of which data a disk preserves. It keeps full copies of all names and contents, whereas the disk
 * uses pages and a journal. Tests apply the same random operations to both. If the disk reorders writes, the model checks
 * that the state after a power failure is one that ext4 allows, and continues from that state.
 */
import type { Random } from '../../harness/support/random.ts';

/** A file system operation. Paths are relative, as in `folder/a`. */
export type DiskStep =
  | { readonly do: 'create' | 'make-folder' | 'unlink' | 'remove-folder' | 'sync'; readonly path: string }
  | { readonly do: 'rename' | 'link'; readonly path: string; readonly to: string }
  | { readonly do: 'write'; readonly path: string; readonly offset: number; readonly bytes: Uint8Array }
  | { readonly do: 'resize'; readonly path: string; readonly size: number }
  | { readonly do: 'fail-power'; readonly isTorn?: boolean };

/** Maps each path to a file's content, or to null for a folder. */
export type Files = ReadonlyMap<string, Uint8Array | null>;

/** Maps each path to an inode number. */
type Names = ReadonlyMap<string, number>;

interface Change {
  /** All names after the change. */
  readonly names: Names;
  readonly concerned: readonly number[];
  /** A file whose content is persisted together with the change. */
  readonly file?: number;
  /** The size to which that file was truncated. */
  readonly size?: number;
}

/** Describes the first difference between two sets of files, or returns undefined if they are equal. */
function differenceOf(found: Files, expected: Files): string | undefined {
  const paths = [...new Set([...found.keys(), ...expected.keys()])].sort();
  const path = paths.find((each) => describe(found.get(each)) !== describe(expected.get(each)));
  return path === undefined
    ? undefined
    : `${path} is ${describe(found.get(path))}, expected ${describe(expected.get(path))}`;
}

/** Describes a path's content, with a file as runs of equal bytes. */
function describe(content: Uint8Array | null | undefined): string {
  if (content === undefined) return 'missing';
  if (content === null) return 'a folder';
  const runs: string[] = [];
  for (let start = 0; start < content.length; ) {
    const end = content.findIndex((byte, at) => at > start && byte !== content[start]);
    const next = end === -1 ? content.length : end;
    runs.push(`${next - start} of ${content[start]}`);
    start = next;
  }
  return `[${runs.join(', ')}]`;
}

const parentOf = (path: string): string => path.slice(0, Math.max(0, path.lastIndexOf('/')));
const isIn = (path: string, folder: string): boolean => path.startsWith(`${folder}/`);

class DiskModel {
  #names: Names = new Map([['', 0]]);
  readonly #contents = new Map<number, Uint8Array>();
  readonly #kept = new Map<number, Uint8Array>();
  #changes: Change[] = [];
  #keptNames: Names = this.#names;
  #next = 1;

  /** The current files, including unsynced changes. */
  get files(): Files {
    const paths = [...this.#names.keys()].filter((path) => path !== '').sort();
    return new Map(paths.map((path) => [path, this.#contents.get(this.#names.get(path) as number) ?? null]));
  }

  /** Applies a step. Returns false, without any change, if a file system would reject it. */
  take(step: DiskStep): boolean {
    if (step.do === 'fail-power') {
      this.#failPower();
      return true;
    }
    const id = this.#names.get(step.path);
    if (step.do === 'create' || step.do === 'make-folder') return this.#make(step.path, step.do === 'create');
    if (id === undefined) return false;
    const content = this.#contents.get(id);
    const names = new Map(this.#names);
    const parent = this.#names.get(parentOf(step.path)) as number;
    switch (step.do) {
      case 'sync':
        this.#sync(id);
        return true;
      case 'write': {
        if (content === undefined) return false;
        const written = new Uint8Array(Math.max(content.length, step.offset + step.bytes.length));
        written.set(content);
        written.set(step.bytes, step.offset);
        this.#contents.set(id, written);
        return true;
      }
      case 'resize': {
        if (content === undefined) return false;
        const resized = new Uint8Array(step.size);
        resized.set(content.subarray(0, step.size));
        this.#contents.set(id, resized);
        if (step.size < content.length) this.#changes.push({ names, concerned: [id], file: id, size: step.size });
        return true;
      }
      case 'unlink':
      case 'remove-folder': {
        const isFile = content !== undefined;
        if (isFile !== (step.do === 'unlink') || [...names.keys()].some((path) => isIn(path, step.path))) return false;
        names.delete(step.path);
        this.#change({ names, concerned: [id, parent] });
        return true;
      }
      case 'link': {
        const folder = this.#folder(parentOf(step.to));
        if (content === undefined || folder === undefined || names.has(step.to)) return false;
        names.set(step.to, id);
        this.#change({ names, concerned: [id, folder] });
        return true;
      }
      default:
        return this.#rename(id, step.path, step.to);
    }
  }

  /** Makes the files durable if a power failure that reorders writes may leave them. Otherwise changes nothing. */
  acceptReordered(found: Files, isTorn: boolean): void {
    const candidates = [this.#keptNames, ...(isTorn ? this.#changes.map(({ names }) => names) : [])];
    const fits = (id: number | undefined, content: Uint8Array | null): boolean => {
      if (id === undefined || this.#contents.has(id) !== (content !== null)) return false;
      return content === null || this.#maySurvive(id, content, isTorn);
    };
    const names = candidates.find(
      (each) => each.size === found.size + 1 && [...found].every(([path, content]) => fits(each.get(path), content)),
    );
    if (names === undefined) return;
    this.#keptNames = names;
    for (const [path, content] of found) if (content !== null) this.#kept.set(names.get(path) as number, content);
  }

  #maySurvive(id: number, found: Uint8Array, isTorn: boolean): boolean {
    const [old, latest] = [this.#kept.get(id) ?? new Uint8Array(), this.#contents.get(id) as Uint8Array];
    const truncatedTo = Math.min(...this.#changes.flatMap(({ file, size }) => (file === id ? (size ?? []) : [])));
    if (isTorn) {
      if (found.length < Math.min(old.length, truncatedTo) || found.length > Math.max(old.length, latest.length))
        return false;
      return found.every(
        (byte, at) => byte === (old[at] ?? 0) || byte === latest[at] || (byte === 0 && at >= truncatedTo),
      );
    }
    for (let start = 0; start < found.length; start += 4096) {
      const end = Math.min(start + 4096, found.length);
      const equals = (version: Uint8Array): boolean =>
        Buffer.compare(found.subarray(start, end), version.subarray(start, end)) === 0;
      if (!equals(old) && !(end <= truncatedTo && equals(latest))) return false;
    }
    return found.length === old.length;
  }

  #make(path: string, isFile: boolean): boolean {
    const folder = this.#folder(parentOf(path));
    if (folder === undefined || this.#names.has(path)) return false;
    const id = this.#next++;
    if (isFile) this.#contents.set(id, new Uint8Array());
    this.#change({ names: new Map([...this.#names, [path, id]]), concerned: [id, folder] });
    return true;
  }

  #rename(id: number, from: string, to: string): boolean {
    const folder = this.#folder(parentOf(to));
    const replaced = this.#names.get(to);
    if (folder === undefined || isIn(to, from) || isIn(from, to)) return false;
    if (replaced === id) return true;
    const isFile = this.#contents.has(id);
    if (replaced !== undefined && this.#contents.has(replaced) !== isFile) return false;
    if ([...this.#names.keys()].some((path) => isIn(path, to))) return false;
    const names = new Map([...this.#names].filter(([path]) => path !== to));
    for (const [path, each] of this.#names) {
      if (path !== from && !isIn(path, from)) continue;
      names.delete(path);
      names.set(`${to}${path.slice(from.length)}`, each);
    }
    const parent = this.#names.get(parentOf(from)) as number;
    const concerned = [id, parent, folder, ...(replaced === undefined ? [] : [replaced])];
    this.#change(replaced !== undefined && isFile ? { names, concerned, file: id } : { names, concerned });
    return true;
  }

  #folder(path: string): number | undefined {
    const id = this.#names.get(path);
    return id === undefined || this.#contents.has(id) ? undefined : id;
  }

  #change(change: Change): void {
    this.#names = change.names;
    this.#changes.push(change);
  }

  #sync(id: number): void {
    const last = this.#changes.findLastIndex(({ concerned }) => concerned.includes(id));
    for (const { names, file } of this.#changes.splice(0, last + 1)) {
      this.#keptNames = names;
      if (file !== undefined) this.#keep(file);
    }
    if (this.#contents.has(id)) this.#keep(id);
  }

  #keep(file: number): void {
    this.#kept.set(file, this.#contents.get(file) as Uint8Array);
  }

  #failPower(): void {
    this.#names = this.#keptNames;
    this.#changes = [];
    for (const id of this.#contents.keys()) this.#contents.set(id, this.#kept.get(id) ?? new Uint8Array());
  }
}

const names = ['a', 'b', 'c', 'folder', 'folder/a', 'folder/b', 'folder/inner', 'folder/inner/a'];

/** With these, a file often has several dirty pages. */
const fewNames = ['a', 'a', 'a', 'b'];

/** Offsets around the boundaries of pages and sectors. */
const places = [0, 1, 500, 511, 4095, 4096, 4097, 9000];

function drawStep(random: Random, names: readonly string[]): DiskStep {
  const path = random.pick(names);
  const kinds = ['create', 'create', 'make-folder', 'write', 'write', 'write', 'resize', 'rename', 'rename'] as const;
  const kind = random.pick([
    ...kinds,
    'link',
    'unlink',
    'remove-folder',
    'sync',
    'sync',
    'sync',
    'fail-power',
  ] as const);
  switch (kind) {
    case 'rename':
    case 'link':
      return { do: kind, path, to: random.pick(names) };
    case 'write': {
      const bytes = new Uint8Array(random.pick([1, 10, 600, 5000])).fill(random.between(1, 255));
      return { do: kind, path, offset: random.pick(places), bytes };
    }
    case 'resize':
      return { do: kind, path, size: random.pick(places) };
    case 'fail-power':
      return { do: kind };
    default:
      return { do: kind, path: kind === 'sync' && random.chance(1, 4) ? '' : path };
  }
}

/** A file system to compare with the model. */
export interface Subject {
  /** Applies a step. Returns false if the file system rejects it. */
  take(step: DiskStep): boolean | Promise<boolean>;
  readonly files: Files;
  /** Whether its power failures may keep unsynced data. The last one is then a torn write. */
  readonly reorders?: boolean;
}

/**
 * Applies `count` random steps to the subject and the model, and throws if they differ. Returns the number of power
 * failures.
 */
export async function compareWithModel(subject: Subject, random: Random, count: number): Promise<number> {
  const model = new DiskModel();
  const steps: string[] = [];
  let failures = 0;
  for (let i = 0; i < count; i++) {
    const step =
      i === count - 1
        ? ({ do: 'fail-power', isTorn: subject.reorders === true } as const)
        : drawStep(random, subject.reorders ? fewNames : names);
    steps.push(
      JSON.stringify({ ...step, ...('bytes' in step ? { bytes: `${step.bytes.length} of ${step.bytes[0]}` } : {}) }),
    );
    const found = await subject.take(step);
    if (step.do === 'fail-power' && subject.reorders) model.acceptReordered(subject.files, step.isTorn === true);
    const expected = model.take(step);
    const difference =
      found !== expected
        ? `the last step was unexpectedly ${found ? 'accepted' : 'rejected'}`
        : step.do === 'fail-power'
          ? differenceOf(subject.files, model.files)
          : undefined;
    if (difference !== undefined) throw new Error(`${difference}, after\n${steps.join('\n')}`);
    if (step.do === 'fail-power') failures++;
  }
  return failures;
}
