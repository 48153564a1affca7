/** `fs.watchFile` and `fs.unwatchFile`, which compare a path's status at intervals of simulated time. */
import { EventEmitter } from 'node:events';
import type { Stats } from 'node:fs';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';
import { nsPerMs } from '../../../../history/time-units.ts';
import { FileError, type Node } from '../../../disk/disk.ts';
import { diskPathOf } from '../../machine/files/paths.ts';
import { Ref } from '../../machine/incarnation.ts';
import type { Program } from '../programs/program.ts';
import { diskOf } from './machine-disk.ts';
import { missingStats, statsOf } from './stats.ts';
import { type Path, textOf } from './system-calls.ts';

type Listener = (current: Stats, previous: Stats) => void;

interface PollOptions {
  readonly interval?: number;
  readonly persistent?: boolean;
  readonly bigint?: boolean;
}

const defaultIntervalMs = 5007;

class StatWatcher extends EventEmitter {
  readonly #program: Program;
  readonly #path: string;
  readonly #options: PollOptions;
  readonly #ref: Ref;
  /** Undefined once the watcher has stopped. */
  #unsubscribe: (() => void) | undefined;
  #node: Node | undefined;
  /** The latest status while the file existed. */
  #previous: Stats;
  /** Whether the next poll has an event. Times alone would hide a second change within one millisecond. */
  #hasChanged: boolean;

  constructor(program: Program, path: string, options: PollOptions) {
    super();
    this.#program = program;
    this.#path = path;
    this.#options = options;
    this.#ref = new Ref(program);
    this.#ref.isReferenced = options.persistent ?? true;
    this.#ref.isActive = true;
    this.#node = this.#find();
    this.#previous = this.#stats();
    this.#hasChanged = this.#node === undefined;
    this.#unsubscribe = diskOf(program.machine).watch(program, (change) => {
      this.#hasChanged ||= (change.kind === 'entry' ? change.folder : change.node) === this.#node;
    });
    program.after(0, () => this.#poll());
  }

  stop(): void {
    if (this.#unsubscribe === undefined) return;
    this.#unsubscribe();
    this.#unsubscribe = undefined;
    this.#ref.isActive = false;
    process.nextTick(() => this.emit('stop'));
  }

  ref(): this {
    this.#ref.isReferenced = true;
    return this;
  }

  unref(): this {
    this.#ref.isReferenced = false;
    return this;
  }

  #poll(): void {
    if (this.#unsubscribe === undefined) return;
    this.#program.after(Math.max(1, this.#options.interval ?? defaultIntervalMs) * nsPerMs, () => this.#poll());
    const node = this.#find();
    if (node === this.#node && !this.#hasChanged) return;
    this.#node = node;
    this.#hasChanged = false;
    const [current, previous] = [this.#stats(), this.#previous];
    if (node !== undefined) this.#previous = current;
    this.emit('change', current, previous);
  }

  #find(): Node | undefined {
    return orUndefined(() => diskOf(this.#program.machine).find(this.#path).node, FileError);
  }

  #stats(): Stats {
    const { bigint } = this.#options;
    if (this.#node === undefined) return missingStats(bigint);
    return statsOf(this.#node, diskOf(this.#program.machine).inodeOf(this.#node), bigint);
  }
}

/** The paths that one program polls. The listeners of a path share a watcher, which has the options of the first. */
export class PolledFiles {
  readonly #program: Program;
  readonly #watchers = new Map<string, StatWatcher>();

  constructor(program: Program) {
    this.#program = program;
  }

  readonly watchFile = (target: Path, first: PollOptions | Listener, second?: Listener): EventEmitter => {
    const [options, listener] = typeof first === 'function' ? [{}, first] : [first, second];
    if (typeof listener !== 'function') {
      throw Object.assign(new TypeError('The "listener" argument must be of type function.'), {
        code: 'ERR_INVALID_ARG_TYPE',
      });
    }
    const path = diskPathOf(this.#program.cwd, textOf(target));
    return getOrInsert(this.#watchers, path, () => new StatWatcher(this.#program, path, options)).on(
      'change',
      listener,
    );
  };

  readonly unwatchFile = (target: Path, listener?: Listener): void => {
    const path = diskPathOf(this.#program.cwd, textOf(target));
    const watcher = this.#watchers.get(path);
    if (listener === undefined) watcher?.removeAllListeners('change');
    else watcher?.off('change', listener);
    if (watcher?.listenerCount('change') !== 0) return;
    watcher.stop();
    this.#watchers.delete(path);
  };
}
