/**
 * A sharded store modeled on Spanner (Corbett et al., OSDI 2012) and on the sharded key/value lab of MIT 6.5840. Each
 * group replicates its shards with Raft, and group 0 is the configuration service. Cross-group transactions use
 * two-phase commit.
 *
 *     clients → transactions.ts → multi-raft.ts → shard-group.ts, in the log of each group
 *                                               → configuration.ts, in the log of group 0
 *
 * Every node is a member of every group.
 */

import { isClientId, type Message } from '../../../node-contract/message.ts';
import type { Boot, Effect, Event, StartEvent } from '../../../node-contract/node.ts';
import { Outbox } from '../../../node-contract/outbox.ts';
import type { Request } from '../../shared/machines/machine.ts';
import { mixDigest } from '../../shared/replicated-log/state-digest.ts';
import type { Raft, RaftDescription } from '../raft/raft.ts';
import { CommitTrace, type TracedNode } from '../two-phase-commit/commit-trace.ts';
import { abandonedTransactions, scanTimer } from './abandoned-transactions.ts';
import { balancer, balanceTimer } from './balancer.ts';
import type { ShardedConfig } from './config.ts';
import { Configuration } from './configuration.ts';
import type { ConfigurationCommand, Granted, GroupMessage, GroupReply, ShardedBody } from './messages.ts';
import { MultiRaft } from './multi-raft.ts';
import { recoverTransactions } from './restart-recovery.ts';
import { type GroupState, ShardGroup } from './shard-group.ts';
import { originOf } from './transaction-name.ts';
import { type Answer, type Groups, retryTimer, Transactions } from './transactions.ts';

/** A node counts as a leader if it leads any group. Its term is the highest term of any group. */
export interface ShardedDescription extends TracedNode {
  readonly role: 'leader' | 'follower';
  /** Indexed by group number. */
  readonly groups: readonly RaftDescription[];
  /** The groups whose role, term, or log changed in the last step. */
  readonly changed: readonly number[];
  /** The number of prepared transaction parts that are waiting for a decision. */
  readonly inDoubt: number;
}

export class ShardedStore implements ShardedDescription {
  readonly #id: string;
  readonly #config: ShardedConfig;
  readonly #out = new Outbox<ShardedBody>();
  readonly trace = new CommitTrace();
  readonly #configuration: Configuration;
  /** Group `n` is at index `n - 1`. */
  readonly #shardGroups: readonly ShardGroup[];
  readonly #raft: MultiRaft;
  readonly #transactions: Transactions;
  readonly #recover: (incarnation: number, shardGroups: readonly number[]) => void;
  readonly #abandoned: ReturnType<typeof abandonedTransactions>;
  readonly #balancer: ReturnType<typeof balancer>;

  constructor(boot: Boot<ShardedConfig>) {
    const { id, config } = boot;
    this.#id = id;
    this.#config = config;
    this.#configuration = new Configuration(config);
    this.#shardGroups = Array.from({ length: config.groups }, (_, i) => {
      const group = i + 1;
      const granted = (tx: string, reply: GroupReply): void =>
        this.#raft.defer(() => this.#onGranted({ type: 'granted', group, tx, reply }));
      return new ShardGroup(group, config, this.trace, granted);
    });
    this.#raft = new MultiRaft(boot, [this.#configuration, ...this.#shardGroups] as never);
    const groups: Groups = {
      ask: (group, command, then) => this.#raft.call(group, command as Request, (reply) => then(reply as Answer)),
      configuration: () => this.#configuration.state,
    };
    const configure = (command: ConfigurationCommand): void => this.#raft.call(0, command, () => {});
    this.#transactions = new Transactions(id, config, this.#out, groups);
    this.#recover = (incarnation, shardGroups) => recoverTransactions(id, incarnation, shardGroups, groups, this.#out);
    this.#abandoned = abandonedTransactions(config, this.#out, groups, this.#transactions);
    this.#balancer = balancer(config, this.#out, groups, configure);
  }

  // The description.

  get groups(): readonly Raft[] {
    return this.#raft.groups;
  }
  get changed(): readonly number[] {
    return this.#raft.changed;
  }
  get primary(): boolean {
    return this.#raft.leads;
  }
  get role(): 'leader' | 'follower' {
    return this.primary ? 'leader' : 'follower';
  }
  get term(): number {
    return this.#raft.term;
  }
  get progress(): number {
    return this.groups.reduce((sum, { lastApplied }) => sum + lastApplied, 0);
  }
  get digest(): number {
    return this.groups.reduce((digest, group) => mixDigest(digest, group.digest), 0);
  }
  get inDoubt(): number {
    return this.#shardGroups.reduce((sum, { state }) => sum + state.prepared.size, 0);
  }
  get unfinished(): number {
    return this.inDoubt;
  }
  /** Returns a shard group's state as applied on this node. */
  stateOf(group: number): GroupState {
    return this.#shardGroups[group - 1]!.state;
  }

  step(event: Event<ShardedBody>): readonly Effect<ShardedBody>[] {
    this.#raft.begin(event.nowMs);
    if (event.type === 'message') this.#receive(event.message);
    else if (event.type === 'start') this.#start(event);
    else this.#timerFired(event.name);
    const effects = this.#raft.take();
    // Replies to clients report committed state, so they go first and do not wait for the disk.
    const own = this.#out.take();
    return own.length === 0 ? effects : own.concat(effects);
  }

  #start(event: StartEvent): void {
    const { incarnation } = event;
    this.#raft.start(event);
    this.#transactions.incarnation = incarnation;
    const groups = this.#shardGroups.map((_, i) => i + 1);
    if (incarnation > 1) this.#recover(incarnation, groups);
    this.#out.setTimer(scanTimer, this.#config.lookEveryMs);
    this.#out.setTimer(balanceTimer, this.#config.moveEveryMs);
  }

  #receive({ src, body }: Message<ShardedBody>): void {
    if (isClientId(src)) this.#transactions.onRequest(src, body as Request);
    else if (body.type === 'granted') this.#onGranted(body as Granted);
    else this.#raft.receive(src, body as GroupMessage);
  }

  /**
   * Delivers a lock grant. Every node sees it on apply, but the leader applies first, so it notifies the transaction's
   * node.
   */
  #onGranted(granted: Granted): void {
    const { group, tx, reply } = granted;
    const { node } = originOf(tx);
    if (node === this.#id) this.#transactions.onExecuted(group, tx, reply);
    else if (this.groups[group]!.role === 'leader') this.#out.send(node, granted);
  }

  #timerFired(name: string): void {
    switch (name) {
      case retryTimer:
        this.#transactions.timerFired();
        break;
      case scanTimer: {
        this.#transactions.forgetConcluded();
        const led = this.#shardGroups.map(({ state }, i) => ({ group: i + 1, state }));
        this.#abandoned.scan(led.filter(({ group }) => this.groups[group]!.role === 'leader'));
        break;
      }
      case balanceTimer:
        this.#balancer.balance(
          this.groups[0]!.role === 'leader',
          this.#shardGroups.reduce((sum, { load }) => sum + load, 0),
        );
        break;
      default:
        this.#raft.timerFired(name);
    }
  }
}
