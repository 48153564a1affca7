/**
 * A cluster of processes, with the harness as its network: every message passes through here, in real time.
 *
 * Fault model: links between nodes do what those of the simulator do (sim/network.ts), but have no latency of their own:
 * what nothing disturbs arrives at once and in order. A client's link is never cut and dies with its node. A kill is a
 * SIGKILL, and loses what the node had not synced; a pause is a SIGSTOP. Clocks are faked in the hosts of ftest's own
 * nodes. Files are damaged while their node is down; if it ends by itself from then on, or does not come back, it is
 * down and no failure of the run.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Fault } from '../../harness/fault.ts';
import type { ClusterView, NodeState } from '../../harness/generators/generator.ts';
import { allClients, MessageLog } from '../../harness/message-log.ts';
import type { Completion, Execution } from '../../harness/ports.ts';
import { type Random, randomStream } from '../../harness/random.ts';
import type { Test } from '../../harness/resolved-test.ts';
import type { TestSpec } from '../../harness/spec.ts';
import type { Op } from '../../history/op.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { Value } from '../../history/value.ts';
import { stringifyExact } from '../../protocol/exact-json.ts';
import { type Body, isClientId, type Message } from '../../protocol/message.ts';
import { serviceVariable } from '../host/stdio.ts';
import { type DescribeBody, harnessId, type MarkBody } from '../host/wire.ts';
import { providedServices } from '../maelstrom-services/index.ts';
import { refusalsOfOneProcess } from '../one-process.ts';
import { isOfMembership } from '../operator.ts';
import type { Command } from '../os/node-process.ts';
import type { Reaper } from '../os/reaper.ts';
import { Clients } from '../real-time/clients.ts';
import { injectIntoNodes, mayEnd } from '../real-time/node-faults.ts';
import { machineNs } from '../real-time/observer.ts';
import { nodeIn, primariesIn, stateIn } from '../real-time/real-nodes.ts';
import { RealOperator } from '../real-time/real-operator.ts';
import { isUpgrade, type UpgradeFault, Versions } from '../rollout.ts';
import { headerBytes, Network } from '../sim/network.ts';
import { flawOfEnvelope, flawOfReply } from './maelstrom-schemas.ts';
import { Misconduct } from './misconduct.ts';
import { ClusterNode, type Surroundings } from './node.ts';
import { type ProgramNetwork, programNetwork } from './program.ts';
import { plainLine, typeOf } from './program-messages.ts';
import { TrafficCount } from './traffic.ts';

/** What a cluster tells the run that it is part of. */
export interface ClusterEvents {
  log(node: string, line: string): void;
  changed(node: ClusterNode): void;
  mark(name: string): void;
}

/** How to start a node of a test, whose own directory need not exist yet. */
export type NodeCommand = (test: Test, directory: string) => Command;

export interface ClusterOptions {
  readonly command: NodeCommand;
  /** How long a node has to answer `init`. Default: 30 s. */
  readonly initTimeoutMs?: number | undefined;
  /** Where the logs go that `--log-stderr`, `--log-net-send`, and `--log-net-recv` ask for. */
  readonly announce?: ((line: string) => void) | undefined;
}

/** A message on its way, and its row in the log. */
interface Letter {
  readonly line: string;
  readonly row: number;
  /** The receiver has asked for it. */
  readonly isReply: boolean;
}

/** What is shown while a run goes on; nothing where it was not asked for. */
interface Shown {
  readonly sent?: ((line: string) => void) | undefined;
  readonly received?: ((line: string) => void) | undefined;
  readonly stderr?: ((node: string, line: string) => void) | undefined;
}

function logOf(options: TestSpec['options'], announce: ClusterOptions['announce']): Shown {
  if (announce === undefined) return {};
  return {
    ...(options['log-net-send'] ? { sent: (line) => announce(`send ${line}`) } : {}),
    ...(options['log-net-recv'] ? { received: (line) => announce(`recv ${line}`) } : {}),
    ...(options['log-stderr'] ? { stderr: (node, line) => announce(`${node}: ${line}`) } : {}),
  };
}

export class Cluster implements ClusterView, Surroundings {
  readonly nodeIds: readonly string[];
  /** Rejects when the run cannot go on; never resolves. */
  readonly failure: Promise<never>;
  readonly #events: ClusterEvents;
  readonly #reaper: Reaper;
  readonly #versions: Versions;
  readonly #operator: RealOperator<ClusterNode>;
  readonly #commandOf: (test: Test, id: string) => Command;
  readonly #nodes: ReadonlyMap<string, ClusterNode>;
  readonly #clients: Clients;
  readonly #network: Network<Letter>;
  readonly #damaged = new Set<string>();
  readonly #provided = providedServices();
  readonly #random: Random;
  readonly #log: Shown;
  readonly #programNetwork: ProgramNetwork;
  readonly #traffic = new TrafficCount();
  readonly #messages: MessageLog;
  readonly #workload: string;
  #messageCount = 0;
  #begunNs = machineNs();
  /** Of programs of the user's own: theirs is a verdict, where that of a node of ftest's is a failure. */
  readonly #misconduct: Misconduct | undefined;
  #failed: Error | undefined;
  #rejectFailure: (error: Error) => void = () => {};

  constructor(
    test: Test,
    { command, initTimeoutMs, announce }: ClusterOptions,
    directory: string,
    reaper: Reaper,
    events: ClusterEvents,
  ) {
    this.nodeIds = test.nodeIds;
    this.#events = events;
    this.#reaper = reaper;
    this.#versions = new Versions(test);
    this.#operator = new RealOperator(
      test,
      () => this.#nodes.values(),
      (node, message) => node.receive(JSON.stringify(message)),
    );
    this.#commandOf = (each, id) => command(each, join(directory, id));
    this.#random = randomStream(test.spec.seed, 'services');
    this.#programNetwork = programNetwork(test.spec, randomStream(test.spec.seed, 'latency'));
    const ofProgram = test.system.kind === 'program';
    this.#misconduct = ofProgram ? new Misconduct((id) => this.#nodes.get(id)?.lastLines ?? []) : undefined;
    this.#workload = test.spec.workload;
    this.#clients = new Clients(test.service, (answer) => this.#misconduct?.answered(answer));
    this.#log = logOf(test.spec.options, announce);
    this.#nodes = new Map(
      test.nodeIds.map((id) => {
        const folder = join(directory, id);
        if (ofProgram) mkdirSync(folder);
        const greeting = test.greeting?.(id);
        const env = { [serviceVariable]: test.service.name };
        const start = { command: this.#commandOf(test, id), isProgram: ofProgram, env, greeting, initTimeoutMs };
        return [id, new ClusterNode({ id, nodeIds: test.nodeIds, folder, ...start }, this)];
      }),
    );
    const nowUs = (): number => Math.max(0, Math.round((machineNs() - this.#begunNs) / 1000));
    this.#messages = new MessageLog([allClients, ...test.nodeIds], nowUs);
    this.#network = new Network(test.nodeIds, randomStream(test.spec.seed, 'network'), {
      now: machineNs,
      latencyNs: () => this.#programNetwork.latencyNs(),
      sizeOf: ({ line }) => headerBytes + Buffer.byteLength(line),
      deliver: (delayNs, from, to, letter) => {
        after(delayNs, () => this.#arrive(from, to, letter));
      },
    });
    this.failure = new Promise((_, reject) => {
      this.#rejectFailure = reject;
    });
    // Nobody may be waiting for it just then: `check` tells those who come later.
    this.failure.catch(() => {});
  }

  /** Starts all nodes at once; resolves when each has answered `init`. */
  async start(): Promise<void> {
    await Promise.all([...this.#nodes.values()].map((node) => node.start()));
    this.check();
    await Promise.all([...this.#nodes.values()].map((node) => node.greet()));
    this.check();
  }

  /** The run's time begins now. */
  begin(): void {
    this.#misconduct?.begin();
    this.#begunNs = machineNs();
  }

  /** Aborted when a program has done what ends the run. */
  get ended(): AbortSignal | undefined {
    return this.#misconduct?.signal;
  }

  observed(): Pick<Execution, 'traffic' | 'messages' | 'misdeeds' | 'remarks' | 'lastLines'> {
    const { misdeeds, remarks } = this.#misconduct ?? {};
    const lastLines = Object.fromEntries([...this.#nodes.values()].map(({ id, lastLines: lines }) => [id, lines]));
    return {
      traffic: this.#traffic.counted(),
      messages: this.#messages,
      ...(misdeeds === undefined || remarks === undefined ? {} : { misdeeds, remarks, lastLines }),
    };
  }

  /** Ends every process; resolves when none is left. */
  async stop(): Promise<void> {
    this.#operator.end();
    await Promise.all(
      [...this.#nodes.values()].map((node) => {
        node.setSpeed(100);
        return node.kill();
      }),
    );
  }

  stateOf(id: string): NodeState {
    return stateIn(this.#nodes, id);
  }

  primaries(): readonly string[] {
    return primariesIn(this.#nodes);
  }

  /** Carries an invocation out; resolves when it has ended, which may be never. Rejects when the run cannot go on. */
  async invoke(op: Op): Promise<Completion> {
    this.check();
    const { process, value } = op;
    if (process === 'nemesis') {
      const done = await this.#carryOut(value as unknown as Fault);
      return { process, type: 'info', value: done as unknown as Value };
    }
    const node = nodeIn(this.#nodes, op.node as string);
    if (!node.up) return { process, type: 'fail', value, error: 'connection-refused' };
    return this.#clients.ask(op, node.id, (message) => {
      const line = stringifyExact(message);
      this.#log.sent?.(line);
      this.#give(node, { line, row: this.#messages.sent(allClients, node.id, message.body.type, op), isReply: false });
    });
  }

  /** Throws if the run cannot go on. */
  check(): void {
    if (this.#failed !== undefined) throw this.#failed;
  }

  // Surroundings of the nodes.

  said(node: ClusterNode, written: string, message: Message): void {
    const { dest } = message;
    const receiver = this.#nodes.get(dest);
    if (dest === harnessId) {
      this.#hear(node, message.body as DescribeBody | MarkBody);
      return;
    }
    this.#misconduct?.malformed(node.id, flawOfEnvelope(message));
    const line = this.#misconduct === undefined ? written : plainLine(message, written);
    this.#log.sent?.(line);
    if (receiver !== undefined) this.#route(node, receiver, message, line);
    else if (isClientId(dest)) {
      const op = this.#clients.askedBy(message);
      this.#messages.arrived(this.#messages.sent(node.id, allClients, typeOf(message), op));
      if (op !== undefined) this.#misconduct?.malformed(node.id, flawOfReply(this.#workload, message.body));
      this.#clients.reply(message, node.id);
    } else if (this.#provided.has(dest)) this.#serve(node, message, line);
    else
      node.misbehave(
        `sends to ${dest}, which is neither a node nor a client, nor a service: ${[...this.#provided.keys()].join(', ')}`,
      );
  }

  greeted({ id }: ClusterNode, reply: Body): void {
    this.#misconduct?.malformed(
      id,
      reply.type === 'error' ? 'an error in reply to topology' : flawOfReply(this.#workload, reply),
    );
  }

  nextMessageId(): number {
    return this.#messageCount++;
  }

  /** A service takes a request, and answers. */
  #serve(node: ClusterNode, message: Message, line: string): void {
    const { dest, body } = message;
    this.#traffic.add(typeOf(message), line.length);
    const row = this.#messages.sent(node.id, dest, typeOf(message));
    if (this.#programNetwork.loses()) return;
    after(this.#programNetwork.latencyNs(), () => {
      this.#messages.arrived(row);
      const answer = this.#provided.get(dest)?.answer(node.id, body, this.#random);
      if (answer === undefined) return;
      const reply = stringifyExact({ src: dest, dest: node.id, body: answer });
      this.#traffic.add(answer.type, reply.length);
      this.#log.sent?.(reply);
      const replyRow = this.#messages.sent(dest, node.id, answer.type);
      if (this.#programNetwork.loses()) return;
      after(this.#programNetwork.latencyNs(), () => this.#give(node, { line: reply, row: replyRow, isReply: true }));
    });
  }

  misbehaved(node: ClusterNode, deed: string): void {
    const { id, lastLines } = node;
    if (this.#misconduct?.misbehaved(id, deed)) return;
    const words = lastLines.length === 0 ? 'Its stderr is empty.' : `The end of its stderr:\n${lastLines.join('\n')}`;
    this.#fail(new Error(`${id} ${deed}. ${words}`));
  }

  isDamaged({ id }: ClusterNode): boolean {
    return this.#damaged.has(id);
  }

  log(node: ClusterNode, line: string): void {
    this.#log.stderr?.(node.id, line);
    this.#events.log(node.id, line);
  }

  changed(node: ClusterNode): void {
    this.#events.changed(node);
  }

  died(node: ClusterNode): void {
    this.#clients.reset(node.id);
  }

  watch(group: number): void {
    this.#reaper.watch(group);
  }

  forget(group: number): void {
    this.#reaper.forget(group);
  }

  #fail(error: Error): void {
    if (this.#failed !== undefined) return;
    this.#failed = error;
    this.#rejectFailure(error);
    this.#clients.fail(error);
  }

  #route(from: ClusterNode, to: ClusterNode, message: Message, line: string): void {
    const [sender, receiver] = [from.index, to.index];
    const isReply = (message.body.in_reply_to ?? null) !== null;
    const letter = { line, row: this.#messages.sent(from.id, to.id, typeOf(message)), isReply };
    // Maelstrom goes by `src`: a request that is forwarded unchanged is still the client's message.
    if (isClientId(message.src)) {
      this.#give(to, letter);
      return;
    }
    this.#traffic.add(typeOf(message), line.length);
    if (this.#programNetwork.loses()) return;
    if (from !== to) this.#network.send(sender, receiver, letter);
    else after(this.#programNetwork.latencyNs(), () => this.#arrive(sender, receiver, letter));
  }

  #arrive(from: number, to: number, letter: Letter): void {
    if (!this.#network.admits(from, to)) {
      this.#events.mark('messages-cut');
      return;
    }
    this.#events.mark('messages');
    this.#give(nodeIn(this.#nodes, this.nodeIds[to] as string), letter);
  }

  #give(receiver: ClusterNode, { line, row, isReply }: Letter): void {
    if (!receiver.isStarted) return;
    this.#messages.arrived(row);
    this.#log.received?.(line);
    receiver.receive(line, isReply);
  }

  #hear(node: ClusterNode, body: DescribeBody | MarkBody): void {
    if (body.type === 'mark') {
      this.#events.mark(body.name);
      return;
    }
    if (body.type !== 'describe') return;
    const { type, role, term, primary, members } = body;
    const said = { type, role: String(role), term: Number.isInteger(term) ? term : 0, primary: primary === true };
    node.description = { ...said, members };
    // The pause began after it spoke, and is over when it is said to be.
    if (!node.paused) this.#events.changed(node);
  }

  // Faults.

  /** Gives what really happened: nodes that were down already are left out of a kill, and so on. */
  async #carryOut(fault: Fault): Promise<Fault> {
    if (this.#network.inject(fault)) return fault;
    // Nothing is left to be tested.
    if (fault.f === 'start' && this.ended?.aborted) return { ...fault, nodes: [] };
    if (isUpgrade(fault)) return this.#upgrade(fault);
    if (isOfMembership(fault)) {
      this.#operator.carryOut(fault);
      return fault;
    }
    for (const id of mayEnd(fault)) this.#damaged.add(id);
    const done = await injectIntoNodes(fault, this.#nodes);
    if (done === undefined) throw new Error(`processes cannot ${fault.f}: ${refusals[fault.f]}`);
    return done;
  }

  /** One node after the other: the next when the last one has answered `init`. */
  async #upgrade(fault: UpgradeFault): Promise<Fault> {
    const { nodes, test } = this.#versions.rollOut(fault);
    for (const id of nodes) await nodeIn(this.#nodes, id).upgrade(this.#commandOf(test, id));
    return fault.f === 'upgrade' ? { ...fault, nodes } : fault;
  }
}

/** At once where it takes no time. A run that is over does not wait for it. */
function after(delayNs: number, act: () => void): void {
  if (delayNs === 0) act();
  else setTimeout(act, delayNs / nsPerMs).unref();
}

const honestDisks = 'the disk of this machine syncs what it is told to; for one that does not use the simulator';
const keptTime = 'processes keep to the time that things take; for any order use the simulator';

/** Why a fault cannot be injected into processes; of those that can be, nothing. */
export const refusals: Readonly<Partial<Record<Fault['f'], string>>> = {
  'ignored-fsync': honestDisks,
  'any-order': keptTime,
  'in-order': keptTime,
  ...refusalsOfOneProcess,
};

const clockOfOthers = "a program reads the clock of this machine: only ftest's own nodes are fooled";
const diskOfOthers = "a program writes to the disk of this machine: only the disks of ftest's own nodes fail";

/** The same of programs of the user's own. */
export const refusalsOfPrograms: typeof refusals = {
  bump: clockOfOthers,
  drift: clockOfOthers,
  strobe: clockOfOthers,
  eio: diskOfOthers,
  enospc: diskOfOthers,
  'failed-fsync': diskOfOthers,
  'slow-disk': diskOfOthers,
  misdirect: diskOfOthers,
  'torn-write': diskOfOthers,
  'lose-unfsynced': diskOfOthers,
};
