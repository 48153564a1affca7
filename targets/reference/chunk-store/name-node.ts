/**
 * The name node allocates blocks to files and assigns each block one pipeline, whose first node holds the write lease.
 *
 * A block is closed when it is full, when its lease expires, or when its pipeline stalls. In the last two cases the
 * name node seals the replicas that it can reach and closes the block at their shortest length. That is safe because
 * each of them has every acknowledged record, and nothing more can be acknowledged without them. The file then
 * continues in a new block with a new pipeline.
 */

import type { Durable } from '../../../node-contract/node.ts';
import type { Outbox } from '../../../node-contract/outbox.ts';
import { getOrInsert } from '../../shared/maps.ts';
import type { ChunkStoreConfig } from './config.ts';
import type { ChunkStoreBody, LocatedBlock, Messages, Pipeline } from './messages.ts';
import { type Block, Namespace } from './namespace.ts';

/** The write lease on an open block. */
interface Lease {
  /** The tick of the last renewal. */
  renewedTick: number;
  /** While the block is being sealed: the tick at which sealing began, and the replies so far. */
  sealing: { readonly since: number; readonly answers: Map<string, Messages['sealed']> } | undefined;
}

export class NameNode {
  readonly #config: ChunkStoreConfig;
  readonly #out: Outbox<ChunkStoreBody>;
  readonly #dataNodes: readonly string[];
  readonly #namespace: Namespace;
  readonly #leases = new Map<number, Lease>();
  /** For each data node: the tick of its last heartbeat, and the lengths of its replicas. */
  readonly #lastHeartbeat = new Map<string, number>();
  readonly #replicas = new Map<string, Map<number, number>>();
  #tick = 0;
  /** For invariants: the most recently closed block. */
  closed: { readonly block: number; readonly length: number } | undefined;

  constructor(config: ChunkStoreConfig, out: Outbox<ChunkStoreBody>, dataNodes: readonly string[]) {
    this.#config = config;
    this.#out = out;
    this.#dataNodes = dataNodes;
    this.#namespace = new Namespace(config, out);
  }

  /** Restores the namespace. Assumes that all leases are still held and all data nodes are alive. */
  start(durable: Durable): void {
    this.#namespace.restore(durable);
    for (const { block, length } of this.#namespace.blocks) if (length === null) this.#grantLease(block);
    for (const node of this.#dataNodes) this.#out.send(node, { type: 'ask-report' });
  }

  #grantLease(block: number): void {
    this.#leases.set(block, { renewedTick: this.#tick, sealing: undefined });
  }

  #isAlive(node: string): boolean {
    return this.#tick - (this.#lastHeartbeat.get(node) ?? 0) <= this.#config.leaseTicks;
  }

  /** Returns the live nodes, or all nodes if none seems alive, because the name node itself may be partitioned. */
  #liveNodes(nodes: readonly string[]): readonly string[] {
    const alive = nodes.filter((node) => this.#isAlive(node));
    return alive.length > 0 ? alive : nodes;
  }

  /** For invariants: the number of known blocks. Blocks are numbered from 1. */
  get blockCount(): number {
    return this.#namespace.blocks.length;
  }

  // Clients.

  onOpen(src: string, { key, refused }: Messages['open']): void {
    if (refused !== null) this.#startSealing(refused);
    let last = this.#namespace.blocksOf(key).at(-1);
    if (last === undefined || last.length !== null) {
      last = this.#namespace.add(key, (block) => this.#pipelineFor(block));
      this.#grantLease(last.block);
    }
    const { block, pipeline } = last;
    // A block that is being sealed is not writable. The client will retry.
    if (this.#leases.get(block)?.sealing === undefined) this.#out.send(src, { type: 'opened', key, block, pipeline });
  }

  /** Picks a pipeline, rotating the primary with each block. */
  #pipelineFor(block: number): Pipeline {
    const first = block % this.#dataNodes.length;
    const rotated = [...this.#dataNodes.slice(first), ...this.#dataNodes.slice(0, first)];
    return this.#liveNodes(rotated).slice(0, this.#config.replication);
  }

  onLocate(src: string, { key, block: only, reading }: Messages['locate']): void {
    const blocks = this.#namespace.blocksOf(key).flatMap(({ block, length, pipeline }): readonly LocatedBlock[] => {
      // Skip blocks that were closed empty.
      if (length === 0 || (only !== undefined && block !== only)) return [];
      return [{ block, length, nodes: length === null ? this.#liveNodes(pipeline) : this.#holdersOf(block, length) }];
    });
    this.#out.send(src, { type: 'located', reading, blocks });
  }

  /** Returns the live nodes that have a complete replica of a closed block. */
  #holdersOf(block: number, length: number): readonly string[] {
    const lengthMin = this.#config.bug === 'counts-short-replicas' ? 0 : length;
    return this.#dataNodes.filter(
      (node) => this.#isAlive(node) && (this.#replicas.get(node)?.get(block) ?? -1) >= lengthMin,
    );
  }

  // Leases.

  onHeartbeat(src: string, { leases }: Messages['heartbeat']): void {
    this.#lastHeartbeat.set(src, this.#tick);
    for (const block of leases) {
      const lease = this.#leases.get(block);
      if (lease === undefined) this.#out.send(src, { type: 'closed', block });
      else lease.renewedTick = this.#tick;
    }
  }

  onFull(src: string, { block }: Messages['full']): void {
    if (this.#leases.has(block)) {
      const { pipeline } = this.#namespace.block(block) as Block;
      this.#close(block, this.#config.blockSize, pipeline);
    }
    this.#out.send(src, { type: 'closed', block });
  }

  onStalled(src: string, { block }: Messages['stalled']): void {
    if (this.#leases.has(block)) this.#startSealing(block);
    else this.#out.send(src, { type: 'closed', block });
  }

  /** Starts sealing a block that can no longer be written. */
  #startSealing(block: number): void {
    const lease = this.#leases.get(block);
    if (lease !== undefined && lease.sealing === undefined) this.#seal(block, lease);
  }

  #seal(block: number, lease: Lease): void {
    lease.sealing ??= { since: this.#tick, answers: new Map() };
    for (const node of (this.#namespace.block(block) as Block).pipeline) {
      if (!lease.sealing.answers.has(node)) this.#out.send(node, { type: 'seal', block });
    }
  }

  onSealed(src: string, answer: Messages['sealed']): void {
    const { block } = answer;
    const lease = this.#leases.get(block);
    if (lease?.sealing === undefined) return;
    lease.sealing.answers.set(src, answer);
    this.#closeSealed(block, lease.sealing);
  }

  #closeSealed(block: number, { since, answers }: NonNullable<Lease['sealing']>): void {
    const { pipeline } = this.#namespace.block(block) as Block;
    const isComplete = answers.size === pipeline.length;
    const lengths = (replies: readonly Messages['sealed'][]): readonly number[] => replies.map(({ length }) => length);
    const all = [...answers.values()];
    const whole = all.filter(({ isWhole }) => isWhole);
    // If every replica may have been truncated, wait for all of them and use the longest.
    const canClose = isComplete || (whole.length > 0 && this.#tick - since >= this.#config.sealTicks);
    if (!canClose) return;
    const length = whole.length > 0 ? Math.min(...lengths(whole)) : Math.max(...lengths(all));
    this.#out.cover('block-recovered');
    const holders = [...answers].flatMap(([node, answer]) => (answer.length >= length ? [node] : []));
    this.#close(block, length, holders);
  }

  #close(block: number, length: number, holders: readonly string[]): void {
    this.#namespace.close(block, length);
    this.#leases.delete(block);
    for (const node of holders) this.#recordReplica(node, block, length);
    this.closed = { block, length };
  }

  // Replicas.

  #recordReplica(node: string, block: number, length: number): void {
    getOrInsert(this.#replicas, node, () => new Map()).set(block, length);
  }

  onReport(src: string, { replicas }: Messages['report']): void {
    this.#replicas.set(src, new Map(replicas));
  }

  onCopied(src: string, { block, length }: Messages['copied']): void {
    this.#recordReplica(src, block, length);
  }

  #replicate({ block, length }: Block, alive: readonly string[]): void {
    if (length === null || length === 0) return;
    const holders = this.#holdersOf(block, length);
    const from = holders[0];
    if (from === undefined || holders.length >= this.#config.replication) return;
    const to = alive.find((node) => !holders.includes(node));
    if (to === undefined) return;
    this.#out.cover('re-replicated');
    this.#out.send(from, { type: 'replicate', block, length, to });
  }

  onTick(): void {
    this.#tick++;
    const { leaseTicks, reportTicks } = this.#config;
    for (const [block, lease] of this.#leases) {
      if (lease.sealing !== undefined) {
        this.#closeSealed(block, lease.sealing);
        if (this.#leases.has(block)) this.#seal(block, lease);
      } else if (this.#tick - lease.renewedTick > leaseTicks) {
        this.#out.cover('lease-lapsed');
        this.#seal(block, lease);
      }
    }
    if (this.#tick % reportTicks !== 0) return;
    const alive = this.#liveNodes(this.#dataNodes);
    for (const block of this.#namespace.blocks) this.#replicate(block, alive);
  }
}
