/**
 * A cluster of processes in real time. The harness acts as the network, so every message passes through here.
 *
 * Fault model: links between nodes behave as in the simulator (sim/network.ts) but have no base latency, so undisturbed
 * messages arrive immediately and in order. A client's link is never partitioned and closes when its node dies. A kill
 * is a SIGKILL and loses what the node had not synced. A pause is a SIGSTOP. Clock faults are applied by the hosts of
 * state machines. Files are damaged only while their node is down. From then on the node may crash or fail to start
 * without failing the run.
 *
 * The Node.js simulator runs this same cluster on a simulated platform (runtime/sim/hosting/maelstrom/platform.ts).
 */

import { specOptions } from '../../harness/options/spec-options.ts';
import type { Test } from '../../harness/parts/test.ts';
import { allClients, MessageLog } from '../../harness/recording/message-log.ts';
import { assertionsToStderr, isAssertionLine } from '../../harness/results/assertions.ts';
import type { Execution } from '../../harness/results/execution.ts';
import type { Completion } from '../../harness/run/interfaces.ts';
import { type Fault, isFaultOp } from '../../harness/spec/fault.ts';
import { type Random, randomStream } from '../../harness/support/random.ts';
import type { Op } from '../../history/op.ts';
import { stringifyExact } from '../../node-contract/exact-json.ts';
import { type Body, isClientId, type Message } from '../../node-contract/message.ts';
import { Clients } from '../cluster/clients.ts';
import { machineNs, type Observer } from '../cluster/observer.ts';
import { RealCluster } from '../cluster/real-cluster.ts';
import { nodeIn } from '../cluster/real-nodes.ts';
import { createRealOperator, type RealOperator } from '../cluster/real-operator.ts';
import { serviceVariable } from '../host/stdio.ts';
import { type DescribeBody, harnessId, type MarkBody } from '../host/wire.ts';
import { providedServices } from '../maelstrom-services/index.ts';
import { isMembershipFault } from '../operator.ts';
import type { Command } from '../os/node-process.ts';
import { headerBytes, Network } from '../sim/timed/network.ts';
import { envelopeSchemaError, replySchemaError } from './maelstrom-schemas.ts';
import { type ClusterCallbacks, PipeNode } from './node.ts';
import type { MachineNode, NodeMachine, Platform } from './platform.ts';
import { type ProgramNetwork, programNetwork } from './program.ts';
import { plainLine, typeOf } from './program-messages.ts';
import { ProtocolViolations } from './protocol-violations.ts';
import { TrafficCount } from './traffic.ts';

/** Returns the command that starts a node. `directory` may not exist yet. */
export type NodeCommand = (test: Test, directory: string) => Command;

export interface ClusterOptions {
  readonly command: NodeCommand;
  /** How long a node has to answer `init`. Default: 30 s. */
  readonly initTimeoutMs?: number | undefined;
  /** Receives the output of `--log-stderr`, `--log-net-send`, and `--log-net-recv`. */
  readonly announce?: ((line: string) => void) | undefined;
  /** Earlier messages are only counted. Default: 0. */
  readonly messagesFromMs?: number | undefined;
}

/** A message in flight, with its row in the message log. */
interface Envelope {
  readonly line: string;
  readonly row: number;
  /** Whether the message answers a request of its recipient. */
  readonly isReply: boolean;
}

export class PipeCluster extends RealCluster<PipeNode> implements ClusterCallbacks {
  readonly #observer: Observer;
  readonly #platform: Platform;
  readonly #operator: RealOperator;
  readonly #commandOf: (test: Test, id: string) => Command;
  readonly #clients: Clients;
  readonly #network: Network<Envelope>;
  readonly #services = providedServices();
  readonly #random: Random;
  /** The live logs. Each is undefined unless it was requested. */
  readonly #log: Readonly<Record<'sent' | 'received' | 'stderr', ClusterOptions['announce']>>;
  readonly #programNetwork: ProgramNetwork;
  readonly #traffic = new TrafficCount();
  readonly #messages: MessageLog;
  readonly #workload: string;
  #messageCount = 0;
  #begunNs = machineNs();
  /** Set only for user programs, whose protocol violations give a verdict. Those of a hosted node fail the run. */
  readonly #violations: ProtocolViolations | undefined;

  constructor(
    test: Test,
    { command, initTimeoutMs, announce, messagesFromMs = 0 }: ClusterOptions,
    platform: Platform,
    observer: Observer,
  ) {
    super(test);
    this.#observer = observer;
    this.#platform = platform;
    this.#operator = createRealOperator(
      test,
      () => this.nodes.values(),
      (node, message) => node.receive(JSON.stringify(message)),
    );
    this.#commandOf = (each, id) => command(each, platform.folderOf(id));
    this.#random = randomStream(test.spec.seed, 'services');
    this.#programNetwork = programNetwork(test.spec, randomStream(test.spec.seed, 'latency'));
    const isProgram = test.system.kind === 'program';
    this.#violations = isProgram ? new ProtocolViolations((id) => this.nodes.get(id)?.lastLines ?? []) : undefined;
    this.#workload = test.spec.workload;
    this.#clients = new Clients(test.service, (answer) => this.#violations?.unexpectedReply(answer));
    const { logNetSend, logNetRecv, logStderr } = specOptions(test.spec);
    const logIf = (isOn = false): ClusterOptions['announce'] => (isOn ? announce : undefined);
    this.#log = { sent: logIf(logNetSend), received: logIf(logNetRecv), stderr: logIf(logStderr) };
    this.nodes = new Map(
      test.nodeIds.map((id) => {
        const greeting = test.greeting?.(id);
        const env = { [serviceVariable]: test.service.name, ...(isProgram && assertionsToStderr) };
        const start = { command: this.#commandOf(test, id), isProgram, greeting, initTimeoutMs };
        const machineOf = (node: MachineNode): NodeMachine => platform.machineOf(node, env);
        return [id, new PipeNode({ id, nodeIds: test.nodeIds, machineOf, ...start }, this)];
      }),
    );
    const nowUs = (): number => Math.max(0, Math.round((machineNs() - this.#begunNs) / 1000));
    this.#messages = new MessageLog([allClients, ...test.nodeIds], nowUs, messagesFromMs * 1000);
    this.#network = new Network(test.nodeIds, randomStream(test.spec.seed, 'network'), {
      now: machineNs,
      latencyNs: () => this.#programNetwork.latencyNs(),
      sizeOf: ({ line }) => headerBytes + Buffer.byteLength(line),
      deliver: (delayNs, from, to, envelope) => {
        platform.transmit(test.nodeIds[from] as string, test.nodeIds[to] as string, delayNs, () =>
          this.#arrive(from, to, envelope),
        );
      },
    });
  }

  /** Starts all nodes concurrently and waits until each has answered `init` and the greeting. */
  async start(): Promise<void> {
    await Promise.all([...this.nodes.values()].map((node) => node.start()));
    this.check();
    await Promise.all([...this.nodes.values()].map((node) => node.greet()));
    this.check();
  }

  /** Starts the run's clock. */
  begin(): void {
    this.#violations?.begin();
    this.#begunNs = machineNs();
  }

  /** Aborted when a program's protocol violation ends the run. */
  get ended(): AbortSignal | undefined {
    return this.#violations?.signal;
  }

  observed(): Pick<Execution, 'traffic' | 'messages' | 'misdeeds' | 'remarks' | 'lastLines'> {
    const { violations: misdeeds, remarks } = this.#violations ?? {};
    const lastLines = Object.fromEntries([...this.nodes.values()].map(({ id, lastLines: lines }) => [id, lines]));
    return {
      traffic: this.#traffic.counted(),
      messages: this.#messages,
      ...(misdeeds === undefined || remarks === undefined ? {} : { misdeeds, remarks, lastLines }),
    };
  }

  /** Kills all processes and waits for them to exit. */
  async stop(): Promise<void> {
    this.#operator.end();
    await Promise.all(
      [...this.nodes.values()].map((node) => {
        node.setSpeed(100);
        return node.kill();
      }),
    );
  }

  /** Executes an op and resolves with its completion, which may never happen. Rejects if the run cannot continue. */
  async invoke(op: Op): Promise<Completion> {
    this.check();
    const { process, value } = op;
    if (isFaultOp(op)) {
      const done = await this.#inject(op.value);
      return { process, type: 'info', value: done };
    }
    const node = nodeIn(this.nodes, op.node as string);
    if (!node.up) return { process, type: 'fail', value, error: 'connection-refused' };
    return this.#clients.request(op, node.id, (message) => {
      const line = stringifyExact(message);
      this.#log.sent?.(`send ${line}`);
      this.#deliver(node, {
        line,
        row: this.#messages.sent(allClients, node.id, message.body.type, op),
        isReply: false,
      });
    });
  }

  // Callbacks from the nodes.

  onMessage(node: PipeNode, rawLine: string, message: Message): void {
    const { dest } = message;
    const receiver = this.nodes.get(dest);
    if (dest === harnessId) {
      this.#handleReport(node, message.body as DescribeBody | MarkBody);
      return;
    }
    this.#violations?.malformed(node.id, envelopeSchemaError(message));
    const line = this.#violations === undefined ? rawLine : plainLine(message, rawLine);
    this.#log.sent?.(`send ${line}`);
    if (receiver !== undefined) this.#route(node, receiver, message, line);
    else if (isClientId(dest)) {
      const op = this.#clients.opAnsweredBy(message);
      this.#messages.arrived(this.#messages.sent(node.id, allClients, typeOf(message), op));
      if (op !== undefined) this.#violations?.malformed(node.id, replySchemaError(this.#workload, message.body));
      this.#clients.reply(message, node.id);
    } else if (this.#services.has(dest)) this.#serve(node, message, line);
    else
      node.killForViolation(
        `sent a message to ${dest}, which is not a node, a client, or a service (${[...this.#services.keys()].join(', ')})`,
      );
  }

  greeted({ id }: PipeNode, reply: Body): void {
    this.#violations?.malformed(
      id,
      reply.type === 'error' ? 'an error in reply to topology' : replySchemaError(this.#workload, reply),
    );
  }

  nextMessageId(): number {
    return this.#messageCount++;
  }

  /** Delivers a request to a service and its reply to the node, both subject to latency and loss. */
  #serve(node: PipeNode, message: Message, line: string): void {
    const { dest, body } = message;
    this.#traffic.add(typeOf(message), line.length);
    const row = this.#messages.sent(node.id, dest, typeOf(message));
    if (this.#programNetwork.loses()) return;
    this.#transmit(node.id, dest, () => {
      this.#messages.arrived(row);
      const answer = this.#services.get(dest)?.answer(node.id, body, this.#random);
      if (answer === undefined) return;
      const reply = stringifyExact({ src: dest, dest: node.id, body: answer });
      this.#traffic.add(answer.type, reply.length);
      this.#log.sent?.(`send ${reply}`);
      const replyRow = this.#messages.sent(dest, node.id, answer.type);
      if (this.#programNetwork.loses()) return;
      this.#transmit(dest, node.id, () => this.#deliver(node, { line: reply, row: replyRow, isReply: true }));
    });
  }

  violatedProtocol(node: PipeNode, violation: string): void {
    const { id, lastLines } = node;
    if (this.#violations?.record(id, violation)) return;
    const stderrTail =
      lastLines.length === 0 ? 'Its stderr is empty.' : `Its stderr ends with:\n${lastLines.join('\n')}`;
    this.fail(new Error(`${id} ${violation}. ${stderrTail}`));
  }

  log(node: PipeNode, line: string): void {
    if (!isAssertionLine(line)) this.#log.stderr?.(`${node.id}: ${line}`);
    this.#observer.log(node.id, line);
  }

  changed(node: PipeNode): void {
    this.#observer.changed(node);
  }

  exitExcused(node: PipeNode): void {
    this.#observer.exitExcused(node, node.lastLines);
  }

  died(node: PipeNode): void {
    this.#clients.reset(node.id);
  }

  protected abandonOps(error: Error): void {
    this.#clients.fail(error);
  }

  #route(from: PipeNode, to: PipeNode, message: Message, line: string): void {
    const [sender, receiver] = [from.index, to.index];
    const isReply = (message.body.in_reply_to ?? null) !== null;
    const envelope = { line, row: this.#messages.sent(from.id, to.id, typeOf(message)), isReply };
    // Maelstrom classifies messages by `src`, so a request that is forwarded unchanged still counts as the client's.
    if (isClientId(message.src)) {
      this.#deliver(to, envelope);
      return;
    }
    this.#traffic.add(typeOf(message), line.length);
    if (this.#programNetwork.loses()) return;
    if (from !== to) this.#network.send(sender, receiver, envelope);
    else this.#transmit(from.id, to.id, () => this.#arrive(sender, receiver, envelope));
  }

  /** Sends over a link that faults do not affect. */
  #transmit(from: string, to: string, arrive: () => void): void {
    this.#platform.transmit(from, to, this.#programNetwork.latencyNs(), arrive);
  }

  #arrive(from: number, to: number, envelope: Envelope): void {
    if (!this.#network.admits(from, to)) {
      this.#observer.mark('messages-cut');
      return;
    }
    this.#observer.mark('messages');
    this.#deliver(nodeIn(this.nodes, this.nodeIds[to] as string), envelope);
  }

  #deliver(receiver: PipeNode, { line, row, isReply }: Envelope): void {
    if (!receiver.isStarted) return;
    this.#messages.arrived(row);
    this.#log.received?.(`recv ${line}`);
    receiver.receive(line, isReply);
  }

  #handleReport(node: PipeNode, body: DescribeBody | MarkBody): void {
    if (body.type === 'mark') {
      this.#observer.mark(body.name);
      return;
    }
    if (body.type !== 'describe') return;
    const { role, term, primary, members } = body;
    node.description = {
      role: String(role),
      term: Number.isInteger(term) ? term : 0,
      primary: primary === true,
      members,
    };
    // The message predates the pause, so the change is recorded when the node resumes.
    if (!node.paused) this.#observer.changed(node);
  }

  // Faults.

  async #inject(fault: Fault): Promise<Fault> {
    if (this.#network.inject(fault)) return fault;
    // Do not restart nodes after a protocol violation has ended the run.
    if (fault.f === 'start' && this.ended?.aborted) return { ...fault, nodes: [] };
    if (isMembershipFault(fault)) {
      this.#operator.apply(fault);
      return fault;
    }
    return this.injectIntoNodes(fault);
  }

  protected upgrade(node: PipeNode, test: Test): Promise<void> {
    return node.upgrade(this.#commandOf(test, node.id));
  }
}
