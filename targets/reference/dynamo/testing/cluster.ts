/** A Dynamo cluster that tests drive step by step. The key defaults to `x`. */

import type { Random } from '../../../../harness/support/random.ts';
import type { Body, Json, Message } from '../../../../node-contract/message.ts';
import type { Siblings } from '../../../../node-contract/services/siblings.ts';
import { type Options, SteppedCluster } from '../../../../runtime/sim/any-order/stepped-cluster.ts';
import { type Call, runSchedule } from '../../../shared/machines/testing/schedule.ts';
import type { DynamoConfig } from '../config.ts';
import type { Dynamo, DynamoDescription } from '../dynamo.ts';
import type { DynamoBody } from '../messages.ts';
import { positionOf, Ring } from '../ring.ts';
import { dynamo } from '../system.ts';
import { ReadersAndWriters } from './readers-and-writers.ts';

export class Cluster extends SteppedCluster<Dynamo, DynamoConfig, DynamoBody, DynamoDescription> {
  constructor(options: Options<DynamoConfig, DynamoBody> = {}) {
    super(dynamo, { service: 'siblings', ...options });
    this.settle();
  }

  /** Runs a random schedule, reads from every node, and returns the violations. */
  run(seed: number, steps: number): readonly string[] {
    const clients = new ReadersAndWriters(this.replies);
    const request = (random: Random): Body => clients.request(random);
    const end = (ask: (node: string, request: Body) => Call): void => {
      for (let round = 0; round < 6; round++) this.repair();
      for (const id of this.nodeIds) {
        ask(id, { type: 'read', key: 'x' } as Body);
        this.settle();
      }
    };
    const calls = runSchedule(this, { fates: { forward: 'twice' }, request, end }, seed, steps);
    return [...this.broken.values(), ...clients.violations(calls, this.nodeIds.length)];
  }

  /** Fires each node's request timeouts, then runs its round of handoff and Merkle tree comparison. */
  repair(): void {
    for (const id of this.nodeIds) {
      for (let look = 0; look < 2 && this.node(id).timers.has('look'); look++) {
        this.fire(id, 'look');
        this.settle();
      }
      this.fire(id, 'repair');
      this.settle();
    }
  }

  /** Returns the key's preference list. The first N nodes are its replicas. */
  preference(key = 'x'): readonly string[] {
    const ring = new Ring(this.nodeIds, this.config.virtualNodes);
    return ring.preferences[ring.rangeAt(positionOf(JSON.stringify(key)))]!;
  }

  write(id: string, value: Json, context?: Json, key = 'x'): number {
    return this.request(`c${id}`, id, {
      type: 'write',
      key,
      value,
      ...(context === undefined ? {} : { context }),
    } as Body);
  }

  /** Reads through a node, and returns the reply once the cluster is idle. */
  read(id: string, key = 'x'): Siblings | undefined {
    const msgId = this.request(`c${id}`, id, { type: 'read', key } as Body);
    this.settle();
    return this.reply(`c${id}`, msgId) as unknown as Siblings | undefined;
  }

  /** Returns the values in a node's local store. */
  valuesOn(id: string, key = 'x'): readonly Json[] {
    return (this.state(id).objects.get(key)?.versions ?? []).map(({ value }) => value);
  }

  /** Drops the in-flight messages that match `isLost`. */
  loseAll(isLost: (message: Message<DynamoBody>) => boolean = () => true): void {
    const kept = this.network.filter((message) => !isLost(message));
    this.network.splice(0, this.network.length, ...kept);
  }
}
