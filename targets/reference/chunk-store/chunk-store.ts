/**
 * An append-only file store modeled on GFS (Ghemawat, Gobioff, Leung 2003) and HDFS. The first node is the name node,
 * which maps files to blocks. The others are data nodes, which store the blocks. Every node also runs the client
 * library.
 */

import { isClientId, type Message } from '../../../node-contract/message.ts';
import type { Boot, Description, Effect, Event, StartEvent } from '../../../node-contract/node.ts';
import { Outbox } from '../../../node-contract/outbox.ts';
import { deliver, type Handlers } from '../../shared/handlers.ts';
import type { Request } from '../../shared/machines/machine.ts';
import type { ChunkStoreConfig } from './config.ts';
import { DataNode } from './data-node.ts';
import { FileClient } from './file-client.ts';
import type { ChunkStoreBody, ChunkStoreMessage } from './messages.ts';
import { NameNode } from './name-node.ts';

export interface ChunkStoreDescription extends Description {
  readonly role: 'name node' | 'data node';
  /**
   * Data node only: the records most recently received from another node, and those most recently acknowledged as
   * primary.
   */
  readonly received: DataNode['received'];
  readonly acknowledged: DataNode['acknowledged'];
  /** Name node only: the most recently closed block, and the number of known blocks. */
  readonly closed: NameNode['closed'];
  readonly blockCount: number | undefined;
}

export class ChunkStore implements ChunkStoreDescription {
  readonly #config: ChunkStoreConfig;
  readonly #out = new Outbox<ChunkStoreBody>();
  readonly #client: FileClient;
  /** In a single-node cluster, the node has both roles. */
  readonly #nameNode: NameNode | undefined;
  readonly #dataNode: DataNode | undefined;

  constructor({ id, nodeIds, config }: Boot<ChunkStoreConfig>) {
    const nameNode = nodeIds[0] as string;
    const dataNodes = nodeIds.length === 1 ? nodeIds : nodeIds.slice(1);
    this.#config = config;
    this.#client = new FileClient(config, this.#out, nameNode);
    if (id === nameNode) this.#nameNode = new NameNode(config, this.#out, dataNodes);
    if (dataNodes.includes(id)) this.#dataNode = new DataNode(id, config, this.#out, nameNode);
  }

  // The description.

  get role(): 'name node' | 'data node' {
    return this.primary ? 'name node' : 'data node';
  }
  get primary(): boolean {
    return this.#nameNode !== undefined;
  }
  readonly term = 0;
  get received(): DataNode['received'] {
    return this.#dataNode?.received;
  }
  get acknowledged(): DataNode['acknowledged'] {
    return this.#dataNode?.acknowledged;
  }
  get closed(): NameNode['closed'] {
    return this.#nameNode?.closed;
  }
  get blockCount(): number | undefined {
    return this.#nameNode?.blockCount;
  }

  step(event: Event<ChunkStoreBody>): readonly Effect<ChunkStoreBody>[] {
    if (event.type === 'message') this.#receive(event.message);
    else if (event.type === 'start') this.#start(event);
    else this.#tick();
    return this.#out.take();
  }

  #tick(): void {
    this.#client.onTick();
    this.#dataNode?.onTick();
    this.#nameNode?.onTick();
    this.#out.setTimer('tick', this.#config.tickMs);
  }

  #start({ durable }: StartEvent): void {
    this.#dataNode?.restore(durable);
    this.#nameNode?.start(durable);
    this.#dataNode?.report();
    this.#out.setTimer('tick', this.#config.tickMs);
  }

  #receive({ src, body }: Message<ChunkStoreBody>): void {
    if (isClientId(src)) this.#client.onRequest(src, body as Request);
    else deliver(this.#handlers, src, body);
  }

  readonly #handlers: Handlers<ChunkStoreMessage> = {
    // Handled by the client library.
    opened: (_, body) => this.#client.onOpened(body),
    located: (_, body) => this.#client.onLocated(body),
    content: (_, body) => this.#client.onContent(body),
    appended: (_, body) => this.#client.onAppended(body),
    refused: (_, body) => this.#client.onRefused(body),
    // Handled by a data node.
    'read-blocks': (src, body) => this.#dataNode?.onRead(src, body),
    'append-record': (src, body) => this.#dataNode?.onAppend(src, body),
    packet: (_, body) => this.#dataNode?.onPacket(body),
    ack: (_, body) => this.#dataNode?.onAck(body),
    closed: (_, body) => this.#dataNode?.onClosed(body),
    seal: (src, body) => this.#dataNode?.onSeal(src, body),
    'ask-report': () => this.#dataNode?.report(),
    replicate: (_, body) => this.#dataNode?.onReplicate(body),
    copy: (_, body) => this.#dataNode?.onCopy(body),
    // Handled by the name node.
    open: (src, body) => this.#nameNode?.onOpen(src, body),
    locate: (src, body) => this.#nameNode?.onLocate(src, body),
    heartbeat: (src, body) => this.#nameNode?.onHeartbeat(src, body),
    full: (src, body) => this.#nameNode?.onFull(src, body),
    stalled: (src, body) => this.#nameNode?.onStalled(src, body),
    sealed: (src, body) => this.#nameNode?.onSealed(src, body),
    report: (src, body) => this.#nameNode?.onReport(src, body),
    copied: (src, body) => this.#nameNode?.onCopied(src, body),
  };
}
