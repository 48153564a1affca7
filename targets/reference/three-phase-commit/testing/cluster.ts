/** A three-phase commit cluster that tests drive step by step. */

import type { Body, Json } from '../../../../node-contract/message.ts';
import type { Options } from '../../../../runtime/sim/any-order/stepped-cluster.ts';
import { TickingCluster } from '../../../shared/machines/testing/ticking-cluster.ts';
import type { ThreePhaseConfig } from '../config.ts';
import type { ThreePhaseBody } from '../messages.ts';
import { threePhaseCommit } from '../system.ts';
import type { ThreePhaseCommit, ThreePhaseDescription } from '../three-phase-commit.ts';
import { noCommitBesideWait } from './no-commit-beside-wait.ts';
import { runSchedule } from './schedule.ts';

export class Cluster extends TickingCluster<ThreePhaseCommit, ThreePhaseConfig, ThreePhaseBody, ThreePhaseDescription> {
  constructor(options: Options<ThreePhaseConfig, ThreePhaseBody> = {}) {
    const invariants = [...threePhaseCommit.invariants, noCommitBesideWait];
    super({ ...threePhaseCommit, invariants }, { service: 'atomic-commit', ...options });
  }

  /** Translates the transcript requests `transact NAME AGAINST` and `inspect NAME` into service requests. */
  override request(client: string, id: string, body: Body, msgId?: number): number {
    const { type, key, value } = body as unknown as { type: string; key: Json; value?: Json };
    const question = { type, txn: key };
    const request: Body = type === 'transact' ? ({ ...question, against: value ?? [] } as Body) : question;
    return msgId === undefined ? super.request(client, id, request) : super.request(client, id, request, msgId);
  }

  transact(id: string, against: readonly string[] = []): number {
    return this.request('c1', id, { type: 'transact', key: 't', value: against } as Body);
  }

  inspect(id: string, txn: Json = 't'): Body | undefined {
    const msgId = this.request('c9', id, { type: 'inspect', key: txn } as unknown as Body);
    while (this.sync(id));
    return this.reply('c9', msgId);
  }

  /** Runs a random schedule and returns the violations. */
  run(seed: number, steps: number): readonly string[] {
    return runSchedule(this, seed, steps >> 3);
  }

  /** Ticks one node until it times out and sends a message. */
  waitUntilItActs(id: string): void {
    const node = this.node(id);
    const sent = (): number => this.network.length + node.waiting.length;
    const before = sent();
    for (let ticks = 0; sent() === before && ticks < 100; ticks++) this.wait(id, 1);
  }

  /** Returns each node's state in a transaction, or `down` for a crashed node. */
  states(tx = 'n1.1.1'): readonly string[] {
    return this.nodes.map(({ state }) => state?.stateOf(tx) ?? 'down');
  }
}
