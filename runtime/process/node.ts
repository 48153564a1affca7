/** A node of the cluster across its lives, as the harness sees it from its end of the pipes. */

import { LogTail } from '../../harness/diagnostics/log-tail.ts';
import type { DamagedFile, FileDamage, StrobeFault } from '../../harness/fault.ts';
import { type Body, errorCodes, isClientId, type Message } from '../../protocol/message.ts';
import { errorCode } from '../../protocol/services/errors.ts';
import { NodeClock } from '../host/clock.ts';
import type { DiskFault } from '../host/disk-faults.ts';
import { DiskOrders } from '../host/disk-orders.ts';
import { clockBody, type DescribeBody, harnessId, type InitBody, initClientId, parseMessage } from '../host/wire.ts';
import { damageFileIn } from '../os/damage.ts';
import { type Command, type Ended, messageLengthMax, NodeProcess } from '../os/node-process.ts';
import { Throttle } from '../os/throttle.ts';
import { parseProgramMessage, withId } from './program-messages.ts';

/** A node has this long to answer `init`, in milliseconds; a JVM on a busy machine needs several seconds. */
const usualInitTimeoutMs = 30_000;

/** So much may wait for a node to read it, in bytes: more than one that is paused for a while has to catch up with. */
const waitingLengthMax = 256 * 1024 * 1024;

/** The most messages that may wait until a node has answered `init` and the greeting. */
const earlyMax = 1_000_000;

/** So many characters of a node's log are kept. */
const logLengthMax = 256 * 1024 * 1024;

const initMsgId = 1;
const greetingMsgId = 2;

/** What a node needs of the cluster around it. */
export interface Surroundings {
  /** It said something, to whomever. */
  said(node: ClusterNode, line: string, message: Message): void;
  /** It answered the greeting. */
  greeted(node: ClusterNode, reply: Body): void;
  /** The `id` for the envelope of the next message to a program. */
  nextMessageId(): number;
  log(node: ClusterNode, line: string): void;
  /** What `role` says has changed. */
  changed(node: ClusterNode): void;
  /** Nothing more will come from this life, which the harness ended. */
  died(node: ClusterNode): void;
  watch(group: number): void;
  forget(group: number): void;
  /** Files of this node were damaged: from now on it may end by itself, and stay down. */
  isDamaged(node: ClusterNode): boolean;
  /**
   * It did what no node may, and has been ended if it had not ended.
   *
   * @param deed the rest of a sentence that begins with the node
   */
  misbehaved(node: ClusterNode, deed: string): void;
  /** Rejects when the run cannot go on. */
  readonly failure: Promise<never>;
}

export interface NodeOptions {
  readonly id: string;
  readonly nodeIds: readonly string[];
  /** Its own, where its files are. */
  readonly folder: string;
  readonly command: Command;
  /** Whether it is a program of the user's own: it runs in its folder, which exists then. */
  readonly isProgram: boolean;
  /** Variables of its environment, besides those of ftest. */
  readonly env?: Readonly<Record<string, string>> | undefined;
  /** What it is told once it has answered `init`, and must acknowledge. */
  readonly greeting?: Body | undefined;
  readonly initTimeoutMs?: number | undefined;
}

export class ClusterNode {
  readonly id: string;
  /** Its place among the nodes. */
  readonly index: number;
  readonly #options: NodeOptions;
  #command: Command;
  readonly #surroundings: Surroundings;
  /** What its host's clock is, kept here because a clock outlives a process. */
  readonly #clock = new NodeClock();
  readonly #diskOrders = new DiskOrders();
  readonly #throttle = new Throttle(() => (this.up && !this.paused ? this.#life : undefined));
  #life: NodeProcess | undefined;
  /** What waits for an answer to a message of the harness, by its msg_id. */
  readonly #awaited = new Map<number, () => void>();
  #logLength = 0;
  readonly #logTail = new LogTail();

  /** It has answered `init` and has not been killed since. */
  up = false;
  paused = false;
  hasEndedByItself = false;
  #hasBeenGreeted = false;
  /** Messages that wait until it has answered `init` and, after a restart, the greeting. */
  #early: string[] | undefined;
  /** Whether this incarnation has sent a message that could be answered. */
  #hasSent = false;
  /** The life that was ended because it misbehaved. */
  #dismissed: NodeProcess | undefined;
  /** What it last said of itself in this life. */
  description: DescribeBody | undefined;

  constructor(options: NodeOptions, surroundings: Surroundings) {
    this.id = options.id;
    this.index = options.nodeIds.indexOf(options.id);
    this.#options = options;
    this.#command = options.command;
    this.#surroundings = surroundings;
  }

  /**
   * Begins a life, and resolves when the node has answered `init`; false if it runs already. Rejects with the cluster.
   */
  async start(): Promise<boolean> {
    if (this.#life !== undefined) return false;
    this.#hasSent = false;
    this.hasEndedByItself = false;
    const life = this.#spawn();
    if (life.group !== undefined) this.#surroundings.watch(life.group);
    this.#life = life;
    if (!this.#clock.isRight) this.#sendClock();
    for (const order of this.#diskOrders.standing) this.#send(harnessId, order);
    const init: InitBody = { type: 'init', msg_id: initMsgId, node_id: this.id, node_ids: this.#options.nodeIds };
    const early: string[] = [];
    this.#early = early;
    await this.#ask(life, init);
    if (this.#hasBeenGreeted && this.#life === life) await this.greet();
    if (this.#early === early) this.#early = undefined;
    if (this.#life === life) for (const line of early) this.deliver(line);
    this.up = this.#life === life;
    if (this.up) this.#surroundings.changed(this);
    return this.up;
  }

  /** Tells it what the workload has to say first. In later lives `start` does so. */
  async greet(): Promise<void> {
    const { greeting } = this.#options;
    if (greeting === undefined || this.#life === undefined) return;
    this.#hasBeenGreeted = true;
    await this.#ask(this.#life, { ...greeting, msg_id: greetingMsgId });
  }

  /** Resolves when the node has answered, or has ended. Rejects with the cluster. */
  async #ask(life: NodeProcess, body: Body & { readonly msg_id: number }): Promise<void> {
    const answered = new Promise<void>((resolve) => {
      this.#awaited.set(body.msg_id, resolve);
    });
    const { initTimeoutMs = usualInitTimeoutMs } = this.#options;
    const timeout = setTimeout(() => this.#isLate(life, body.type, initTimeoutMs), initTimeoutMs);
    this.#send(initClientId, body);
    try {
      await Promise.race([answered, life.ended, this.#surroundings.failure]);
    } finally {
      clearTimeout(timeout);
    }
  }

  /**
   * Ends this life at once, and resolves when all it said has been heard; false if it is down already, or has just
   * ended by itself.
   */
  async kill(): Promise<boolean> {
    const life = this.#life;
    if (life === undefined) {
      await this.#dismissed?.ended;
      return false;
    }
    this.#life = undefined;
    this.up = false;
    this.paused = false;
    life.signal('SIGKILL');
    const { how, killed } = await life.ended;
    if (!killed) {
      this.#hasEndedByItself(how);
      return false;
    }
    this.description = undefined;
    this.#surroundings.died(this);
    this.#surroundings.changed(this);
    return true;
  }

  /** From now on it is started by this command; if it runs, it is killed for that and started again. */
  async upgrade(command: Command): Promise<void> {
    const ran = await this.kill();
    this.#command = command;
    if (ran) await this.start();
  }

  pause(): boolean {
    if (this.#life === undefined || this.paused) return false;
    this.paused = true;
    this.#life.signal('SIGSTOP');
    this.#surroundings.changed(this);
    return true;
  }

  resume(): boolean {
    if (this.#life === undefined || !this.paused) return false;
    this.paused = false;
    this.#life.signal('SIGCONT');
    this.#surroundings.changed(this);
    return true;
  }

  /** It runs so many percent of the time, in this life and in later ones once they serve. */
  setSpeed(percent: number): void {
    this.#throttle.set(percent);
  }

  /** Damages one of its files; undefined where it is not down, or has none. */
  async damage(fault: FileDamage): Promise<DamagedFile | undefined> {
    const { folder } = this.#options;
    return this.#life === undefined ? damageFileIn([{ source: folder, folder }], this.id, fault) : undefined;
  }

  failDisk(fault: DiskFault): boolean {
    this.#send(harnessId, this.#diskOrders.order(fault));
    return this.#life !== undefined;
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

  /**
   * Delivers a message once the node is ready: it may handle messages on several threads, so the order on stdin is not
   * enough. A reply is delivered at once, because the node may be waiting for it in order to get ready.
   */
  receive(line: string, isReply = false): void {
    if (this.#early === undefined || (isReply && this.#hasSent)) this.deliver(line);
    else if (this.#early.push(line) > earlyMax) {
      this.misbehave(`has not finished starting, and ${earlyMax} messages wait for it`);
    }
  }

  /** Gives it a message at once, as the line that it is. */
  deliver(line: string): void {
    const life = this.#life;
    if (life === undefined) return;
    life.write(this.#options.isProgram ? withId(line, this.#surroundings.nextMessageId()) : line);
    if (life.waitingLength <= waitingLengthMax) return;
    this.misbehave(`does not keep up: ${waitingLengthMax / 1024 / 1024} MiB of messages wait for it to read them`);
  }

  get lastLines(): readonly string[] {
    return this.#logTail.lines;
  }

  /** Whether it runs, though it may not have answered `init` yet. */
  get isStarted(): boolean {
    return this.#life !== undefined;
  }

  /** `down`, `paused`, or what the node says; a foreign program that says nothing is `up`. */
  get role(): string {
    if (this.#life === undefined) return 'down';
    return this.paused ? 'paused' : (this.description?.role ?? 'up');
  }

  #spawn(): NodeProcess {
    const { folder, isProgram, env } = this.#options;
    const events = {
      line: (line: string) => {
        // What else comes from one that has misbehaved does not matter.
        if (this.#dismissed !== life) this.#hear(line);
      },
      log: (line: string) => this.#log(line),
      exited: ({ how }: Ended) => {
        if (life.group !== undefined) this.#surroundings.forget(life.group);
        // Of one that is being killed, `kill` says so.
        if (this.#life !== life) return;
        this.#life = undefined;
        this.up = false;
        this.paused = false;
        this.#hasEndedByItself(how);
      },
    };
    const life: NodeProcess = new NodeProcess(this.#command, events, { cwd: isProgram ? folder : undefined, env });
    return life;
  }

  #log(line: string): void {
    this.#logTail.push(line);
    if (this.#logLength > logLengthMax) return;
    this.#logLength += line.length;
    this.#surroundings.log(this, this.#logLength > logLengthMax ? 'The rest of this log is left out.' : line);
  }

  #hasEndedByItself(how: string): void {
    this.hasEndedByItself = true;
    this.description = undefined;
    this.#surroundings.log(this, `${this.id} ${how}`);
    // First: clients that learn of the death go on, and the run must not.
    if (!this.#surroundings.isDamaged(this)) {
      this.#surroundings.misbehaved(this, `${how}, and nobody had killed it`);
    }
    this.#surroundings.died(this);
    this.#surroundings.changed(this);
  }

  /** It has not answered for so long that it never will. */
  #isLate(life: NodeProcess, question: string, timeoutMs: number): void {
    if (!this.#surroundings.isDamaged(this)) {
      this.misbehave(`has not answered ${question} within ${timeoutMs / 1000} s`);
    } else if (this.#life === life) life.signal('SIGKILL');
  }

  #hear(line: string): void {
    const message = this.#options.isProgram ? parseProgramMessage(line) : parseMessage(line);
    if (message === undefined) {
      const most = line.length > messageLengthMax ? `, of ${messageLengthMax / 1024 / 1024} Mi characters at most` : '';
      this.misbehave(`must write messages on stdout, a JSON object a line${most}, and wrote: ${shortened(line)}`);
    } else if (message.src !== this.id && !this.#mayForward(message.src)) {
      this.misbehave(`wrote a message whose src is not its own id: ${shortened(line)}`);
    } else if (message.dest === initClientId) {
      this.#hearAnswer(message.body, line);
    } else {
      if (message.dest !== harnessId) this.#hasSent = true;
      this.#surroundings.said(this, line, message);
    }
  }

  /** Programs pass the requests of clients on to others as they came. */
  #mayForward(src: string): boolean {
    const { isProgram, nodeIds } = this.#options;
    return isProgram && (isClientId(src) || nodeIds.includes(src));
  }

  #hearAnswer(body: Body, line: string): void {
    const { in_reply_to: msgId = 0, type } = body;
    const asked = msgId === initMsgId ? 'init' : this.#options.greeting?.type;
    const resolve = this.#awaited.get(msgId);
    if (resolve === undefined) return;
    // A program may do without what it is told first, but not without its id.
    const may = msgId === greetingMsgId && errorCode(body) === errorCodes.notSupported.code;
    if (msgId === greetingMsgId) this.#surroundings.greeted(this, body);
    if (type === `${asked}_ok` || may) resolve();
    else this.misbehave(`must answer ${asked} with ${asked}_ok, and answered: ${shortened(line)}`);
  }

  #sendClock(): void {
    this.#send(harnessId, clockBody(this.#clock));
  }

  #send<B extends Body>(src: string, body: B): void {
    this.deliver(JSON.stringify({ src, dest: this.id, body }));
  }

  /** It did what no node may: this life ends, and nothing more of it is heard. */
  misbehave(deed: string): void {
    const life = this.#life;
    if (life === undefined) return;
    this.#life = undefined;
    this.#dismissed = life;
    this.up = false;
    this.paused = false;
    this.description = undefined;
    life.signal('SIGKILL');
    this.#surroundings.misbehaved(this, deed);
    this.#surroundings.died(this);
    this.#surroundings.changed(this);
  }
}

const shortened = (line: string): string => (line.length <= 200 ? line : `${line.slice(0, 200)}…`);
