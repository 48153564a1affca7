/**
 * The client library, which runs on the node that receives a client's request. It reads each block from any replica,
 * with one message per node, and sends appends to the primary of the file's last block.
 *
 * An append that got no reply may have succeeded. While the block is open the library simply retries, because the
 * primary deduplicates records. Once the block is closed, the library reads it and appends again only if the record is
 * missing. GFS skips that check, so it can duplicate records.
 */
import type { Body, Json } from '../../../node-contract/message.ts';
import type { Outbox } from '../../../node-contract/outbox.ts';
import { errorReply, inReplyTo, type Reply, type Request } from '../../shared/machines/machine.ts';
import { classifierOf, isScalar } from '../../shared/machines/requests.ts';
import type { ChunkStoreConfig } from './config.ts';
import type { ChunkStoreBody, FileRecord, Key, LocatedBlock, Messages, Reading } from './messages.ts';

const classify = classifierOf({
  append: {
    kind: 'command',
    fields: { key: isScalar, value: (value) => value !== undefined },
    needs: 'key, a string or a number, and value',
  },
  read: { kind: 'query', fields: { key: isScalar }, needs: 'key, a string or a number' },
});

/** A client request that has no reply yet. */
interface Outstanding {
  readonly client: string;
  readonly id: number;
  readonly key: Key;
  /** Undefined for a read. */
  readonly value: Json | undefined;
  /** In ticks. */
  age: number;
  /** The age of the next retry. It doubles each time, because the network may be slow. */
  retryAge: number;
  /**
   * For an append: whether it is waiting for a block to write to, and the block that may already contain the record.
   */
  isOpening: boolean;
  block: number | undefined;
  /** The state of the current attempt to read the file. */
  search: {
    readonly round: number;
    blocks: readonly LocatedBlock[];
    readonly found: Map<number, readonly FileRecord[]>;
  };
}

export class FileClient {
  readonly #config: ChunkStoreConfig;
  readonly #out: Outbox<ChunkStoreBody>;
  readonly #nameNode: string;
  /** Keyed by client. Each client has at most one outstanding request. */
  readonly #outstanding = new Map<string, Outstanding>();
  /** Each file's last block, as last reported by the name node. */
  readonly #opened = new Map<Key, Messages['opened']>();

  constructor(config: ChunkStoreConfig, out: Outbox<ChunkStoreBody>, nameNode: string) {
    this.#config = config;
    this.#out = out;
    this.#nameNode = nameNode;
  }

  onRequest(client: string, request: Request): void {
    const { msg_id: id, key, value } = request;
    if (typeof id !== 'number') return;
    const kind = classify(request as Body);
    if (typeof kind === 'object') {
      this.#out.send(client, inReplyTo(id, kind));
      return;
    }
    const outstanding: Outstanding = {
      client,
      id,
      key: key as Key,
      value: kind === 'command' ? value : undefined,
      age: 0,
      retryAge: this.#config.retryTicks,
      isOpening: false,
      block: undefined,
      search: { round: 0, blocks: [], found: new Map() },
    };
    this.#outstanding.set(client, outstanding);
    this.#attempt(outstanding);
  }

  #attempt(outstanding: Outstanding, refused: number | null = null): void {
    const { key, value } = outstanding;
    const opened = this.#opened.get(key);
    if (value === undefined) this.#read(outstanding);
    else if (opened !== undefined) this.#append(outstanding, opened);
    else {
      outstanding.isOpening = true;
      this.#out.send(this.#nameNode, { type: 'open', key, refused });
    }
  }

  #answer({ client, id }: Outstanding, reply: Reply): void {
    this.#outstanding.delete(client);
    this.#out.send(client, inReplyTo(id, reply));
  }

  /** Returns undefined if the request was answered, was superseded, or belongs to an earlier incarnation. */
  #outstandingFor({ client, id }: { readonly client: string; readonly id: number }): Outstanding | undefined {
    const outstanding = this.#outstanding.get(client);
    return outstanding?.id === id ? outstanding : undefined;
  }

  // Appends.

  onOpened(opened: Messages['opened']): void {
    const { key, block } = opened;
    if (block < (this.#opened.get(key)?.block ?? 0)) return;
    this.#opened.set(key, opened);
    for (const outstanding of this.#outstanding.values()) {
      if (outstanding.key === key && outstanding.isOpening) this.#append(outstanding, opened);
    }
  }

  #append(outstanding: Outstanding, { block, pipeline }: Messages['opened']): void {
    const { client, id, value = null } = outstanding;
    outstanding.isOpening = false;
    const mayBeElsewhere = outstanding.block !== undefined && outstanding.block !== block;
    if (mayBeElsewhere && this.#config.bug !== 'appends-blindly') {
      this.#read(outstanding);
      return;
    }
    outstanding.block = block;
    const record: FileRecord = { client, id, value };
    this.#out.send(pipeline[0] as string, { type: 'append-record', block, pipeline, record });
  }

  onAppended({ origin }: Messages['appended']): void {
    const outstanding = this.#outstandingFor(origin);
    if (outstanding !== undefined) this.#answer(outstanding, { type: 'append_ok' });
  }

  /** Retries an append that was refused because the block is closed or its primary restarted. */
  onRefused({ block, origin }: Messages['refused']): void {
    const outstanding = this.#outstandingFor(origin);
    if (outstanding === undefined) return;
    if (this.#opened.get(outstanding.key)?.block === block) this.#opened.delete(outstanding.key);
    this.#attempt(outstanding, block);
  }

  // Reads, including the check for an unacknowledged append.

  #read(outstanding: Outstanding): void {
    const { client, id, key, block, search } = outstanding;
    const round = search.round + 1;
    outstanding.search = { round, blocks: [], found: new Map() };
    const locate = { type: 'locate', key, reading: { client, id, round } } as const;
    this.#out.send(this.#nameNode, block === undefined ? locate : { ...locate, block });
  }

  #outstandingForRead(reading: Reading): Outstanding | undefined {
    const outstanding = this.#outstandingFor(reading);
    return outstanding?.search.round === reading.round ? outstanding : undefined;
  }

  onLocated({ reading, blocks }: Messages['located']): void {
    const outstanding = this.#outstandingForRead(reading);
    // A second reply in the same round may list other blocks, which would not match the contents collected so far.
    if (outstanding === undefined || outstanding.search.blocks.length > 0) return;
    outstanding.search.blocks = blocks;
    const blocksByNode = new Map<string, Messages['read-blocks']['blocks'][number][]>();
    for (const { block, length, nodes } of blocks) {
      // Rotate through the replicas, because one may be unreachable.
      const node = nodes[(reading.id + reading.round) % nodes.length];
      if (node === undefined) continue;
      if (!blocksByNode.has(node)) blocksByNode.set(node, []);
      blocksByNode.get(node)?.push([block, length]);
    }
    for (const [node, nodeBlocks] of blocksByNode)
      this.#out.send(node, { type: 'read-blocks', blocks: nodeBlocks, reading });
    if (blocks.length === 0) this.#finishRead(outstanding);
  }

  onContent({ reading, blocks: contents }: Messages['content']): void {
    const outstanding = this.#outstandingForRead(reading);
    if (outstanding === undefined) return;
    const { blocks, found } = outstanding.search;
    for (const [block, records] of contents) found.set(block, records);
    if (found.size === blocks.length) this.#finishRead(outstanding);
  }

  #finishRead(outstanding: Outstanding): void {
    const { client, id, value, block, search } = outstanding;
    const records = search.blocks.flatMap((each) => search.found.get(each.block) ?? []);
    // Start a new round, so that duplicate replies are ignored.
    outstanding.search = { round: search.round + 1, blocks: [], found: new Map() };
    if (value === undefined) {
      this.#answer(outstanding, { type: 'read_ok', values: records.map((record) => record.value) });
    } else if (records.some((record) => record.id === id && record.client === client)) {
      this.#out.cover('append-found');
      this.#answer(outstanding, { type: 'append_ok' });
    } else if (!search.blocks.some((each) => each.block === block && each.length === null)) {
      // The block is closed, so it will never contain the record.
      outstanding.block = undefined;
      this.#attempt(outstanding);
    }
  }

  onTick(): void {
    const { unavailableTicks, forgottenTicks } = this.#config;
    for (const outstanding of this.#outstanding.values()) {
      const { client, key, value, block } = outstanding;
      const age = ++outstanding.age;
      if (age >= unavailableTicks && (value === undefined || block === undefined)) {
        this.#out.cover('unavailable');
        this.#answer(outstanding, errorReply('temporarilyUnavailable', 'the name node or a block is out of reach'));
      } else if (age >= forgottenTicks) this.#outstanding.delete(client);
      else if (age >= outstanding.retryAge) {
        outstanding.retryAge *= 2;
        this.#opened.delete(key);
        this.#attempt(outstanding);
      }
    }
  }
}
