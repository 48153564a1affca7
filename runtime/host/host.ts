/** Hosts one state-machine node in real time, on real files. Used in both processes and containers. */
import type { Body, Message } from '../../node-contract/message.ts';
import type { Description, Event, NodeMachine } from '../../node-contract/node.ts';
import type { Membership, NodeSystem } from '../../node-contract/system.ts';
import type { NodeClock } from './clock.ts';
import { type DiskFaults, syncErrorOf } from './disk-faults.ts';
import { EffectQueue, type EffectSink } from './effects.ts';
import { Storage } from './storage.ts';
import { Timers } from './timers.ts';

/** The callbacks through which a host reports to the program that embeds it. */
export interface HostCallbacks extends EffectSink {
  /** Called when the role, term, primary flag, or members change. `members` is undefined if membership is fixed. */
  described(description: Description, members: readonly string[] | undefined): void;
  /** Called when the disk fails or the node's step throws. The node must not continue. */
  failed(error: unknown): void;
}

export interface HostOptions {
  readonly system: NodeSystem;
  readonly config: unknown;
  readonly id: string;
  readonly nodeIds: readonly string[];
  /** The node's data directory. */
  readonly directory: string;
  readonly clock: NodeClock;
  readonly diskFaults?: DiskFaults;
  readonly callbacks: HostCallbacks;
}

type Machine = NodeMachine<unknown, unknown, Body, Description>;

/** Returns the state machine to run on this disk. Throws if the disk is damaged and the system cannot handle that. */
async function machineFor({ system, config, callbacks }: HostOptions, storage: Storage): Promise<Machine> {
  const { damage } = storage;
  if (damage === undefined) return system;
  const machine = system.onDamagedDisk?.(config);
  if (machine === undefined) {
    throw new Error(`${damage}: the node cannot start, because the unreadable writes may have been acknowledged`);
  }
  callbacks.log(damage);
  if (machine === system) await storage.endAtDamage();
  return machine;
}

export class NodeHost {
  readonly #machine: Machine;
  readonly #clock: NodeClock;
  readonly #callbacks: HostCallbacks;
  readonly #timers: Timers;
  readonly #effects: EffectQueue;
  readonly #state: unknown;
  readonly #membersOf: Membership<Description>['membersOf'] | undefined;
  #lastStatus = '';
  #members: readonly string[] | undefined;
  #failed = false;

  private constructor(options: HostOptions, storage: Storage, machine: Machine) {
    const { config, id, nodeIds, clock, callbacks } = options;
    this.#machine = machine;
    // The replacement machine for a damaged disk has no membership.
    this.#membersOf = machine === options.system ? options.system.membership?.membersOf : undefined;
    this.#clock = clock;
    this.#callbacks = callbacks;
    this.#timers = new Timers(clock, (name) => this.#step({ type: 'timer', nowMs: clock.wallMs(), name }));
    this.#effects = new EffectQueue({
      commit: (writes) => storage.commit(writes),
      timers: this.#timers,
      sink: callbacks,
      syncFailed: (error) => this.#syncFailed(error),
      diskFailed: (error) => this.#fail(error),
    });
    this.#state = machine.create({ id, nodeIds, config });
  }

  /** Loads the durable state, increments the incarnation, and delivers the `start` event. */
  static async start(options: HostOptions): Promise<NodeHost> {
    const storage = await Storage.open(options.directory, options.diskFaults);
    const machine = await machineFor(options, storage);
    if (storage.tornBytes > 0) {
      options.callbacks.log(`the journal ended with ${storage.tornBytes} bytes of a torn record, which were discarded`);
    }
    const host = new NodeHost(options, storage, machine);
    const { incarnation } = storage;
    host.#step({ type: 'start', nowMs: options.clock.wallMs(), incarnation, durable: storage.read() });
    return host;
  }

  receive(message: Message): void {
    this.#step({ type: 'message', nowMs: this.#clock.wallMs(), message });
  }

  #syncFailed(error: unknown): ReturnType<NonNullable<NodeSystem['syncFailed']>> {
    const code = syncErrorOf(error);
    if (code === undefined) return undefined;
    return this.#machine.syncFailed?.(this.#state, { type: 'sync-failed', nowMs: this.#clock.wallMs(), error: code });
  }

  /** Must be called after the clock's rate changes. */
  rescheduleTimers(): void {
    this.#timers.reschedule();
  }

  #step(event: Event): void {
    if (this.#failed) return;
    try {
      const effects = this.#machine.step(this.#state, event);
      // Report the new state before the effects, so that no observer sees an effect first.
      this.#describe();
      this.#effects.perform(effects);
    } catch (error) {
      this.#fail(error);
    }
  }

  #describe(): void {
    const description = this.#machine.describe(this.#state);
    const { role, term, primary } = description;
    const described = `${role} ${term} ${primary}`;
    const members = this.#membersOf?.(description);
    if (described === this.#lastStatus && members === this.#members) return;
    this.#lastStatus = described;
    this.#members = members;
    this.#callbacks.described(description, members);
  }

  #fail(error: unknown): void {
    this.#failed = true;
    this.#timers.clearAll();
    this.#callbacks.failed(error);
  }
}
