/**
 * An append-only file store modeled on GFS (Ghemawat, Gobioff, Leung 2003) and HDFS. The first node is the name node,
 * which maps files to blocks. The others are data nodes, which store the blocks. Every node also runs the client
 * library.
 */
import { isClientId, type Message } from '../../../node-contract/message.ts';
import type { Boot, Description, Effect, Event, StartEvent } from '../../../node-contract/node.ts';
import { Outbox } from '../../../node-contract/outbox.ts';
import type { Request } from '../../shared/machines/machine.ts';
import type { ChunkStoreConfig } from './config.ts';
import { DataNode } from './data-node.ts';
import { FileClient } from './file-client.ts';
import type {
  Ack,
  Append,
  Appended,
  ChunkStoreBody,
  Closed,
  Content,
  Copied,
  Copy,
  Full,
  Heartbeat,
  Locate,
  Located,
  Open,
  Opened,
  Packet,
  Read,
  Refused,
  Replicate,
  Report,
  Seal,
  Sealed,
  Stalled,
} from './messages.ts';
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
  readonly trustsDisk: boolean;
  readonly #config: ChunkStoreConfig;
  readonly #out = new Outbox<ChunkStoreBody>();
  readonly #client: FileClient;
  /** In a single-node cluster, the node has both roles. */
  readonly #nameNode: NameNode | undefined;
  readonly #dataNode: DataNode | undefined;

  constructor({ id, nodeIds, config }: Boot<ChunkStoreConfig>) {
    const nameNode = nodeIds[0] as string;
    const dataNodes = nodeIds.length === 1 ? nodeIds : nodeIds.slice(1);
    this.trustsDisk = config.bug === 'trusts-disk';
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
    switch (event.type) {
      case 'message':
        this.#receive(event.message);
        break;
      case 'timer':
        this.#client.onTick();
        this.#dataNode?.onTick();
        this.#nameNode?.onTick();
        this.#out.setTimer('tick', this.#config.tickMs);
        break;
      case 'start':
        this.#start(event);
        break;
    }
    return this.#out.take();
  }

  #start({ durable }: StartEvent): void {
    this.#dataNode?.restore(durable);
    this.#nameNode?.start(durable);
    this.#dataNode?.report();
    this.#out.setTimer('tick', this.#config.tickMs);
  }

  #receive({ src, body }: Message<ChunkStoreBody>): void {
    if (isClientId(src)) {
      this.#client.onRequest(src, body as Request);
      return;
    }
    switch (body.type) {
      // Handled by the client library.
      case 'opened':
        this.#client.onOpened(body as Opened);
        break;
      case 'located':
        this.#client.onLocated(body as Located);
        break;
      case 'content':
        this.#client.onContent(body as Content);
        break;
      case 'appended':
        this.#client.onAppended(body as Appended);
        break;
      case 'refused':
        this.#client.onRefused(body as Refused);
        break;
      // Handled by a data node.
      case 'read-blocks':
        this.#dataNode?.onRead(src, body as Read);
        break;
      case 'append-record':
        this.#dataNode?.onAppend(src, body as Append);
        break;
      case 'packet':
        this.#dataNode?.onPacket(body as Packet);
        break;
      case 'ack':
        this.#dataNode?.onAck(body as Ack);
        break;
      case 'closed':
        this.#dataNode?.onClosed(body as Closed);
        break;
      case 'seal':
        this.#dataNode?.onSeal(src, body as Seal);
        break;
      case 'ask-report':
        this.#dataNode?.report();
        break;
      case 'replicate':
        this.#dataNode?.onReplicate(body as Replicate);
        break;
      case 'copy':
        this.#dataNode?.onCopy(body as Copy);
        break;
      // Handled by the name node.
      case 'open':
        this.#nameNode?.onOpen(src, body as Open);
        break;
      case 'locate':
        this.#nameNode?.onLocate(src, body as Locate);
        break;
      case 'heartbeat':
        this.#nameNode?.onHeartbeat(src, body as Heartbeat);
        break;
      case 'full':
        this.#nameNode?.onFull(src, body as Full);
        break;
      case 'stalled':
        this.#nameNode?.onStalled(src, body as Stalled);
        break;
      case 'sealed':
        this.#nameNode?.onSealed(src, body as Sealed);
        break;
      case 'report':
        this.#nameNode?.onReport(src, body as Report);
        break;
      case 'copied':
        this.#nameNode?.onCopied(src, body as Copied);
        break;
    }
  }
}
