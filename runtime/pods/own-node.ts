/** A node of ftest's own: its host answers on the port of its pod, and follows orders about its clock and its links. */
import type { StrobeFault } from '../../harness/fault.ts';
import type { Body, Message } from '../../protocol/message.ts';
import { NodeClock } from '../host/clock.ts';
import type { DiskFault } from '../host/disk-faults.ts';
import { DiskOrders } from '../host/disk-orders.ts';
import { clockBody, harnessId, initClientId, parseMessage } from '../host/wire.ts';
import { greet, type LineSocket } from './line-socket.ts';
import { type Life, type NodeOptions, PodNode, type Surroundings } from './node.ts';
import type { Delay } from './peer-link.ts';
import type { AddressedInitBody, DelaysBody } from './tcp.ts';

/** A node has this long to answer `init`, in milliseconds. */
const initTimeoutMs = 30_000;

const initMsgId = 1;

/** Where a node has its files. */
export const dataFolder = '/data';

/** On which nodes listen, in their own networks. */
export const nodePort = 7000;

/** What a node of ftest's own reports to. */
export interface OwnSurroundings extends Surroundings {
  /** It said something, to a client or to the harness. */
  said(node: OwnNode, message: Message): void;
  /** Nothing more will come from the life that has ended. */
  died(node: OwnNode): void;
}

export interface OwnNodeOptions extends NodeOptions {
  /** All nodes by id: `172.18.0.2:7000`. */
  readonly addresses: Readonly<Record<string, string>>;
}

export class OwnNode extends PodNode {
  readonly #addresses: Readonly<Record<string, string>>;
  readonly #surroundings: OwnSurroundings;
  /** What its host's clock is, kept here because a clock outlives a life. */
  readonly #clock = new NodeClock();
  readonly #diskOrders = new DiskOrders();
  #delays: Readonly<Record<string, Delay>> = {};
  #link: LineSocket | undefined;

  constructor(options: OwnNodeOptions, surroundings: OwnSurroundings) {
    super(options, surroundings);
    this.#addresses = options.addresses;
    this.#surroundings = surroundings;
  }

  failDisk(fault: DiskFault): boolean {
    this.#send(harnessId, this.#diskOrders.order(fault));
    return this.up;
  }

  bump(deltaMs: number): void {
    this.#clock.bump(deltaMs);
    this.#sendClock();
  }

  drift(partsPerMillion: number): void {
    this.#clock.drift(partsPerMillion);
    this.#sendClock();
  }

  strobe({ deltaMs, periodMs, durationMs }: StrobeFault): void {
    this.#clock.strobe({ delta: deltaMs, period: periodMs, duration: durationMs });
    this.#sendClock();
  }

  resetClock(): void {
    this.#clock.reset();
    this.#sendClock();
  }

  /** What it sends to these peers is held back; to others no more. */
  setDelays(delays: Readonly<Record<string, Delay>>): void {
    this.#delays = delays;
    this.#send(harnessId, this.#delaysBody());
  }

  /** Gives it a message, as the line that it is. */
  deliver(line: string): void {
    this.#link?.write(line);
  }

  /** It has answered `init`. */
  protected async serves(life: Life): Promise<boolean> {
    const link = await this.#greet(life);
    if (link === undefined && this.isNow(life)) {
      if (this.#surroundings.isDamaged(this)) await this.kill();
      else this.#fail(`${this.id} has not answered init within 30 s`);
    }
    if (link === undefined || !this.isNow(life)) return false;
    this.#link = link;
    link.closed.then(() => this.#cutOff(life)).catch(() => {});
    return true;
  }

  protected override async lastHeard(): Promise<void> {
    const link = this.#link;
    this.#link = undefined;
    await link?.closed;
  }

  protected override died(): void {
    this.#surroundings.died(this);
  }

  async #greet(life: Life): Promise<LineSocket | undefined> {
    let timer: NodeJS.Timeout | undefined;
    const timeout = new Promise((resolve) => {
      timer = setTimeout(resolve, initTimeoutMs);
    });
    const over = Promise.race([life.ended, timeout]);
    const hear = (line: string, answered: () => void): void => this.#hear(line, answered);
    try {
      return await greet(this.pod.host, this.pod.ports[nodePort] as number, this.#greeting(), hear, over);
    } finally {
      clearTimeout(timer);
    }
  }

  /** What a life hears first: its clock, the links, and who it is. */
  #greeting(): string {
    const init: AddressedInitBody = {
      type: 'init',
      msg_id: initMsgId,
      node_id: this.id,
      node_ids: Object.keys(this.#addresses),
      addresses: this.#addresses,
    };
    return [
      this.#line(harnessId, clockBody(this.#clock)),
      ...this.#diskOrders.standing.map((order) => this.#line(harnessId, order)),
      this.#line(initClientId, init),
      this.#line(harnessId, this.#delaysBody()),
    ].join('\n');
  }

  #hear(line: string, answered: () => void): void {
    const message = parseMessage(line);
    if (message === undefined || message.src !== this.id) {
      this.#fail(`${this.id} must send messages of its own, a JSON object a line, and sent: ${line.slice(0, 200)}`);
    } else if (message.dest === initClientId) {
      if (message.body.type === 'init_ok') answered();
    } else {
      this.#surroundings.said(this, message);
    }
  }

  /** The connection is gone and the node, it seems, is not. */
  async #cutOff(life: Life): Promise<void> {
    await Promise.race([life.ended, new Promise((resolve) => setTimeout(resolve, 5000))]);
    if (this.isNow(life)) this.#fail(`${this.id} has closed its connection to the harness`);
  }

  #sendClock(): void {
    this.#send(harnessId, clockBody(this.#clock));
  }

  #delaysBody(): DelaysBody {
    return { type: 'delays', delays: this.#delays };
  }

  #send(src: string, body: Body): void {
    this.deliver(this.#line(src, body));
  }

  #line(src: string, body: Body): string {
    return JSON.stringify({ src, dest: this.id, body });
  }

  #fail(reason: string): void {
    this.#surroundings.fail(new Error(`${reason}. ${this.lastWords}`));
  }
}
