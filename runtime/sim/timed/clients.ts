/** The clients of the timed simulator. Their links to the nodes have latency, and are never partitioned. */
import { allClients, type MessageLog } from '../../../harness/recording/message-log.ts';
import type { Completion, Session } from '../../../harness/run/interfaces.ts';
import { type Random, randomStream } from '../../../harness/support/random.ts';
import type { Op } from '../../../history/op.ts';
import { ClientRequests, connectionRefused, type Request } from '../client-requests.ts';
import type { ReplyListener } from '../quiescence.ts';
import { eventKinds, type Reply, type SimulatedCluster } from './events.ts';
import { clientLatency } from './latency.ts';
import type { NodeHost } from './node-host.ts';

export class TimedClients {
  onReply: ReplyListener | undefined;
  readonly #cluster: SimulatedCluster;
  readonly #requests: ClientRequests;
  readonly #random: Random;
  readonly #log: MessageLog | undefined;

  constructor(cluster: SimulatedCluster, session: Session) {
    this.#cluster = cluster;
    this.#requests = new ClientRequests(session);
    this.#random = randomStream(session.test.spec.seed, 'clients');
    this.#log = cluster.observations.messageLog;
  }

  sendRequest(op: Op, process: number): void {
    const node = this.#cluster.node(op.node as string);
    if (node.alive) {
      const request = this.#requests.open(op, process);
      this.#log?.left(request.message, allClients, node.id, request.message.body.type, op);
      this.#afterLatency(eventKinds.request, node, request);
    } else this.#afterLatency(eventKinds.completion, node, connectionRefused(op));
  }

  deliverRequest(node: NodeHost, request: Request): void {
    if (!this.#requests.isOpen(request)) return;
    this.#log?.received(request.message);
    node.receive(request.message);
  }

  sendReply(node: NodeHost, reply: Reply): void {
    this.#log?.left(reply, node.id, allClients, reply.body.type, this.#requests.opAnsweredBy(reply.client, reply.body));
    this.#afterLatency(eventKinds.reply, node, reply);
  }

  /** Returns undefined if no client is waiting for the reply. */
  deliverReply(reply: Reply): Completion | undefined {
    this.#log?.received(reply);
    this.onReply?.(reply.client, reply.body);
    return this.#requests.complete(reply.client, reply.body, this.#cluster.now);
  }

  resetConnections(node: NodeHost): void {
    for (const completion of this.#requests.reset(node.id)) this.#afterLatency(eventKinds.completion, node, completion);
  }

  #afterLatency(kind: number, node: NodeHost, payload: Request | Reply | Completion): void {
    this.#cluster.queue.push(this.#cluster.now + clientLatency.sample(this.#random), kind, node.index, payload);
  }
}
