/** Hosts a NodeSystem as a Maelstrom program on this process's stdin and stdout. */

import type { Body, Message } from '../../node-contract/message.ts';
import { NodeClock } from './clock.ts';
import { encodeDiskEffect } from './disk-effect.ts';
import { DiskFaults } from './disk-faults.ts';
import { type HostCallbacks, type HostOptions, NodeHost } from './host.ts';
import {
  type ClockBody,
  type DescribeBody,
  type DiskBody,
  harnessId,
  type InitBody,
  type MarkBody,
  parseMessage,
  readLines,
} from './wire.ts';

/**
 * The environment variable that names the service that clients will use. Its presence also shows that the harness is
 * ftest, since other harnesses do not understand a node's status messages.
 */
export const serviceVariable = 'FTEST_SERVICE';

/** A node's startup parameters. Its id and its peers arrive with `init`. */
export type NodeProgram = Pick<HostOptions, 'system' | 'config' | 'directory'>;

/** Runs a node in this process. Exits with 0 when stdin closes, or with 1 and a reason on stderr if the node fails. */
export function hostNode(program: NodeProgram): void {
  const isUnderFtest = process.env[serviceVariable] !== undefined;
  const node = new HostedNode(program, (dest, line) => {
    if (dest !== harnessId || isUnderFtest) process.stdout.write(`${line}\n`);
  });
  readLines(process.stdin, (line) => {
    const message = parseMessage(line);
    if (message === undefined) node.fail(`expected one JSON message per line on stdin, got: ${line}`);
    else node.receive(message);
  });
  process.stdin.on('end', () => process.exit(0));
  // A write error means that the harness has exited.
  process.stdout.on('error', () => process.exit(0));
}

/** A node that learns its id from an `init` message, independent of the transport. */
export class HostedNode {
  readonly #program: NodeProgram;
  readonly #write: (dest: string, line: string) => void;
  readonly #clock = new NodeClock();
  readonly #diskFaults = new DiskFaults((effect) => process.stderr.write(`${encodeDiskEffect(effect)}\n`));
  #id = '';
  #host: NodeHost | undefined;
  /** Messages that arrived before the host finished starting. */
  #earlyMessages: Message[] = [];

  /** @param write Sends an encoded message to `dest`, which is a node, a client, or the harness. */
  constructor(program: NodeProgram, write: (dest: string, line: string) => void) {
    this.#program = program;
    this.#write = write;
  }

  receive(message: Message): void {
    if (message.src === harnessId && message.body.type === 'disk') {
      this.#diskFaults.inject((message.body as DiskBody).fault);
    } else if (message.src === harnessId) this.#setClock(message.body as ClockBody);
    else if (this.#host !== undefined) this.#host.receive(message);
    else if (message.body.type === 'init') this.#init(message as Message<InitBody>).catch((error) => this.fail(error));
    else this.#earlyMessages.push(message);
  }

  async #init(message: Message<InitBody>): Promise<void> {
    const { msg_id, node_id, node_ids } = message.body;
    this.#id = node_id;
    this.#host = await NodeHost.start({
      ...this.#program,
      id: node_id,
      nodeIds: node_ids,
      clock: this.#clock,
      diskFaults: this.#diskFaults,
      callbacks: this.#callbacks(),
    });
    this.#send(message.src, { type: 'init_ok', in_reply_to: msg_id });
    for (const queued of this.#earlyMessages.splice(0)) this.#host.receive(queued);
  }

  #callbacks(): HostCallbacks {
    return {
      send: (to, body) => this.#send(to, body),
      log: (text) => process.stderr.write(`${text}\n`),
      mark: (name) => this.#send<MarkBody>(harnessId, { type: 'mark', name }),
      described: ({ role, term, primary }, members) =>
        this.#send<DescribeBody>(harnessId, { type: 'describe', role, term, primary, members }),
      failed: (error) => this.fail(error),
    };
  }

  #setClock({ skew_ms, drift_ppm, strobe }: ClockBody): void {
    this.#clock.set(skew_ms, drift_ppm);
    this.#clock.strobe(strobe, strobe?.elapsed_ms);
    this.#host?.rescheduleTimers();
  }

  #send<B extends Body>(dest: string, body: B): void {
    this.#write(dest, JSON.stringify({ src: this.#id, dest, body }));
  }

  /** Prints the error to stderr and exits. No output is lost, because writes to pipes are synchronous. */
  fail(error: unknown): never {
    process.stderr.write(`${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`);
    process.exit(1);
  }
}
