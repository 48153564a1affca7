/** A cluster of Dynamo, each step of which is a test's decision. All is about the key `x`, where nothing else is said. */

import type { Random } from '../../../harness/random.ts';
import type { Body, Json, Message } from '../../../protocol/message.ts';
import type { Siblings } from '../../../protocol/services/siblings.ts';
import { type Options, SteppedCluster } from '../../../runtime/stepped/stepped-cluster.ts';
import { type Call, runSchedule } from '../../machines/testing/schedule.ts';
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

  /** What is wrong after a random schedule, in the end of which each node is read. */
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
    return [...this.broken.values(), ...clients.wrong(calls, this.nodeIds.length)];
  }

  /** What nodes wait for is given up, and every node hands off, and compares its trees. */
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

  /** The nodes in the order in which they come for the key: the first N store it. */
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

  /** The answer to the client of a node, once nothing is left to do. */
  read(id: string, key = 'x'): Siblings | undefined {
    const msgId = this.request(`c${id}`, id, { type: 'read', key } as Body);
    this.settle();
    return this.reply(`c${id}`, msgId) as unknown as Siblings | undefined;
  }

  /** What a node has itself. */
  valuesOn(id: string, key = 'x'): readonly Json[] {
    return (this.state(id).objects.get(key)?.versions ?? []).map(({ value }) => value);
  }

  /** Of the messages under way those that a test does not want are lost. */
  loseAll(isLost: (message: Message<DynamoBody>) => boolean = () => true): void {
    const kept = this.network.filter((message) => !isLost(message));
    this.network.splice(0, this.network.length, ...kept);
  }
}
