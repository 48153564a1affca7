/** A cache cluster that tests drive step by step. */

import type { Json } from '../../../../node-contract/message.ts';
import type { Options } from '../../../../runtime/sim/any-order/stepped-cluster.ts';
import { TickingCluster } from '../../../shared/machines/testing/ticking-cluster.ts';
import type { Cache, CacheDescription } from '../cache.ts';
import type { CacheConfig } from '../config.ts';
import type { CacheBody } from '../messages.ts';
import { cache } from '../system.ts';

/** n1 is the store, and n2 the only cache server. */
export class Cluster extends TickingCluster<Cache, CacheConfig, CacheBody, CacheDescription> {
  constructor(options: Options<CacheConfig, CacheBody> = {}) {
    super(cache, { nodes: 2, service: 'cache', ...options });
  }

  /** Sends a request without delivering the resulting messages, and returns its `msg_id`. */
  sendRequest(node: string, type: 'read' | 'write', value?: Json): number {
    const client = `c${this.replies.length + this.network.length + 10}`;
    return this.request(client, node, { type, key: 'x', ...(type === 'read' ? {} : { value }) } as CacheBody);
  }

  write(value: Json, cut: readonly string[] = []): void {
    this.sendRequest('n1', 'write', value);
    this.settle(cut);
  }

  /** Reads through n2, lets the cluster settle, and returns the value. */
  read(cut: readonly string[] = []): unknown {
    const id = this.sendRequest('n2', 'read');
    this.settle(cut);
    return this.answerTo(id);
  }

  answerTo(id: number): unknown {
    return (this.replies.find(({ body }) => body.in_reply_to === id)?.body as { readonly value?: unknown })?.value;
  }

  /** Advances every node's clock. */
  age(ms: number): void {
    for (const { id } of this.nodes) this.bump(id, ms);
  }
}
