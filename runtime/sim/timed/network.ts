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
import type { Fault, Link } from '../../../harness/fault.ts';
import type { Random } from '../../../harness/random.ts';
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

type PacketFault = Extract<Fault, { readonly links: readonly Link[] }>;

export class Network<Packet> {
  readonly #random: Random;
  readonly #indexOf: ReadonlyMap<string, number>;
  readonly #size: number;
  readonly #transport: Transport<Packet>;
  readonly #blocked: Uint8Array;
  readonly #lossPercent: Float64Array;
  readonly #duplicatePercent: Float64Array;
  readonly #reorderPercent: Float64Array;
  readonly #corruptPercent: Float64Array;
  /** The transmission time of one bit, or 0 if the link has no rate limit. */
  readonly #nsPerBit: Float64Array;
  /** The time when a rate-limited link finishes transmitting its queue. */
  readonly #busyUntil: Float64Array;
  readonly #delayNs: Float64Array;
  readonly #jitterNs: Float64Array;
  readonly #held: Uint8Array;
  readonly #waiting: { readonly from: number; readonly to: number; readonly packet: Packet }[] = [];
  /** False while no packet fault is active, which enables a fast path. */
  #hasPacketFault = false;

  constructor(nodeIds: readonly string[], random: Random, transport: Transport<Packet>) {
    this.#random = random;
    this.#transport = transport;
    this.#indexOf = new Map(nodeIds.map((id, index) => [id, index]));
    this.#size = nodeIds.length;
    const links = nodeIds.length * nodeIds.length;
    this.#blocked = new Uint8Array(links);
    this.#lossPercent = new Float64Array(links);
    this.#duplicatePercent = new Float64Array(links);
    this.#reorderPercent = new Float64Array(links);
    this.#corruptPercent = new Float64Array(links);
    this.#nsPerBit = new Float64Array(links);
    this.#busyUntil = new Float64Array(links);
    this.#delayNs = new Float64Array(links);
    this.#jitterNs = new Float64Array(links);
    this.#held = new Uint8Array(links);
  }

  send(from: number, to: number, packet: Packet): void {
    const latency = this.#transport.latencyNs();
    if (this.#hasPacketFault) this.#sendWithFaults(from, to, packet, latency);
    else this.#transport.deliver(latency, from, to, packet);
  }

  /** Whether a packet that arrives now gets through. */
  admits(from: number, to: number): boolean {
    return this.#blocked[from * this.#size + to] === 0;
  }

  #sendWithFaults(from: number, to: number, packet: Packet, latency: number): void {
    const link = from * this.#size + to;
    const random = this.#random;
    if (this.#held[link] === 1) {
      this.#waiting.push({ from, to, packet });
      return;
    }
    if (this.#happens(this.#lossPercent[link] as number)) return;
    const jitter = this.#jitterNs[link] as number;
    let delay = latency + (this.#delayNs[link] as number) + (jitter === 0 ? 0 : random.below(2 * jitter) - jitter);
    if (this.#happens(this.#reorderPercent[link] as number)) delay += random.below(reorderDelayNsMax);
    if (this.#happens(this.#corruptPercent[link] as number)) return;
    const queueingNs = this.#enqueue(link, packet);
    if (queueingNs === undefined) return;
    const arrivalNs = Math.max(0, delay) + queueingNs;
    this.#transport.deliver(arrivalNs, from, to, packet);
    if (this.#happens(this.#duplicatePercent[link] as number)) {
      this.#transport.deliver(arrivalNs + networkLatency.sample(random), from, to, packet);
    }
  }

  /** Queues a packet on a link. Returns the time until it is transmitted, or undefined if the queue is full. */
  #enqueue(link: number, packet: Packet): number | undefined {
    const nsPerBit = this.#nsPerBit[link] as number;
    if (nsPerBit === 0) return 0;
    const now = this.#transport.now();
    const startNs = Math.max(now, this.#busyUntil[link] as number);
    if (startNs - now > queueNsMax) return undefined;
    const endNs = startNs + Math.ceil(8 * this.#transport.sizeOf(packet) * nsPerBit);
    this.#busyUntil[link] = endNs;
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
        this.heal();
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

  heal(): void {
    this.#blocked.fill(0);
  }

  applyPacketFault(fault: PacketFault): void {
    for (const link of fault.links) {
      const index = this.#linkIndex(link);
      switch (fault.f) {
        case 'delay':
          this.#delayNs[index] = fault.timeMs * nsPerMs;
          this.#jitterNs[index] = fault.jitterMs * nsPerMs;
          break;
        case 'loss':
          this.#lossPercent[index] = fault.percent;
          break;
        case 'duplicate':
          this.#duplicatePercent[index] = fault.percent;
          break;
        case 'reorder':
          this.#reorderPercent[index] = fault.percent;
          break;
        case 'corrupt':
          this.#corruptPercent[index] = fault.percent;
          break;
        case 'rate':
          this.#nsPerBit[index] = nsPerS / fault.bitsPerSecond;
          this.#busyUntil[index] = 0;
          break;
        case 'hold':
          this.#held[index] = 1;
          break;
      }
    }
    this.#hasPacketFault = true;
  }

  /** Sends the held messages in their original order. */
  release(): void {
    this.#held.fill(0);
    for (const { from, to, packet } of this.#waiting.splice(0)) this.send(from, to, packet);
  }

  /** Ends every packet fault, including `hold`. */
  restore(): void {
    for (const column of [
      this.#lossPercent,
      this.#duplicatePercent,
      this.#reorderPercent,
      this.#corruptPercent,
      this.#nsPerBit,
      this.#delayNs,
      this.#jitterNs,
    ]) {
      column.fill(0);
    }
    this.#hasPacketFault = false;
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
