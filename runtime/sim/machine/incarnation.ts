/** The simulated machines, and the incarnations of the programs that run on them. */
import { AsyncResource } from 'node:async_hooks';
import type { Random } from '../../../harness/support/random.ts';
import type { BoundAddress } from '../../../harness/systems/reach.ts';
import { nsPerMs } from '../../../history/time-units.ts';
import { type Attachment, isInSubnet, type Subnet } from '../../pods/attachments.ts';
import { NodeClock } from '../timed/clock.ts';
import { clientLatency } from '../timed/latency.ts';
import type { Failpoints } from './failpoints.ts';
import type { DatabaseEntrance } from './network/entrances.ts';
import type { World } from './world.ts';

/** A slowed machine runs for a part of each such period, as under a CPU quota. */
const throttlePeriodNs = 100 * nsPerMs;

/** `realFile` is the file to which `id` resolves on the real disk, if any. */
export type ModuleCheck = (module: { id: string; from: string; realFile?: string | undefined }) => void;

/** A host with an address and clocks. It outlives the programs that run on it. */
export class Machine {
  readonly world: World;
  readonly id: string;
  /** The first of its addresses. */
  readonly address: string;
  /** One for each of its interfaces, with its own address. */
  readonly subnets: readonly Subnet[];
  /** Empty unless it is a container of a stack. */
  readonly attachments: readonly (Attachment & { readonly subnet: Subnet })[];
  /** The name that native programs find with uname(2). */
  hostName: string;
  readonly clock = new NodeClock(0, 0);
  /** A machine without power neither answers nor resets connections. */
  hasPower = true;
  speedPercent = 100;
  /** Called after a clock fault. */
  onClockChange: (() => void) | undefined;
  /** Set if the machine replaces an outside service. */
  standIn: { readonly host: string; readonly protocol: 'http' | 'smtp' } | undefined;
  /** Set if the machine is a database that accepts any address and login. */
  entrance: DatabaseEntrance | undefined;
  /** Set if the connections of other machines to one port go to another listener. */
  forwarding: { readonly port: number; readonly to: BoundAddress } | undefined;
  /** The paths of the files of the project that the machine has, although the real disk lacks them. */
  generatedFiles: ReadonlySet<string> = new Set();
  /** Called before the simulator for Node.js loads a module. It throws if that is one of the generated files. */
  checkModule: ModuleCheck | undefined;
  /** A folder with the modules that Python has compiled in an earlier run of the application. */
  pythonBytecode: string | undefined;
  /** Set in a container. Returns the real path of the file of which one of its own is a copy. */
  projectFileOf: ((path: string) => string | undefined) | undefined;
  /** Set if the machine is a server's node. */
  failpoints: Failpoints | undefined;
  starts = 0;
  /** The number of TCP segments that it has sent to other machines. */
  sentSegments = 0;

  /** @param defaultAddress Its address on all networks that declare no subnet. */
  constructor(world: World, id: string, defaultAddress: string, attachments: readonly Attachment[] = []) {
    this.world = world;
    this.id = this.hostName = id;
    const defaultSubnet = { address: defaultAddress, prefixLength: 16 };
    this.attachments = attachments.map((each) => ({ ...each, subnet: each.subnet ?? defaultSubnet }));
    this.subnets =
      attachments.length === 0 ? [defaultSubnet] : [...new Set(this.attachments.map(({ subnet }) => subnet))];
    this.address = this.subnets[0]!.address;
  }

  hasAddress(address: string): boolean {
    return this.subnets.some((subnet) => subnet.address === address);
  }

  /** Returns the address from which it sends to another machine. */
  sourceFor(destination: string): string {
    const routes = this.subnets.length === 1 ? [] : this.subnets.filter((subnet) => isInSubnet(destination, subnet));
    return routes.sort((first, second) => second.prefixLength - first.prefixLength)[0]?.address ?? this.address;
  }
}

/** A pending timer, or a wait with a timeout. */
export interface ProgramTimer {
  /** The same for the successive timers of one thread or one function. */
  readonly id: string;
  /** Negative if it is overdue. */
  readonly leftNs: number;
  readonly lengthNs: number;
  /** Set if it does not keep a Node.js program alive. */
  readonly isUnreferenced?: boolean;
}

/** A view from outside of the Linux processes on a machine. */
export interface ProcessTable {
  /** The functions to call whenever the processes have run. */
  readonly afterStep: Set<() => void>;
  /** Returns the command line that `ps` would show. Throws if the process has ended. */
  titleOf(pid: number): string;
  /** Returns the command lines of all processes. */
  titles(): readonly string[];
  timers(): readonly ProgramTimer[];
  /** Lets the overdue waits of child processes end before those of their parents. */
  delayParents(): void;
}

/** One process, from its start to its exit. Its code runs only in its own events. */
export class Incarnation {
  readonly machine: Machine;
  readonly world: World;
  /** The program's source of random numbers. */
  readonly random: Random;
  /** Decides how long I/O takes. It is separate so that a call to `Math.random` does not change the timing. */
  readonly timing: Random;
  readonly startedNs: number;
  isAlive = true;
  /** Whether its events run only the simulator's own code, on behalf of native programs. */
  isNative = false;
  /** The number of sockets and requests that keep the process from exiting. */
  refs = 0;
  /** Whether it has TLS or HTTP/2 sessions, whose native code finishes its work in later turns of the real loop. */
  hasNativeStreams = false;
  /** The simulated time until which the program computes or sleeps. */
  busyUntilNs = 0;
  /** The number of clock readings in the current event. */
  clockReads = 0;
  /** Handles an uncaught exception or an unhandled rejection. */
  onError: (error: unknown, promise?: Promise<unknown>) => void = (error) => this.world.fail(error);
  /** Called after each event that leaves `refs` at 0. */
  onIdle: (() => void) | undefined;
  /** The events that came due during a pause. Undefined if the process is not paused. */
  backlog: (() => void)[] | undefined;
  /** Undefined unless the program is native. */
  processes: ProcessTable | undefined;
  /** Set for a node's own programs, but not for its health checks and test commands. */
  failpoints: Failpoints | undefined;
  #pausedAtNs: number | undefined;
  /** The total length of the pauses that have ended. */
  #pausedNs = 0;
  readonly #releasers = new Set<() => void>();
  readonly #state = new Map<unknown, unknown>();

  constructor(machine: Machine) {
    const { world } = machine;
    const name = `${machine.id} ${++machine.starts}`;
    this.machine = machine;
    this.world = world;
    this.random = world.randomStream(`random ${name}`);
    this.timing = world.randomStream(`timing ${name}`);
    this.startedNs = machine.clock.monotonicNs(world.now);
    world.incarnations.add(this);
  }

  /** The simulated time, including the time that this event has spent so far. */
  get now(): number {
    return Math.max(this.world.now, this.busyUntilNs);
  }

  /** A clock that stops during pauses. */
  get unpausedNs(): number {
    return (this.#pausedAtNs ?? this.world.now) - this.#pausedNs;
  }

  /** The first time, from now on, at which the process can handle an event. */
  get readyAt(): number {
    const { now } = this;
    const { speedPercent } = this.machine;
    if (speedPercent === 100) return now;
    const phase = now % throttlePeriodNs;
    return phase < (throttlePeriodNs * speedPercent) / 100 ? now : now - phase + throttlePeriodNs;
  }

  /** Schedules an event. It does not keep the process alive. */
  after(delayNs: number, work: () => void): void {
    this.world.at(this.now + delayNs, this, work);
  }

  /**
   * Completes a request to the thread pool or the kernel, in the caller's async context. By default the delay is
   * random, so that concurrent requests complete in any order.
   */
  complete(work: () => void, delayNs = clientLatency.sample(this.timing)): void {
    const context = new AsyncResource('SimulatedRequest');
    this.refs++;
    this.after(delayNs, () => {
      this.refs--;
      context.runInAsyncScope(work);
    });
  }

  /** Calls the program, unless it has ended, and handles what it throws. */
  call(work: (...args: never[]) => unknown, args: readonly unknown[] = []): void {
    if (!this.isAlive) return;
    try {
      work(...(args as never[]));
    } catch (error) {
      this.threw(error);
    }
  }

  threw(error: unknown, promise?: Promise<unknown>): void {
    if (this.isAlive) this.onError(error, promise);
  }

  /** Returns the state that `create` makes once for each incarnation. */
  stateOf<State>(create: (incarnation: Incarnation) => State): State {
    if (!this.#state.has(create)) this.#state.set(create, create(this));
    return this.#state.get(create) as State;
  }

  /**
   * Registers what to release once the process has ended, and returns a function that unregisters it. `release` runs in
   * a last event, in which the program's code has no effects.
   */
  onEnd(release: () => void): () => void {
    this.#releasers.add(release);
    return () => void this.#releasers.delete(release);
  }

  pause(): void {
    this.backlog ??= [];
    this.#pausedAtNs ??= this.world.now;
  }

  resume(): void {
    const { backlog = [] } = this;
    this.backlog = undefined;
    this.#pausedNs = this.world.now - this.unpausedNs;
    this.#pausedAtNs = undefined;
    for (const work of backlog) this.after(0, work);
  }

  /** Ends the process at once. Its pending events and ticks are dropped. */
  end(): void {
    if (!this.isAlive) return;
    this.isAlive = false;
    this.backlog = undefined;
    this.world.incarnations.delete(this);
    this.world.ended.push(this);
  }

  /** Releases everything that Node would otherwise hold forever, and with it the whole run. */
  release(): void {
    for (const release of this.#releasers) {
      try {
        release();
      } catch {
        // Closing a session can call the program's listeners, which may throw.
      }
    }
    this.#releasers.clear();
    this.#state.clear();
    this.onIdle = undefined;
    this.onError = () => {};
  }
}

/** Whether a socket or a stream keeps its process alive. */
export class Ref {
  readonly #owner: Incarnation;
  #isActive = false;
  #isReferenced = true;

  constructor(owner: Incarnation) {
    this.#owner = owner;
  }

  /** Set while the handle listens or reads. */
  set isActive(isActive: boolean) {
    this.#set(isActive, this.#isReferenced);
  }

  /** Cleared by `unref`. */
  set isReferenced(isReferenced: boolean) {
    this.#set(this.#isActive, isReferenced);
  }

  get isReferenced(): boolean {
    return this.#isReferenced;
  }

  #set(isActive: boolean, isReferenced: boolean): void {
    this.#owner.refs += Number(isActive && isReferenced) - Number(this.#isActive && this.#isReferenced);
    this.#isActive = isActive;
    this.#isReferenced = isReferenced;
  }
}
