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
import { getOrInsert } from '../../shared/maps.ts';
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

export type FileClient = ReturnType<typeof createFileClient>;

export function createFileClient(config: ChunkStoreConfig, out: Outbox<ChunkStoreBody>, nameNode: string) {
  /** Keyed by client. Each client has at most one outstanding request. */
  const byClient = new Map<string, Outstanding>();
  /** Each file's last block, as last reported by the name node. */
  const lastBlocks = new Map<Key, Messages['opened']>();
  return { onRequest, onOpened, onAppended, onRefused, onLocated, onContent, onTick };

  function onRequest(client: string, request: Request): void {
    const { msg_id: id, key, value } = request;
    if (typeof id !== 'number') return;
    const kind = classify(request as Body);
    if (typeof kind === 'object') {
      out.send(client, inReplyTo(id, kind));
      return;
    }
    const outstanding: Outstanding = {
      client,
      id,
      key: key as Key,
      value: kind === 'command' ? value : undefined,
      age: 0,
      retryAge: config.retryTicks,
      isOpening: false,
      block: undefined,
      search: { round: 0, blocks: [], found: new Map() },
    };
    byClient.set(client, outstanding);
    attempt(outstanding);
  }

  function attempt(outstanding: Outstanding, refused: number | null = null): void {
    const { key, value } = outstanding;
    const opened = lastBlocks.get(key);
    if (value === undefined) read(outstanding);
    else if (opened !== undefined) append(outstanding, opened);
    else {
      outstanding.isOpening = true;
      out.send(nameNode, { type: 'open', key, refused });
    }
  }

  function answer({ client, id }: Outstanding, reply: Reply): void {
    byClient.delete(client);
    out.send(client, inReplyTo(id, reply));
  }

  /** Returns undefined if the request was answered, was superseded, or belongs to an earlier incarnation. */
  function outstandingFor({ client, id }: { readonly client: string; readonly id: number }): Outstanding | undefined {
    const outstanding = byClient.get(client);
    return outstanding?.id === id ? outstanding : undefined;
  }

  // Appends.

  function onOpened(opened: Messages['opened']): void {
    const { key, block } = opened;
    if (block < (lastBlocks.get(key)?.block ?? 0)) return;
    lastBlocks.set(key, opened);
    for (const outstanding of byClient.values()) {
      if (outstanding.key === key && outstanding.isOpening) append(outstanding, opened);
    }
  }

  function append(outstanding: Outstanding, { block, pipeline }: Messages['opened']): void {
    const { client, id, value = null } = outstanding;
    outstanding.isOpening = false;
    const mayBeElsewhere = outstanding.block !== undefined && outstanding.block !== block;
    if (mayBeElsewhere && config.bug !== 'appends-blindly') {
      read(outstanding);
      return;
    }
    outstanding.block = block;
    const record: FileRecord = { client, id, value };
    out.send(pipeline[0] as string, { type: 'append-record', block, pipeline, record });
  }

  function onAppended({ origin }: Messages['appended']): void {
    const outstanding = outstandingFor(origin);
    if (outstanding !== undefined) answer(outstanding, { type: 'append_ok' });
  }

  /** Retries an append that was refused because the block is closed or its primary restarted. */
  function onRefused({ block, origin }: Messages['refused']): void {
    const outstanding = outstandingFor(origin);
    if (outstanding === undefined) return;
    if (lastBlocks.get(outstanding.key)?.block === block) lastBlocks.delete(outstanding.key);
    attempt(outstanding, block);
  }

  // Reads, including the check for an unacknowledged append.

  function read(outstanding: Outstanding): void {
    const { client, id, key, block, search } = outstanding;
    const round = search.round + 1;
    outstanding.search = { round, blocks: [], found: new Map() };
    const locate = { type: 'locate', key, reading: { client, id, round } } as const;
    out.send(nameNode, block === undefined ? locate : { ...locate, block });
  }

  function outstandingForRead(reading: Reading): Outstanding | undefined {
    const outstanding = outstandingFor(reading);
    return outstanding?.search.round === reading.round ? outstanding : undefined;
  }

  function onLocated({ reading, blocks }: Messages['located']): void {
    const outstanding = outstandingForRead(reading);
    // A second reply in the same round may list other blocks, which would not match the contents collected so far.
    if (outstanding === undefined || outstanding.search.blocks.length > 0) return;
    outstanding.search.blocks = blocks;
    const blocksByNode = new Map<string, Messages['read-blocks']['blocks'][number][]>();
    for (const { block, length, nodes } of blocks) {
      // Rotate through the replicas, because one may be unreachable.
      const node = nodes[(reading.id + reading.round) % nodes.length];
      if (node === undefined) continue;
      getOrInsert(blocksByNode, node, () => []).push([block, length]);
    }
    for (const [node, nodeBlocks] of blocksByNode) out.send(node, { type: 'read-blocks', blocks: nodeBlocks, reading });
    if (blocks.length === 0) finishRead(outstanding);
  }

  function onContent({ reading, blocks: contents }: Messages['content']): void {
    const outstanding = outstandingForRead(reading);
    if (outstanding === undefined) return;
    const { blocks, found } = outstanding.search;
    for (const [block, records] of contents) found.set(block, records);
    if (found.size === blocks.length) finishRead(outstanding);
  }

  function finishRead(outstanding: Outstanding): void {
    const { client, id, value, block, search } = outstanding;
    const records = search.blocks.flatMap((each) => search.found.get(each.block) ?? []);
    // Start a new round, so that duplicate replies are ignored.
    outstanding.search = { round: search.round + 1, blocks: [], found: new Map() };
    if (value === undefined) {
      answer(outstanding, { type: 'read_ok', values: records.map((record) => record.value) });
    } else if (records.some((record) => record.id === id && record.client === client)) {
      out.cover('append-found');
      answer(outstanding, { type: 'append_ok' });
    } else if (!search.blocks.some((each) => each.block === block && each.length === null)) {
      // The block is closed, so it will never contain the record.
      outstanding.block = undefined;
      attempt(outstanding);
    }
  }

  function onTick(): void {
    const { unavailableTicks, forgottenTicks } = config;
    for (const outstanding of byClient.values()) {
      const { client, key, value, block } = outstanding;
      const age = ++outstanding.age;
      if (age >= unavailableTicks && (value === undefined || block === undefined)) {
        out.cover('unavailable');
        answer(outstanding, errorReply('temporarilyUnavailable', 'the name node or a block is out of reach'));
      } else if (age >= forgottenTicks) byClient.delete(client);
      else if (age >= outstanding.retryAge) {
        outstanding.retryAge *= 2;
        lastBlocks.delete(key);
        attempt(outstanding);
      }
    }
  }
}
