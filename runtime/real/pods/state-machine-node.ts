/** A state-machine node in a pod. Its host listens on the pod's port and accepts commands for its clock and links. */

import type { Body, Message } from '../../../node-contract/message.ts';
import type { ClockChange } from '../../host/clock.ts';
import type { DiskFault } from '../../host/disk-faults.ts';
import { HostFaults } from '../../host/host-faults.ts';
import { harnessId, initClientId, parseMessage } from '../../host/wire.ts';
import { greet, type LineSocket } from './line-socket.ts';
import { type ClusterCallbacks, type Incarnation, type NodeOptions, PodNode } from './node.ts';
import type { Delay } from './peer-link.ts';
import type { AddressedInitBody, DelaysBody } from './tcp.ts';

const initTimeoutMs = 30_000;

const initMsgId = 1;

/** The node's data folder. */
export const dataFolder = '/data';

/** The port on which each node listens inside its pod. */
export const nodePort = 7000;

export interface StateMachineNodeOptions extends NodeOptions {
  /** Called for each message to a client or the harness. */
  said(node: StateMachineNode, message: Message): void;
  /** Called after an incarnation has ended and can send no more messages. */
  died(node: StateMachineNode): void;
  /** Every node's address by id, such as `172.18.0.2:7000`. */
  readonly addresses: Readonly<Record<string, string>>;
}

export class StateMachineNode extends PodNode {
  readonly #options: StateMachineNodeOptions;
  readonly #faults = new HostFaults((body) => this.#send(harnessId, body));
  #delays: Readonly<Record<string, Delay>> = {};
  #link: LineSocket | undefined;

  constructor(options: StateMachineNodeOptions, callbacks: ClusterCallbacks) {
    super(options, callbacks);
    this.#options = options;
  }

  failDisk(fault: DiskFault): boolean {
    this.#faults.failDisk(fault);
    return this.up;
  }

  changeClock(change: ClockChange): void {
    this.#faults.changeClock(change);
  }

  /** Sets the delays for messages to these peers, and clears all others. */
  setDelays(delays: Readonly<Record<string, Delay>>): void {
    this.#delays = delays;
    this.#send(harnessId, this.#delaysBody());
  }

  /** Sends an encoded message to the node. */
  deliver(line: string): void {
    this.#link?.write(line);
  }

  /** The node is ready once it has answered `init`. */
  protected async serves(incarnation: Incarnation): Promise<boolean> {
    const link = await this.#greet(incarnation);
    if (link === undefined && this.isNow(incarnation)) {
      if (this.callbacks.isDamaged(this)) await this.kill();
      else this.#fail(`${this.id} did not answer init within 30 s`);
    }
    if (link === undefined || !this.isNow(incarnation)) return false;
    this.#link = link;
    link.closed.then(() => this.#cutOff(incarnation)).catch(() => {});
    return true;
  }

  protected override async lastHeard(): Promise<void> {
    const link = this.#link;
    this.#link = undefined;
    await link?.closed;
  }

  protected override died(): void {
    this.#options.died(this);
  }

  async #greet(incarnation: Incarnation): Promise<LineSocket | undefined> {
    let timer: NodeJS.Timeout | undefined;
    const timeout = new Promise((resolve) => {
      timer = setTimeout(resolve, initTimeoutMs);
    });
    const over = Promise.race([incarnation.ended, timeout]);
    const hear = (line: string, answered: () => void): void => this.#hear(line, answered);
    try {
      return await greet(this.pod.host, this.pod.ports[nodePort] as number, this.#greeting(), hear, over);
    } finally {
      clearTimeout(timer);
    }
  }

  /** Returns the first messages for an incarnation: its clock, disk faults, identity, and delays. */
  #greeting(): string {
    const init: AddressedInitBody = {
      type: 'init',
      msg_id: initMsgId,
      node_id: this.id,
      node_ids: Object.keys(this.#options.addresses),
      addresses: this.#options.addresses,
    };
    return [
      ...this.#faults.active.map((order) => this.#line(harnessId, order)),
      this.#line(initClientId, init),
      this.#line(harnessId, this.#delaysBody()),
    ].join('\n');
  }

  #hear(line: string, answered: () => void): void {
    const message = parseMessage(line);
    if (message === undefined || message.src !== this.id) {
      this.#fail(`${this.id} must send one JSON message per line with its id as src, but sent: ${line.slice(0, 200)}`);
    } else if (message.dest === initClientId) {
      if (message.body.type === 'init_ok') answered();
    } else {
      this.#options.said(this, message);
    }
  }

  /** Fails the run if the connection has closed and the node does not exit soon after. */
  async #cutOff(incarnation: Incarnation): Promise<void> {
    await Promise.race([incarnation.ended, new Promise((resolve) => setTimeout(resolve, 5000))]);
    if (this.isNow(incarnation)) this.#fail(`${this.id} closed its connection to the harness`);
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
    this.callbacks.fail(new Error(`${reason}. ${this.logTailText}`));
  }
}
