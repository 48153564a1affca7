/**
 * The simulated network between nodes, which the process runtime also uses. Fault model, per directed link:
 *
 * - Each message has an independent latency, so messages may overtake each other.
 * - A blocked link drops the messages that arrive while it is blocked, like a firewall at the receiver.
 * - A link may lose, duplicate, reorder, delay, or hold messages.
 * - A link may corrupt messages. The receiver drops those, as it would after a failed TCP checksum.
 * - A rate-limited link transmits one message at a time, according to its size. A message that would wait for more than
 *   a second overflows the queue and is lost.
 *
 * The network never delivers an altered or invented message. It does not carry client traffic or a node's messages to
 * itself.
 */

import type { Fault, FaultOf, Link } from '../../../harness/spec/fault.ts';
import type { Random } from '../../../harness/support/random.ts';
import { nsPerMs, nsPerS } from '../../../history/time-units.ts';
import { networkLatency } from './latency.ts';

/** The maximum extra delay of a reordered message. */
const reorderDelayNsMax = 50 * nsPerMs;

/** The longest that a message may queue on a rate-limited link. */
const queueNsMax = 1000 * nsPerMs;

/** The combined size of the Ethernet, IP, and TCP headers. */
export const headerBytes = 66;

/** The clock and delivery mechanism that a runtime provides to the network. */
export interface Transport<Packet> {
  /** Returns monotonic time in nanoseconds. */
  now(): number;
  /** Returns a packet's latency without faults. */
  latencyNs(): number;
  /** Returns a packet's size in bytes, including headers. */
  sizeOf(packet: Packet): number;
  /** Schedules the arrival of a packet, `delayNs` from now. */
  deliver(delayNs: number, from: number, to: number, packet: Packet): void;
}

type PacketFault = FaultOf<'delay' | 'loss' | 'duplicate' | 'reorder' | 'corrupt' | 'rate' | 'hold'>;

/** The packet faults on one link. The first four fields are percentages. */
class LinkFaults {
  loss = 0;
  duplicate = 0;
  reorder = 0;
  corrupt = 0;
  delayNs = 0;
  jitterNs = 0;
  /** The transmission time of one bit, or 0 if the link has no rate limit. */
  nsPerBit = 0;
  /** The time when a rate-limited link finishes transmitting its queue. */
  busyUntil = 0;
  isHeld = false;
}

export class Network<Packet> {
  readonly #random: Random;
  readonly #indexOf: ReadonlyMap<string, number>;
  readonly #size: number;
  readonly #transport: Transport<Packet>;
  readonly #blocked: Uint8Array;
  /** By link index. Empty while no packet fault is active, which enables a fast path. */
  readonly #faults = new Map<number, LinkFaults>();
  readonly #waiting: { readonly from: number; readonly to: number; readonly packet: Packet }[] = [];

  constructor(nodeIds: readonly string[], random: Random, transport: Transport<Packet>) {
    this.#random = random;
    this.#transport = transport;
    this.#indexOf = new Map(nodeIds.map((id, index) => [id, index]));
    this.#size = nodeIds.length;
    this.#blocked = new Uint8Array(nodeIds.length * nodeIds.length);
  }

  send(from: number, to: number, packet: Packet): void {
    const latency = this.#transport.latencyNs();
    const link = this.#faults.size === 0 ? undefined : this.#faults.get(from * this.#size + to);
    if (link !== undefined) this.#sendWithFaults(link, from, to, packet, latency);
    else this.#transport.deliver(latency, from, to, packet);
  }

  /** Whether a packet that arrives now gets through. */
  admits(from: number, to: number): boolean {
    return this.#blocked[from * this.#size + to] === 0;
  }

  #sendWithFaults(link: LinkFaults, from: number, to: number, packet: Packet, latency: number): void {
    const random = this.#random;
    if (link.isHeld) {
      this.#waiting.push({ from, to, packet });
      return;
    }
    if (this.#happens(link.loss)) return;
    const jitter = link.jitterNs;
    let delay = latency + link.delayNs + (jitter === 0 ? 0 : random.below(2 * jitter) - jitter);
    if (this.#happens(link.reorder)) delay += random.below(reorderDelayNsMax);
    if (this.#happens(link.corrupt)) return;
    const queueingNs = this.#enqueue(link, packet);
    if (queueingNs === undefined) return;
    const arrivalNs = Math.max(0, delay) + queueingNs;
    this.#transport.deliver(arrivalNs, from, to, packet);
    if (this.#happens(link.duplicate)) {
      this.#transport.deliver(arrivalNs + networkLatency.sample(random), from, to, packet);
    }
  }

  /** Queues a packet on a link. Returns the time until it is transmitted, or undefined if the queue is full. */
  #enqueue(link: LinkFaults, packet: Packet): number | undefined {
    const nsPerBit = link.nsPerBit;
    if (nsPerBit === 0) return 0;
    const now = this.#transport.now();
    const startNs = Math.max(now, link.busyUntil);
    if (startNs - now > queueNsMax) return undefined;
    const endNs = startNs + Math.ceil(8 * this.#transport.sizeOf(packet) * nsPerBit);
    link.busyUntil = endNs;
    return endNs - now;
  }

  #happens(percent: number): boolean {
    return percent > 0 && this.#random.below(10_000) < percent * 100;
  }

  /** Applies a network fault. Returns false for any other fault. */
  inject(fault: Fault): boolean {
    switch (fault.f) {
      case 'partition':
        this.partition(fault.cut);
        return true;
      case 'heal':
        this.partition([]);
        return true;
      case 'delay':
      case 'loss':
      case 'duplicate':
      case 'reorder':
      case 'corrupt':
      case 'rate':
      case 'hold':
        this.applyPacketFault(fault);
        return true;
      case 'release':
        this.release();
        return true;
      case 'restore-packets':
        this.restore();
        return true;
      default:
        return false;
    }
  }

  /** Blocks exactly these links, replacing any earlier partition. */
  partition(blocked: readonly Link[]): void {
    this.#blocked.fill(0);
    for (const link of blocked) this.#blocked[this.#linkIndex(link)] = 1;
  }

  applyPacketFault(fault: PacketFault): void {
    for (const link of fault.links) {
      const index = this.#linkIndex(link);
      const faults = this.#faults.get(index) ?? new LinkFaults();
      this.#faults.set(index, faults);
      if (fault.f === 'delay') {
        faults.delayNs = fault.timeMs * nsPerMs;
        faults.jitterNs = fault.jitterMs * nsPerMs;
      } else if (fault.f === 'rate') {
        faults.nsPerBit = nsPerS / fault.bitsPerSecond;
        faults.busyUntil = 0;
      } else if (fault.f === 'hold') faults.isHeld = true;
      else faults[fault.f] = fault.percent;
    }
  }

  /** Sends the held messages in their original order. */
  release(): void {
    for (const link of this.#faults.values()) link.isHeld = false;
    for (const { from, to, packet } of this.#waiting.splice(0)) this.send(from, to, packet);
  }

  /** Ends every packet fault, including `hold`. */
  restore(): void {
    this.#faults.clear();
    this.release();
  }

  #linkIndex(link: Link): number {
    return this.#nodeIndex(link.from) * this.#size + this.#nodeIndex(link.to);
  }

  #nodeIndex(id: string): number {
    const index = this.#indexOf.get(id);
    if (index === undefined) throw new Error(`a fault names ${id}, which is not a node of this cluster`);
    return index;
  }
}
