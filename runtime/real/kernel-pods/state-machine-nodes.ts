import { getOrInsert } from '../../../checkers/group-by.ts';
import type { Test } from '../../../harness/parts/test.ts';
import type { Completion } from '../../../harness/run/interfaces.ts';
import type { Op } from '../../../history/op.ts';
import { isClientId, type Message } from '../../../node-contract/message.ts';
import { Clients } from '../../cluster/clients.ts';
import type { Observer } from '../../cluster/observer.ts';
import { nodeIn } from '../../cluster/real-nodes.ts';
import { createRealOperator, type RealOperator } from '../../cluster/real-operator.ts';
import { type DescribeBody, harnessId, type MarkBody } from '../../host/wire.ts';
import type { MembershipFault } from '../../operator.ts';
import type { ClusterParts, Hosting, Proxies } from '../../pods/hosting.ts';
import type { ClusterCallbacks, PodNode } from '../../pods/node.ts';
import type { Delay } from '../../pods/peer-link.ts';
import { stateMachineTcpRetries } from '../../pods/pod.ts';
import type { Sandbox } from '../../pods/sandbox.ts';
import { nodePort, StateMachineNode } from './state-machine-node.ts';

/** Returns a node's sandbox, whose program must host the node as `hostNodeOnTcp` does. */
export type SandboxFactory = (id: string, test: Test) => Sandbox | Promise<Sandbox>;

export class StateMachineNodes implements Hosting {
  readonly network = { ports: [nodePort], tcpRetries: stateMachineTcpRetries };
  readonly #clients: Clients;
  readonly #test: Test;
  readonly #sandboxOf: SandboxFactory;
  readonly #operator: RealOperator;
  readonly #observer: Observer;
  readonly #delays = new Map<string, Map<string, Delay>>();
  #nodes: ReadonlyMap<string, StateMachineNode> = new Map();
  #callbacks: ClusterCallbacks | undefined;

  constructor(test: Test, sandboxOf: SandboxFactory, observer: Observer) {
    this.#test = test;
    this.#operator = createRealOperator(
      test,
      () => this.#nodes.values(),
      (node, message) => node.deliver(JSON.stringify(message)),
    );
    this.#clients = new Clients(test.service);
    this.#sandboxOf = sandboxOf;
    this.#observer = observer;
  }

  async create({ pods, callbacks }: ClusterParts): Promise<readonly PodNode[]> {
    this.#callbacks = callbacks;
    const addresses = Object.fromEntries([...pods].map(([id, { address }]) => [id, `${address}:${nodePort}`]));
    const shared = {
      addresses,
      onMessage: this.#handleMessage.bind(this),
      died: ({ id }: PodNode) => this.#clients.reset(id),
    };
    const nodes = await Promise.all(
      [...pods].map(
        async ([id, pod]) =>
          new StateMachineNode({ id, pod, sandbox: await this.#sandboxOf(id, this.#test), ...shared }, callbacks),
      ),
    );
    this.#nodes = new Map(nodes.map((node) => [node.id, node]));
    return nodes;
  }

  changeMembers(fault: MembershipFault): void {
    this.#operator.apply(fault);
  }

  async upgrade(node: PodNode, test: Test): Promise<void> {
    await node.upgrade(await this.#sandboxOf(node.id, test));
  }

  request(op: Op, node: PodNode): Promise<Completion> {
    return this.#clients.request(op, node.id, (message) => (node as StateMachineNode).deliver(JSON.stringify(message)));
  }

  /** The hosts of state machines delay their own messages, so they need no real proxies. */
  readonly proxies: Proxies = {
    delay: async (links, delay) => {
      for (const { from, to } of links) getOrInsert(this.#delays, from, () => new Map()).set(to, delay);
      for (const [id, delays] of this.#delays) nodeIn(this.#nodes, id).setDelays(Object.fromEntries(delays));
    },
    disrupt: ({ f }) => Promise.reject(new Error(`cannot inject ${f} into these nodes`)),
    restore: async () => {
      for (const id of this.#delays.keys()) nodeIn(this.#nodes, id).setDelays({});
      this.#delays.clear();
      return {};
    },
  };

  /** Fails the run, because these nodes must run until they are killed unless their files are damaged. */
  handlesExit(node: PodNode, code: number): true {
    this.#callbacks?.fail(new Error(`${node.id} exited with code ${code} unexpectedly. ${node.logTailText}`));
    return true;
  }

  close(error: Error | undefined): void {
    this.#operator.end();
    if (error !== undefined) this.#clients.fail(error);
  }

  #handleMessage(node: StateMachineNode, message: Message): void {
    const { dest } = message;
    if (isClientId(dest)) this.#clients.reply(message);
    else if (dest === harnessId) this.#handleReport(node, message.body as DescribeBody | MarkBody);
    else this.#callbacks?.fail(new Error(`${node.id} sent a message to ${dest}, which is neither a node nor a client`));
  }

  #handleReport(node: StateMachineNode, body: DescribeBody | MarkBody): void {
    if (body.type === 'mark') {
      this.#observer.mark(body.name);
      return;
    }
    node.description = body;
    // The message predates the pause, so the change is recorded when the node resumes.
    if (!node.paused) this.#observer.changed(node);
  }
}
