/**
 * The links between machines.
 *
 * Fault model: partitions, loss, delays, and rate limits apply to each packet on a one-way link between two nodes. TCP
 * turns partitions and loss into retransmissions (connection.ts), and UDP loses the datagram. A client's links and the
 * loopback interface are never affected.
 */
import type {
  ConnectionFault,
  ConnectionHits,
  FaultNeeding,
  FaultOf,
  Link,
  SimulatedConnectionFault,
} from '../../../../harness/spec/fault.ts';
import type { Random } from '../../../../harness/support/random.ts';
import { nsPerMs } from '../../../../history/time-units.ts';
import type { GateControl, GateOptions } from '../../../holds/gates.ts';
import type { Proxies } from '../../../pods/hosting.ts';
import type { Delay } from '../../../pods/peer-link.ts';
import type { PodNetwork } from '../../../pods/pod.ts';
import { clientLatency, networkLatency } from '../../timed/latency.ts';
import { refuseHost } from '../escapes.ts';
import type { Incarnation, Machine } from '../incarnation.ts';
import type { World } from '../world.ts';
import { SimulatedGates } from './gated-inbox.ts';
import type { Segment } from './outbox.ts';
import { ConnectionDelay, type Flow } from './slow-connections.ts';

export const loopbackNs = 20_000;

/** A one-way link. Each has its own random stream, so that traffic on one does not change the timing of another. */
export class OneWayLink {
  readonly random: Random;
  isBlocked = false;
  lossPercent = 0;
  delay: Delay | undefined;
  /** The longest further delay of a packet, if this is a machine's link to itself. */
  loopbackDelayNsMax = 0;
  bitsPerSecond: number | undefined;
  /** The time at which the queue of the rate limit is empty. */
  idleAtNs = 0;
  /** The faults of the connections that were opened in this direction. */
  faults: { [F in ConnectionFault['f']]?: FaultOf<F> } = {};
  /** The connections that were opened in this direction, each as the function that resets it. */
  readonly resets = new Set<() => void>();
  /** The connections that have carried data in this direction, whichever end opened them. */
  readonly flows = new Set<Flow>();
  connectionDelay: ConnectionDelay | undefined;
  readonly #from: Machine;
  readonly #to: Machine;
  /** The segments that were sent in the present instant, or that a busy program will send after it. */
  readonly #departing: { readonly segment: Segment; readonly atNs: number }[] = [];

  constructor(from: Machine, to: Machine) {
    this.#from = from;
    this.#to = to;
    this.random = from.world.randomStream(`link ${from.id} ${to.id}`);
  }

  /** Returns the time at which a packet that is sent at `now` arrives, unless it is lost or the rate is limited. */
  arrivalOf(now: number): number {
    const [from, to, { random, delay }] = [this.#from, this.#to, this];
    if (from === to) return now + loopbackNs + (this.loopbackDelayNsMax && random.below(this.loopbackDelayNsMax));
    const clients = from.world.harness.machine;
    if (from === clients || to === clients) return now + clientLatency.sample(random);
    const jitterUs = Math.round(1000 * (delay?.jitterMs ?? 0));
    const delayNs = delay
      ? Math.round(delay.timeMs * nsPerMs) + 1000 * (random.between(0, 2 * jitterUs) - jitterUs)
      : 0;
    return now + Math.max(0, delayNs) + networkLatency.sample(random);
  }

  departs(segment: Segment, atNs: number): void {
    const departing = this.#departing;
    while (departing.length > 0 && departing[0]!.atNs < this.#from.world.now) departing.shift();
    departing.push({ segment, atNs });
  }

  /** A delay also applies to what was sent in the instant in which it begins, so that a trigger can hold a request back. */
  beginDelay(delay: Delay): void {
    for (const { segment, atNs } of this.delay === undefined ? this.#departing : []) {
      if (atNs >= this.#from.world.now) segment.arrivesAt += Math.round(delay.timeMs * nsPerMs);
    }
    this.delay = delay;
  }

  /** Queues bytes at the rate limit, and returns the time at which they have passed it. */
  enqueue(now: number, bytes: number): number {
    if (this.bitsPerSecond === undefined) return now;
    this.idleAtNs = Math.max(now, this.idleAtNs) + Math.ceil((bytes * 8e9) / this.bitsPerSecond);
    return this.idleAtNs;
  }

  /** Decides whether a packet gets through. */
  delivers(): boolean {
    if (this.isBlocked || !this.#to.hasPower) return false;
    return this.lossPercent === 0 || !this.rollPercent(this.lossPercent);
  }

  rollPercent(percent: number): boolean {
    return this.random.below(100_000) < percent * 1000;
  }
}

export class Links implements PodNetwork, Proxies {
  /** A write of up to this size always arrives in one piece. */
  unsplitBytesMax = 1;
  /** Whether an address outside the cluster leads to the sender's own machine, instead of ending the run. */
  isEveryAddressLocal = false;
  /** The connections that wait to be reset because a response was lost. */
  readonly silenced = new Set<() => void>();
  gates: SimulatedGates | undefined;
  readonly #world: World;
  readonly #byId = new Map<string, Machine>();
  /** The replicas of a service share its name. */
  readonly #byName = new Map<string, readonly Machine[]>();
  readonly #links = new Map<Machine, Map<Machine, OneWayLink>>();
  #hits: Record<string, number> = {};

  constructor(world: World) {
    this.#world = world;
    this.add(world.harness.machine, []);
  }

  async installGates(options: GateOptions): Promise<GateControl> {
    this.gates = new SimulatedGates(this.#world, options);
    return this.gates;
  }

  add(machine: Machine, hostNames: readonly string[]): void {
    const addresses = machine.subnets.map(({ address }) => address);
    const names = new Set([machine.id, ...addresses, ...hostNames].map((name) => name.toLowerCase()));
    for (const name of names) this.#byName.set(name, [...this.allNamed(name), machine]);
    this.#byId.set(machine.id.toLowerCase(), machine);
    this.#links.set(machine, new Map());
  }

  /** Returns the machines that have an address, or a name in lower case. */
  allNamed(name: string): readonly Machine[] {
    return this.#byName.get(name) ?? [];
  }

  /** Returns the addresses of a name in lower case, from the first of the asker's networks that has it, or else from any. */
  addressesOf(name: string, asker: Machine): readonly string[] {
    const machines = this.allNamed(name);
    const named = machines.flatMap(({ attachments }) => attachments).filter(({ names }) => names.includes(name));
    for (const { network } of asker.attachments) {
      const found = named.filter((each) => each.network === network);
      if (found.length > 0) return found.map(({ subnet }) => subnet.address);
    }
    return machines.map(({ address }) => address);
  }

  /** Returns the machine that `from` reaches under a name or address, or undefined if it is outside the cluster. */
  resolve(from: Machine, host: string): Machine | undefined {
    const name = host.toLowerCase().replace(/^::ffff:|\.$/g, '');
    return isLoopback(name) ? from : this.allNamed(name).at(-1);
  }

  /** Like `resolve`, but a host outside the cluster ends the run. */
  resolveOrRefuse(from: Incarnation, address: string): Machine {
    const machine = this.resolve(from.machine, address) ?? (this.isEveryAddressLocal ? from.machine : undefined);
    return machine ?? refuseHost(from, 'contacted', address);
  }

  /** The names of all machines, for /etc/hosts. */
  get hostNames(): readonly (readonly [string, Machine])[] {
    return [...this.#byName]
      .map(([name, machines]) => [name, machines.at(-1)!] as const)
      .filter(([name, machine]) => !machine.hasAddress(name));
  }

  get hasStandIns(): boolean {
    return [...this.machines].some(({ standIn }) => standIn !== undefined);
  }

  get machines(): Iterable<Machine> {
    return this.#links.keys();
  }

  between(from: Machine, to: Machine): OneWayLink {
    const links = this.#links.get(from) as Map<Machine, OneWayLink>;
    if (!links.has(to)) links.set(to, new OneWayLink(from, to));
    return links.get(to) as OneWayLink;
  }

  countHit(f: FaultNeeding<'connections'>): void {
    this.#hits[f] = (this.#hits[f] ?? 0) + 1;
  }

  async partition(blocked: readonly Link[]): Promise<void> {
    for (const link of this.#all()) link.isBlocked = false;
    for (const link of this.#lookUp(blocked)) link.isBlocked = true;
  }

  async lose(links: readonly Link[], percent: number): Promise<void> {
    for (const link of this.#lookUp(links)) link.lossPercent = percent;
  }

  async limit(links: readonly Link[], bitsPerSecond: number): Promise<void> {
    for (const link of this.#lookUp(links)) link.bitsPerSecond = bitsPerSecond;
  }

  async restorePackets(): Promise<void> {
    for (const link of this.#all()) Object.assign(link, { lossPercent: 0, bitsPerSecond: undefined, idleAtNs: 0 });
  }

  async delay(links: readonly Link[], delay: Delay): Promise<void> {
    for (const link of this.#lookUp(links)) link.beginDelay(delay);
  }

  async disrupt(fault: ConnectionFault): Promise<void> {
    this.#hits[fault.f] ??= 0;
    for (const link of this.#lookUp(fault.links)) {
      link.faults = { ...link.faults, [fault.f]: fault };
      for (const reset of fault.f === 'reset-connection' ? link.resets : []) {
        this.countHit(fault.f);
        reset();
      }
    }
  }

  simulate(fault: SimulatedConnectionFault): void {
    this.#hits[fault.f] ??= 0;
    const links = [...new Set(this.#lookUp(fault.links))];
    const delay = new ConnectionDelay(fault, () => this.countHit(fault.f));
    for (const link of links) link.connectionDelay = delay;
    delay.chooseAmong(links.flatMap(({ flows }) => [...flows]));
  }

  async restore(): Promise<ConnectionHits> {
    for (const link of this.#all()) {
      Object.assign(link, { delay: undefined, faults: {}, connectionDelay: undefined });
      for (const flow of link.flows) flow.setLag(undefined);
    }
    for (const reset of this.silenced) reset();
    const hits = this.#hits;
    this.#hits = {};
    return hits;
  }

  passes(from: string, to: string): boolean {
    return this.#lookUp([{ from, to }]).every(({ isBlocked, lossPercent }) => !isBlocked && lossPercent === 0);
  }

  async apply(): Promise<void> {}

  #lookUp(links: readonly Link[]): readonly OneWayLink[] {
    const machine = (id: string): Machine => this.#byId.get(id.toLowerCase()) as Machine;
    return links.filter(({ from, to }) => from !== to).map(({ from, to }) => this.between(machine(from), machine(to)));
  }

  #all(): readonly OneWayLink[] {
    return [...this.#links.values()].flatMap((links) => [...links.values()]);
  }
}

export const linksOf = (world: World): Links => new Links(world);

export const isLoopback = (host: string): boolean => /^(?:(?:.+\.)?localhost|127\.[\d.]+|::1?|0\.0\.0\.0)$/.test(host);
