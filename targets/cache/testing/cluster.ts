/** A store with cache servers, each step of which is a test's decision. */

import type { Json } from '../../../protocol/message.ts';
import type { Options } from '../../../runtime/stepped/stepped-cluster.ts';
import { TickingCluster } from '../../machines/testing/ticking-cluster.ts';
import type { Cache, CacheDescription } from '../cache.ts';
import type { CacheConfig } from '../config.ts';
import type { CacheBody } from '../messages.ts';
import { cache } from '../system.ts';

/** n1 is the store, and n2 the only cache server. */
export class Cluster extends TickingCluster<Cache, CacheConfig, CacheBody, CacheDescription> {
  constructor(options: Options<CacheConfig, CacheBody> = {}) {
    super(cache, { nodes: 2, service: 'cache', ...options });
  }

  /** The `msg_id` of a request whose messages are under way. */
  asks(node: string, type: 'read' | 'write', value?: Json): number {
    const client = `c${this.replies.length + this.network.length + 10}`;
    return this.request(client, node, { type, key: 'x', ...(type === 'read' ? {} : { value }) } as CacheBody);
  }

  write(value: Json, cut: readonly string[] = []): void {
    this.asks('n1', 'write', value);
    this.settle(cut);
  }

  /** What a client of n2 reads, once all that is under way has arrived. */
  read(cut: readonly string[] = []): unknown {
    const id = this.asks('n2', 'read');
    this.settle(cut);
    return this.answerTo(id);
  }

  answerTo(id: number): unknown {
    return (this.replies.find(({ body }) => body.in_reply_to === id)?.body as { readonly value?: unknown })?.value;
  }

  /** Time passes on all nodes. */
  age(ms: number): void {
    for (const { id } of this.nodes) this.bump(id, ms);
  }
}
