/**
 * A two-phase commit cluster that tests drive step by step. With three nodes, n1 owns keys 0 and 3, n2 owns 1 and 4,
 * and n3 owns 2 and 5.
 */

import type { Body, Json } from '../../../../node-contract/message.ts';
import type { ServiceName } from '../../../../node-contract/service.ts';
import type { Options } from '../../../../runtime/sim/any-order/stepped-cluster.ts';
import { runSchedule } from '../../../shared/machines/testing/schedule.ts';
import { TickingCluster } from '../../../shared/machines/testing/ticking-cluster.ts';
import { findViolations, randomTransaction, readAll } from '../../../shared/machines/testing/transactions.ts';
import type { CommitConfig } from '../config.ts';
import type { CommitBody } from '../messages.ts';
import type { Step } from '../steps.ts';
import { twoPhaseCommit } from '../system.ts';
import type { CommitDescription, TwoPhaseCommit } from '../two-phase-commit.ts';

export class Cluster extends TickingCluster<TwoPhaseCommit, CommitConfig, CommitBody, CommitDescription> {
  constructor(options: Options<CommitConfig, CommitBody> = {}, service: ServiceName = 'txn') {
    super(twoPhaseCommit, { service, ...options });
  }

  /** Translates the transcript request `txn KEY STEPS` into a transaction. KEY is ignored. */
  override request(client: string, id: string, body: Body, msgId?: number): number {
    const { value } = body as unknown as { readonly value: Json };
    const request = body.type === 'txn' && value !== undefined ? ({ type: 'txn', txn: value } as Body) : body;
    return msgId === undefined ? super.request(client, id, request) : super.request(client, id, request, msgId);
  }

  txn(client: string, id: string, steps: readonly Step[]): number {
    return this.request(client, id, { type: 'txn', txn: steps } as Body);
  }

  /** Runs a random schedule of transactions, lets every node learn the decisions, and returns the violations. */
  run(seed: number, steps: number): readonly string[] {
    const calls = runSchedule(
      this,
      {
        // Locks alone do not protect a transaction whose wound notice is lost and whose steps are then executed again.
        fates: { execute: 'twice', wounded: 'lost' },
        request: randomTransaction,
        end: (ask) => {
          this.elapse(40);
          for (const id of this.nodeIds) {
            ask(id, readAll);
            this.settle();
          }
        },
      },
      seed,
      steps,
    );
    const blocked = this.nodes.filter(({ state }) => state?.role !== 'participant' || state.uncertain.length > 0);
    return [...this.broken.values(), ...findViolations(calls), ...blocked.map(({ id }) => `${id} is blocked`)];
  }

  /** Returns a key's committed value on the node that owns it. */
  held(id: string, key: number): Json | undefined {
    return this.state(id).held(key);
  }
}
