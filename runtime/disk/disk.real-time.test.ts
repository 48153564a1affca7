/** Compares the disk with a model in which all synced changes survive a power failure. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { seeds } from '../../dev/testing/cases.ts';
import { randomStream } from '../../harness/support/random.ts';
import { compareWithModel, type DiskStep, type Files, type Subject } from '../testing/disk-model.ts';
import { Disk, File, FileError, Folder, type Node, writeBacks } from './disk.ts';

const attributes = () => ({ mode: 0, uid: 0, gid: 0, readMs: 0, changedMs: 0 });

type NameStep = Exclude<DiskStep, { readonly do: 'fail-power' | 'sync' | 'write' | 'resize' }>;

function refuse(): never {
  throw new FileError('EINVAL');
}

/** Adapts a Disk to operations on paths. */
class DiskOfPaths implements Subject {
  readonly disk: Disk;
  readonly reorders: boolean;
  readonly #volume = new Folder(attributes());

  constructor(random = undefined) {
    this.disk = new Disk(attributes(), random);
    this.reorders = random !== undefined;
    this.disk.root.set('1', this.#volume);
  }

  find(path: string): Node {
    const names = path.split('/').filter((name) => name !== '');
    return names.reduce<Node>((node, name) => {
      return node instanceof Folder ? node.get(name) : refuse();
    }, this.#volume);
  }

  /** Applies a step. Returns false if the disk rejects it. */
  take(step: DiskStep): boolean {
    try {
      this.#carryOut(step);
      return true;
    } catch (error) {
      if (error instanceof FileError) return false;
      throw error;
    }
  }

  get files(): Files {
    const found = new Map<string, Uint8Array | null>();
    const visit = (folder: Folder, path: string): void => {
      for (const [name, { node }] of folder.entries) {
        found.set(`${path}${name}`, node instanceof File ? contentOf(node) : null);
        if (node instanceof Folder) visit(node, `${path}${name}/`);
      }
    };
    visit(this.#volume, '');
    return new Map([...found].sort(([a], [b]) => (a < b ? -1 : 1)));
  }

  #carryOut(step: DiskStep): void {
    const { disk } = this;
    if (step.do === 'fail-power') disk.failPower(step.isTorn);
    else if (step.do === 'sync') disk.sync(this.find(step.path));
    else if (step.do === 'write') disk.write(this.#file(step.path), step.offset, step.bytes);
    else if (step.do === 'resize') disk.resize(this.#file(step.path), step.size);
    else this.#changeNames(step);
  }

  #changeNames(step: NameStep): void {
    const { disk } = this;
    const [folder, name] = this.#place(step.path);
    if (step.do === 'create') disk.link(folder, name, new File(attributes()));
    else if (step.do === 'make-folder') disk.link(folder, name, new Folder(attributes()));
    else if (step.do === 'unlink') disk.unlink(folder, name);
    else if (step.do === 'remove-folder') disk.removeFolder(folder, name);
    else if (step.do === 'link') disk.link(...this.#place(step.to), this.#file(step.path));
    // The kernel refuses to move a folder into itself.
    else if (`${step.to}/`.startsWith(`${step.path}/`) !== `${step.path}/`.startsWith(`${step.to}/`)) refuse();
    else disk.rename(folder, name, ...this.#place(step.to), true);
  }

  /** Splits a path into its parent folder and its name. */
  #place(path: string): [folder: Folder, name: string] {
    const slash = path.lastIndexOf('/');
    return [this.#folder(path.slice(0, Math.max(0, slash))), path.slice(slash + 1)];
  }

  #folder(path: string): Folder {
    const node = this.find(path);
    return node instanceof Folder ? node : refuse();
  }

  #file(path: string): File {
    const node = this.find(path);
    return node instanceof File ? node : refuse();
  }
}

function contentOf({ content }: File): Uint8Array {
  const bytes = new Uint8Array(content.size);
  content.read(0, bytes);
  return bytes;
}

test('matches the model after random operations', async () => {
  let failures = 0;
  for (const seed of seeds(300)) {
    failures += await compareWithModel(new DiskOfPaths(), randomStream(seed, 'steps'), 60);
  }
  expect(failures).toBeGreaterThan(900);
});

test('leaves only states that the model allows if it reorders writes', async () => {
  let reordered = 0;
  const count = ({ reorderedFiles }) => {
    reordered += reorderedFiles;
  };
  writeBacks.subscribe(count);
  onTestFinished(() => void writeBacks.unsubscribe(count));
  for (const seed of seeds(300)) {
    await compareWithModel(new DiskOfPaths(randomStream(seed, 'disk')), randomStream(seed, 'steps'), 60);
  }
  expect(reordered).toBeGreaterThan(2);
});

describe.each([
  // Each column is the content of `a` after a power failure, or undefined if it does not exist.
  ['ext4', 'new', 'new', 'new', 'new'],
  ['xfs', '', '', 'new', 'new'],
  ['posix', '', 'old', undefined, 'old'],
])('the model %s', (model, renamed, truncated, created, renamedElsewhere) => {
  function survivor(steps: (disk: Disk, volume: Folder, write: (name: string, text: string) => File) => void) {
    const disk = new Disk(attributes());
    disk.model = model;
    const volume = new Folder(attributes());
    disk.root.set('1', volume);
    steps(disk, volume, (name, text) => {
      if (!volume.entries.has(name)) disk.link(volume, name, new File(attributes()));
      const file = volume.get(name);
      disk.resize(file, 0);
      disk.write(file, 0, Buffer.from(text));
      return file;
    });
    disk.failPower();
    return volume.entries.has('a') ? Buffer.from(contentOf(volume.get('a'))).toString() : undefined;
  }

  test('after a rename over a file, and a sync of only the folder', () => {
    const content = survivor((disk, volume, write) => {
      write('a', 'old');
      disk.syncAll();
      write('b', 'new');
      disk.rename(volume, 'b', volume, 'a', true);
      disk.sync(volume);
    });
    expect(content).toBe(renamed);
  });

  test('after an overwrite, and a sync of only a newer file', () => {
    const content = survivor((disk, _, write) => {
      write('a', 'old');
      disk.syncAll();
      write('a', 'new');
      disk.sync(write('b', 'other'));
    });
    expect(content).toBe(truncated);
  });

  test('after a sync of only a new file', () => {
    expect(survivor((disk, _, write) => disk.sync(write('a', 'new')))).toBe(created);
  });

  test.each([false, true])('after a rename of a synced file, with a sync of the folder: %s', (syncsFolder) => {
    const content = survivor((disk, volume, write) => {
      write('a', 'old');
      disk.syncAll();
      disk.sync(write('b', 'new'));
      disk.rename(volume, 'b', volume, 'a', true);
      disk.sync(syncsFolder ? volume : write('c', 'other'));
    });
    expect(content).toBe(syncsFolder ? 'new' : renamedElsewhere);
  });
});
