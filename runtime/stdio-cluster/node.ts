/** The harness's side of a node that runs as a process on pipes, across all its incarnations. */

import { isAssertionLine } from '../../harness/results/assertions.ts';
import { LogTail } from '../../harness/results/log-tail.ts';
import type { DamagedFile, FileDamage } from '../../harness/spec/fault.ts';
import { type Body, errorCodes, isClientId, type Message } from '../../node-contract/message.ts';
import { errorCode } from '../../node-contract/services/errors.ts';
import { RealNode } from '../cluster/real-nodes.ts';
import type { DiskFault } from '../disk/faulty-disk.ts';
import type { ClockChange } from '../host/clock.ts';
import { harnessId, type InitBody, initClientId, messageLengthMax, parseMessage } from '../host/wire.ts';
import type { Command, Ended } from '../os/node-process.ts';
import type { MachineNode, NodeMachine, RunningProcess } from './platform.ts';
import { parseProgramMessage, withId } from './program-messages.ts';

/** The default time limit for answering `init`. A JVM on a busy machine needs several seconds. */
const defaultInitTimeoutMs = 30_000;

/** The maximum unread input for a node, in bytes. It exceeds any backlog that a normal pause builds up. */
const waitingLengthMax = 256 * 1024 * 1024;

/** The maximum number of messages to queue until a node has answered `init` and the greeting. */
const earlyMessagesMax = 1_000_000;

/** The maximum number of characters to keep from a node's log. */
const logLengthMax = 256 * 1024 * 1024;

const initMsgId = 1;
const greetingMsgId = 2;

/** The callbacks through which a node reports to its cluster. */
export interface ClusterCallbacks {
  /** Called for each message that the node sends. */
  onMessage(node: PipeNode, line: string, message: Message): void;
  /** Called when the node answers the greeting. */
  greeted(node: PipeNode, reply: Body): void;
  /** Returns the `id` for the envelope of the next message to a program. */
  nextMessageId(): number;
  log(node: PipeNode, line: string): void;
  /** Called when the node's role changes. */
  changed(node: PipeNode): void;
  /** Called after an incarnation has ended and its messages are no longer read. */
  died(node: PipeNode): void;
  /** Called when the node exits without being killed, and a disk fault excuses that. */
  exitExcused(node: PipeNode): void;
  /**
   * Reports a protocol violation. The node has already exited or been killed.
   *
   * @param violation The predicate of a sentence whose subject is the node.
   */
  violatedProtocol(node: PipeNode, violation: string): void;
  /** Rejects when the run cannot continue. */
  readonly failure: Promise<never>;
}

export interface NodeOptions {
  readonly id: string;
  readonly nodeIds: readonly string[];
  readonly machineOf: (node: MachineNode) => NodeMachine;
  readonly command: Command;
  /** Whether this is a user's program. */
  readonly isProgram: boolean;
  /** A message to send after `init`, which the node must acknowledge. */
  readonly greeting?: Body | undefined;
  readonly initTimeoutMs?: number | undefined;
}

export class PipeNode extends RealNode<RunningProcess> {
  /** The node's position in `nodeIds`. */
  readonly index: number;
  readonly #options: NodeOptions;
  #command: Command;
  readonly #callbacks: ClusterCallbacks;
  readonly #machine: NodeMachine;
  /** The resolvers of the harness's pending requests, by msg_id. */
  readonly #pendingRequests = new Map<number, () => void>();
  #logLength = 0;
  readonly #logTail = new LogTail();

  #hasBeenGreeted = false;
  /** Messages that are queued until the node has answered `init` and, after a restart, the greeting. */
  #earlyMessages: string[] | undefined;
  /** Whether this incarnation has sent a message that could be answered. */
  #hasSent = false;
  /** The incarnation that was killed for a protocol violation. */
  #killedForViolation: RunningProcess | undefined;

  constructor(options: NodeOptions, callbacks: ClusterCallbacks) {
    super(options.id);
    this.index = options.nodeIds.indexOf(options.id);
    this.#options = options;
    this.#command = options.command;
    this.#callbacks = callbacks;
    this.#machine = options.machineOf({
      id: this.id,
      onDiskEffect: this.diskHealth.record,
      sendControl: (body) => this.#send(harnessId, body),
      running: () => (this.up && !this.paused ? this.incarnation : undefined),
    });
  }

  /**
   * Starts an incarnation and waits for it to answer `init`. Returns false if the node was already running or did not
   * come up. Rejects if the cluster fails.
   */
  async start(): Promise<boolean> {
    if (this.incarnation !== undefined) return false;
    this.#hasSent = false;
    this.hasCrashed = false;
    this.diskHealth.starting();
    const incarnation = this.#spawn();
    this.incarnation = incarnation;
    this.#machine.started?.();
    const init: InitBody = { type: 'init', msg_id: initMsgId, node_id: this.id, node_ids: this.#options.nodeIds };
    const queued: string[] = [];
    this.#earlyMessages = queued;
    await this.#request(incarnation, init);
    if (this.#hasBeenGreeted && this.incarnation === incarnation) await this.greet();
    if (this.#earlyMessages === queued) this.#earlyMessages = undefined;
    if (this.incarnation === incarnation) for (const line of queued) this.deliver(line);
    this.setReady(this.incarnation === incarnation);
    if (this.up) this.#callbacks.changed(this);
    return this.up;
  }

  /** Sends the workload's greeting. After a restart, `start` does this itself. */
  async greet(): Promise<void> {
    const { greeting } = this.#options;
    if (greeting === undefined || this.incarnation === undefined) return;
    this.#hasBeenGreeted = true;
    await this.#request(this.incarnation, { ...greeting, msg_id: greetingMsgId });
  }

  /** Sends a request and resolves when the node answers or exits. Rejects if the cluster fails. */
  async #request(incarnation: RunningProcess, body: Body & { readonly msg_id: number }): Promise<void> {
    const answered = new Promise<void>((resolve) => {
      this.#pendingRequests.set(body.msg_id, resolve);
    });
    const { initTimeoutMs = defaultInitTimeoutMs } = this.#options;
    const timeout = setTimeout(() => this.#handleTimeout(incarnation, body.type, initTimeoutMs), initTimeoutMs);
    this.#send(initClientId, body);
    try {
      await Promise.race([answered, incarnation.ended, this.#callbacks.failure]);
    } finally {
      clearTimeout(timeout);
    }
  }

  /** Kills the node and waits for its remaining output. Returns false if it was already down or had just crashed. */
  async kill(): Promise<boolean> {
    if (this.#machine.hasLostWrites) this.#machine.failPower?.();
    const incarnation = this.incarnation;
    if (incarnation === undefined) {
      await this.#killedForViolation?.ended;
      return false;
    }
    this.endIncarnation();
    incarnation.signal('SIGKILL');
    const { how, killed } = await incarnation.ended;
    if (!killed) {
      this.#handleCrash(how);
      return false;
    }
    this.description = undefined;
    this.#callbacks.died(this);
    this.#callbacks.changed(this);
    return true;
  }

  /** Kills the node and discards its unsynced writes, which a machine may hold even while the node is down. */
  async failPower(): Promise<boolean> {
    this.#machine.failPower?.();
    return (await this.kill()) || this.#machine.failPower !== undefined;
  }

  /** Replaces the node's command. A running node is killed and restarted. */
  async upgrade(command: Command): Promise<void> {
    const wasRunning = await this.kill();
    this.#command = command;
    if (wasRunning) await this.start();
  }

  pause(): boolean {
    if (this.incarnation === undefined || this.paused) return false;
    this.setPaused(true);
    this.incarnation.signal('SIGSTOP');
    this.#callbacks.changed(this);
    return true;
  }

  resume(): boolean {
    if (this.incarnation === undefined || !this.paused) return false;
    this.setPaused(false);
    this.incarnation.signal('SIGCONT');
    this.#callbacks.changed(this);
    return true;
  }

  /** Lets the node run for `percent` of the time. Later incarnations are throttled once they are ready. */
  setSpeed(percent: number): void {
    this.#machine.setSpeed(percent);
  }

  /** Damages one of the node's files. Returns undefined if the node is running or has no eligible file. */
  async damage(fault: FileDamage): Promise<DamagedFile | undefined> {
    return this.incarnation === undefined ? this.#machine.damage(fault) : undefined;
  }

  failDisk(fault: DiskFault): boolean {
    // A torn write would otherwise hit the next incarnation.
    if (this.isStarted || fault.f !== 'torn-write') this.#machine.failDisk(fault);
    return this.isStarted;
  }

  changeClock(change: ClockChange): void {
    this.#machine.changeClock(change);
  }

  /**
   * Delivers a message once the node is ready: it may handle messages on several threads, so the order on stdin is not
   * enough. A reply is delivered at once, because the node may be waiting for it in order to get ready.
   */
  receive(line: string, isReply = false): void {
    if (this.#earlyMessages === undefined || (isReply && this.#hasSent)) this.deliver(line);
    else if (this.#earlyMessages.push(line) > earlyMessagesMax) {
      this.killForViolation(`did not finish starting before ${earlyMessagesMax} messages were queued for it`);
    }
  }

  /** Writes an encoded message to the node immediately. */
  deliver(line: string): void {
    const incarnation = this.incarnation;
    if (incarnation === undefined) return;
    incarnation.write(this.#options.isProgram ? withId(line, this.#callbacks.nextMessageId()) : line);
    if (incarnation.waitingLength <= waitingLengthMax) return;
    this.killForViolation(`fell behind: more than ${waitingLengthMax / 1024 / 1024} MiB of its input is unread`);
  }

  get lastLines(): readonly string[] {
    return this.#logTail.lines;
  }

  /** Whether the process is running, even if it has not answered `init` yet. */
  get isStarted(): boolean {
    return this.incarnation !== undefined;
  }

  #spawn(): RunningProcess {
    const events = {
      line: (line: string) => {
        // Ignore further output from an incarnation that violated the protocol.
        if (this.#killedForViolation !== incarnation) this.#handleLine(line);
      },
      log: (line: string) => this.#log(line),
      exited: ({ how }: Ended) => {
        // If the incarnation is being killed, `kill` handles the exit.
        if (this.incarnation !== incarnation) return;
        this.endIncarnation();
        this.#handleCrash(how);
      },
    };
    const incarnation: RunningProcess = this.#machine.spawn(this.#command, events);
    return incarnation;
  }

  #log(line: string): void {
    this.#logTail.push(line);
    if (this.#logLength > logLengthMax) {
      if (isAssertionLine(line)) this.#callbacks.log(this, line);
      return;
    }
    this.#logLength += line.length;
    this.#callbacks.log(this, this.#logLength > logLengthMax ? 'The rest of this log is omitted.' : line);
  }

  #handleCrash(how: string): void {
    this.hasCrashed = true;
    this.description = undefined;
    this.#callbacks.log(this, `${this.id} ${how}`);
    // End the run before notifying the clients, which would otherwise continue.
    if (this.isExcused) this.#callbacks.exitExcused(this);
    else this.#callbacks.violatedProtocol(this, `${how}, although ftest did not kill it`);
    this.#callbacks.died(this);
    this.#callbacks.changed(this);
  }

  /** Handles a request that timed out. */
  #handleTimeout(incarnation: RunningProcess, requestType: string, timeoutMs: number): void {
    if (!this.isExcused) {
      this.killForViolation(`did not answer ${requestType} within ${timeoutMs / 1000} s`);
    } else if (this.incarnation === incarnation) incarnation.signal('SIGKILL');
  }

  #handleLine(line: string): void {
    const message = this.#options.isProgram ? parseProgramMessage(line) : parseMessage(line);
    if (message === undefined) {
      const lengthLimit =
        line.length > messageLengthMax ? `, at most ${messageLengthMax / 1024 / 1024} Mi characters long` : '';
      this.killForViolation(
        `must write one JSON message per line to stdout${lengthLimit}, but wrote: ${shortened(line)}`,
      );
    } else if (message.src !== this.id && !this.#mayForward(message.src)) {
      this.killForViolation(`wrote a message whose src is not its own id: ${shortened(line)}`);
    } else if (message.dest === initClientId) {
      this.#handleReply(message.body, line);
    } else {
      if (message.dest !== harnessId) this.#hasSent = true;
      this.#callbacks.onMessage(this, line, message);
    }
  }

  /** Whether the node may send a message with this `src`. Programs may forward messages unchanged. */
  #mayForward(src: string): boolean {
    const { isProgram, nodeIds } = this.#options;
    return isProgram && (isClientId(src) || nodeIds.includes(src));
  }

  #handleReply(body: Body, line: string): void {
    const { in_reply_to: msgId = 0, type } = body;
    const requestType = msgId === initMsgId ? 'init' : this.#options.greeting?.type;
    const resolve = this.#pendingRequests.get(msgId);
    if (resolve === undefined) return;
    // A program may reject the greeting as unsupported, but it must accept `init`.
    const isAllowedError = msgId === greetingMsgId && errorCode(body) === errorCodes.notSupported.code;
    if (msgId === greetingMsgId) this.#callbacks.greeted(this, body);
    if (type === `${requestType}_ok` || isAllowedError) resolve();
    else this.killForViolation(`must answer ${requestType} with ${requestType}_ok, but answered: ${shortened(line)}`);
  }

  #send<B extends Body>(src: string, body: B): void {
    this.deliver(JSON.stringify({ src, dest: this.id, body }));
  }

  /** Kills this incarnation for a protocol violation and ignores its further output. */
  killForViolation(violation: string): void {
    const incarnation = this.incarnation;
    if (incarnation === undefined) return;
    this.endIncarnation();
    this.#killedForViolation = incarnation;
    this.description = undefined;
    incarnation.signal('SIGKILL');
    this.#callbacks.violatedProtocol(this, violation);
    this.#callbacks.died(this);
    this.#callbacks.changed(this);
  }
}

const shortened = (line: string): string => (line.length <= 200 ? line : `${line.slice(0, 200)}…`);
