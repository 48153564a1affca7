/**
 * `fs.watch` and `fs.promises.watch`. As with inotify, a watcher follows an inode, and gets the changes that any program
 * on its machine makes. Changes to the real machine's files during a run cause no event.
 */
import { AsyncResource } from 'node:async_hooks';
import { EventEmitter, on } from 'node:events';
import { basename } from 'node:path';
import { Folder, type Node } from '../../../disk/disk.ts';
import { type Incarnation, Ref } from '../../machine/incarnation.ts';
import { reportIgnored } from '../../machine/unmodelled.ts';
import type { FileChange } from './machine-disk.ts';
import { encoded, optionsOf } from './operations.ts';
import { type Path, type SystemCalls, textOf } from './system-calls.ts';

type WatchEvent = readonly [type: 'rename' | 'change', name: string];

export class FSWatcher extends EventEmitter {
  readonly #program: Incarnation;
  readonly #node: Node;
  readonly #name: string;
  readonly #options: { readonly recursive?: boolean; readonly persistent?: boolean; readonly signal?: AbortSignal };
  readonly #ref: Ref;
  readonly #context = new AsyncResource('SimulatedRequest');
  readonly #pending: WatchEvent[] = [];
  /** Undefined once the watcher is closed. */
  #unsubscribe: (() => void) | undefined;

  constructor(program: Incarnation, calls: SystemCalls, path: Path, options: unknown) {
    super();
    this.#program = program;
    this.#node = calls.inode('watch', path);
    this.#name = basename(textOf(path));
    this.#options = optionsOf(options);
    if ('ignore' in this.#options) reportIgnored(program, 'the option ignore of fs.watch');
    const { persistent = true, signal } = this.#options;
    this.#ref = new Ref(program);
    this.#ref.isReferenced = persistent;
    this.#ref.isActive = true;
    this.#unsubscribe = calls.machineDisk.watch(program, (change) => {
      for (const event of this.#eventsFor(change)) this.#enqueue(event);
    });
    if (signal?.aborted) process.nextTick(() => this.close());
    else signal?.addEventListener('abort', () => this.close(), { once: true });
  }

  close(): void {
    if (this.#unsubscribe === undefined) return;
    this.#unsubscribe();
    this.#unsubscribe = undefined;
    this.#ref.isActive = false;
    process.nextTick(() => this.emit('close'));
  }

  ref(): this {
    this.#ref.isReferenced = true;
    return this;
  }

  unref(): this {
    this.#ref.isReferenced = false;
    return this;
  }

  *#eventsFor(change: FileChange): Generator<WatchEvent> {
    if (change.kind !== 'entry' && change.node === this.#node) {
      const { kind, node } = change;
      // libuv calls every event of a folder a rename.
      if (node instanceof Folder || kind === 'moved') yield ['rename', this.#name];
      else {
        yield ['change', this.#name];
        if (kind === 'links' && node.links === 0) yield ['rename', this.#name];
      }
    } else if (this.#node instanceof Folder) yield* this.#eventsIn(this.#node, '', change);
  }

  *#eventsIn(folder: Folder, prefix: string, change: FileChange): Generator<WatchEvent> {
    if (change.kind === 'entry' && change.folder === folder) yield ['rename', prefix + change.name];
    for (const [name, { node }] of folder.entries) {
      if (change.kind === 'modified' && change.node === node)
        yield [node instanceof Folder ? 'rename' : 'change', prefix + name];
      if (this.#options.recursive && node instanceof Folder) yield* this.#eventsIn(node, `${prefix}${name}/`, change);
    }
  }

  /** Like inotify, merges a change with an equal one that has not been delivered yet. */
  #enqueue(event: WatchEvent): void {
    if (event[0] === 'change' && this.#pending.at(-1)?.join() === event.join()) return;
    this.#pending.push(event);
    this.#program.after(0, () => {
      const [type, name] = this.#pending.shift() as WatchEvent;
      if (this.#unsubscribe !== undefined)
        this.#context.runInAsyncScope(() => this.emit('change', type, encoded(name, this.#options)));
    });
  }
}

/** Queues the events that arrive while the loop's body runs, as Node 24 does. */
export async function* watchEvents(
  program: Incarnation,
  calls: SystemCalls,
  path: Path,
  options: unknown,
): AsyncGenerator<object> {
  const watcher = new FSWatcher(program, calls, path, options);
  try {
    for await (const [eventType, filename] of on(watcher, 'change', { signal: optionsOf(options).signal })) {
      yield { eventType, filename };
    }
  } finally {
    watcher.close();
  }
}
