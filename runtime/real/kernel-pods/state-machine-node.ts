/** A state-machine node in a pod. Its host listens on the pod's port and accepts commands for its clock and links. */

import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Body, Message } from '../../../node-contract/message.ts';
import type { ClockChange } from '../../host/clock.ts';
import { decodeDiskEffect } from '../../host/disk-effect.ts';
import type { DiskFault } from '../../host/disk-faults.ts';
import { HostFaults } from '../../host/host-faults.ts';
import { harnessId, initClientId, LineWriter, parseMessage, readLines } from '../../host/wire.ts';
import { type ClusterCallbacks, type Incarnation, type NodeOptions, PodNode } from '../../pods/node.ts';
import type { Delay } from '../../pods/peer-link.ts';
import type { AddressedInitBody, DelaysBody } from './tcp.ts';

const initTimeoutMs = 30_000;

const initMsgId = 1;
const retryMs = 20;

/** The harness's connection to a node, through a port of the node's pod. */
interface LineSocket {
  readonly writer: LineWriter;
  readonly closed: Promise<void>;
}

export const dataFolder = '/data';

/** The port on which each node listens inside its pod. */
export const nodePort = 7000;

export interface StateMachineNodeOptions extends NodeOptions {
  /** Called for each message to a client or the harness. */
  onMessage(node: StateMachineNode, message: Message): void;
  /** Called after an incarnation has ended and can send no more messages. */
  died(node: StateMachineNode): void;
  /** Every node's address by id, such as `172.18.0.2:7000`. */
  readonly addresses: Readonly<Record<string, string>>;
}

export class StateMachineNode extends PodNode {
  readonly #options: StateMachineNodeOptions;
  readonly #faults = new HostFaults((body) => this.#send(harnessId, body));
  #delays: Readonly<Record<string, Delay>> = {};
  #socket: LineSocket | undefined;

  constructor(options: StateMachineNodeOptions, callbacks: ClusterCallbacks) {
    super(options, callbacks);
    this.#options = options;
  }

  failDisk(fault: DiskFault): boolean {
    this.#faults.failDisk(fault);
    return this.up;
  }

  override log(line: string): void {
    const effect = decodeDiskEffect(line);
    if (effect === undefined) super.log(line);
    else this.diskHealth.record(effect);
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
    this.#socket?.writer.write(line);
  }

  /** The node is ready once it has answered `init`. */
  protected async awaitReady(incarnation: Incarnation): Promise<boolean> {
    const socket = await this.#greet(incarnation);
    if (socket === undefined && this.isCurrent(incarnation)) {
      if (this.isExcused) await this.kill();
      else this.#fail(`${this.id} did not answer init within 30 s`);
    }
    if (socket === undefined || !this.isCurrent(incarnation)) return false;
    this.#socket = socket;
    socket.closed.then(() => this.#handleDisconnect(incarnation)).catch(() => {});
    return true;
  }

  protected override async drainOutput(): Promise<void> {
    const socket = this.#socket;
    this.#socket = undefined;
    await socket?.closed;
  }

  protected override died(): void {
    this.#options.died(this);
  }

  /**
   * Connects and sends the greeting repeatedly until it is answered. A successful connect is not enough, because Docker
   * accepts and then closes connections while the program is not listening. Resolves with the answered connection, or
   * with undefined once the incarnation has ended or the time is up.
   */
  async #greet(incarnation: Incarnation): Promise<LineSocket | undefined> {
    const { host, ports } = this.pod;
    const greeting = this.#greeting();
    let isStopped = false;
    const stopped = Promise.race([incarnation.ended, sleep(initTimeoutMs, undefined, { ref: false })]).then(() => {
      isStopped = true;
    });
    while (!isStopped) {
      const socket = connect({ host, port: ports[nodePort] as number, noDelay: true }).on('error', () => {});
      const writer = new LineWriter(socket);
      const closed = new Promise<void>((resolve) => socket.on('close', () => resolve()));
      const answered = new Promise<true>((resolve) =>
        readLines(socket, (line) => this.#handleLine(line, () => resolve(true))),
      );
      writer.write(greeting);
      if (await Promise.race([answered, closed, stopped])) return { writer, closed };
      socket.destroy();
      await sleep(retryMs);
    }
    return undefined;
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
      ...this.#faults.active.map((body) => this.#line(harnessId, body)),
      this.#line(initClientId, init),
      this.#line(harnessId, this.#delaysBody()),
    ].join('\n');
  }

  #handleLine(line: string, onAnswer: () => void): void {
    const message = parseMessage(line);
    if (message === undefined || message.src !== this.id) {
      this.#fail(`${this.id} must send one JSON message per line with its id as src, but sent: ${line.slice(0, 200)}`);
    } else if (message.dest === initClientId) {
      if (message.body.type === 'init_ok') onAnswer();
    } else {
      this.#options.onMessage(this, message);
    }
  }

  /** Fails the run if the connection has closed and the node does not exit soon after. */
  async #handleDisconnect(incarnation: Incarnation): Promise<void> {
    await Promise.race([incarnation.ended, sleep(5000)]);
    if (this.isCurrent(incarnation)) this.#fail(`${this.id} closed its connection to the harness`);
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
