/**
 * Executes client requests. A node splits each request by group, and drives two-phase commit if there are several. All
 * durable state is in the groups' logs. If the node crashes, its transactions are resolved when it restarts
 * (restart-recovery.ts), or by the groups' leaders (abandoned-transactions.ts).
 */

import type { Json } from '../../../node-contract/message.ts';
import type { Outbox } from '../../../node-contract/outbox.ts';
import { errorReply, inReplyTo, type Reply, type Request } from '../../shared/machines/machine.ts';
import { type Step, shardOf } from '../two-phase-commit/steps.ts';
import type { ShardedConfig } from './config.ts';
import type { ConfigurationState } from './configuration.ts';
import type { GroupCommand, GroupReply, Share } from './messages.ts';
import { transactionName } from './transaction-name.ts';

/** A group's reply, or an error from Raft, which means that the command had no effect. */
export type Answer = GroupReply | { readonly type: 'error' };

export interface Groups {
  /** Submits a command to a group. `then` may never be called. */
  ask(group: number, command: GroupCommand, then: (answer: Answer) => void): void;
  /** Returns this node's view of the configuration. If it is stale, a group replies with `wrong-group`. */
  configuration(): ConfigurationState;
}

interface ClientRequest {
  readonly client: string;
  readonly request: Request;
  readonly steps: readonly Step[];
  readonly results: Json[];
  tries: number;
}

/** A transaction's steps in one group. */
interface Part {
  readonly group: number;
  readonly steps: Step[];
  /** The index of each step in the whole transaction. */
  readonly indexes: number[];
}

export const retryTimer = 'retry';

/** The coverage point for each reason to retry. */
const coveragePoints: Readonly<Partial<Record<Answer['type'], string>>> = {
  'wrong-group': 'shard-elsewhere',
  decided: 'aborted-by-others',
};

export class Transactions {
  readonly #id: string;
  readonly #config: ShardedConfig;
  readonly #out: Outbox;
  readonly #groups: Groups;
  incarnation = 0;
  #transactionCount = 0;
  /** Requests that are waiting to be retried, one per timer tick. */
  readonly #waiting: ClientRequest[] = [];
  /** The group that each transaction is waiting for, and the continuation for its reply. */
  readonly #expected = new Map<string, { readonly group: number; readonly resume: (answer: Answer) => void }>();
  /** Commits that all participants have applied, and that the coordinator may therefore forget. */
  readonly #concluded: { readonly tx: string; readonly coordinator: number }[] = [];

  constructor(id: string, config: ShardedConfig, out: Outbox, groups: Groups) {
    this.#id = id;
    this.#config = config;
    this.#out = out;
    this.#groups = groups;
  }

  onRequest(client: string, request: Request): void {
    const { offer } = this.#config;
    const kind = offer.classify(request);
    if (typeof kind === 'object') this.#out.send(client, inReplyTo(request.msg_id as number, kind));
    else {
      const steps = offer.steps(request, []);
      this.#attempt({ client, request, steps, results: steps.map(() => null), tries: 0 });
    }
  }

  #attempt(pending: ClientRequest): void {
    const tx = transactionName({ node: this.#id, life: this.incarnation }, ++this.#transactionCount);
    const parts = this.#partsOf(pending.steps);
    const [first] = parts;
    if (first === undefined) this.#succeed(pending);
    else if (parts.length === 1 && pending.steps.every(([f]) => f === 'r')) this.#read(pending, tx, first);
    else this.#executePart(pending, tx, parts, 0);
  }

  #read(pending: ClientRequest, tx: string, part: Part): void {
    this.#groups.ask(part.group, { type: 'read', steps: part.steps }, (answer) => {
      // Retry through the log, where the read can queue for the lock.
      if (answer.type === 'locked') this.#executePart(pending, tx, [part], 0);
      else this.#onExecuted(pending, part, answer, () => this.#succeed(pending));
    });
  }

  /** Executes part `next`, after the earlier parts have prepared. The last part commits. */
  #executePart(pending: ClientRequest, tx: string, parts: readonly Part[], next: number): void {
    const part = parts[next]!;
    const { steps } = part;
    const groups = parts.map(({ group }) => group);
    const coordinator = groups.at(-1)!;
    const isLast = next === parts.length - 1;
    const participants = groups.slice(0, -1);
    const isCommit = isLast && (participants.length === 0 || this.#config.bug !== 'decision-not-in-log');
    this.#execute(
      part.group,
      isCommit ? { type: 'commit', tx, participants, steps } : { type: 'prepare', tx, coordinator, steps },
      (answer) => {
        if (answer.type !== 'done') this.#abort(tx, groups.slice(0, next));
        this.#onExecuted(pending, part, answer, () => {
          if (!isLast) {
            this.#executePart(pending, tx, parts, next + 1);
            return;
          }
          this.#succeed(pending);
          this.conclude(tx, coordinator, isCommit ? participants : groups);
        });
      },
    );
  }

  #execute(group: number, share: Share, then: (answer: Answer) => void): void {
    this.#expected.set(share.tx, { group, resume: then });
    this.#groups.ask(group, share, (answer) => {
      if (answer.type === 'waits') this.#out.cover('waited-for-lock');
      else this.onExecuted(group, share.tx, answer);
    });
  }

  /** Handles a part's result. It can arrive twice: from the leader, and when this node applies the entry. */
  onExecuted(group: number, tx: string, answer: Answer): void {
    const expected = this.#expected.get(tx);
    if (expected?.group !== group) return;
    this.#expected.delete(tx);
    expected.resume(answer);
  }

  #onExecuted(pending: ClientRequest, { indexes }: Part, answer: Answer, then: () => void): void {
    if (answer.type !== 'done') {
      this.#fail(pending, answer);
      return;
    }
    indexes.forEach((index, i) => {
      pending.results[index] = answer.results[i]!;
    });
    then();
  }

  /** Splits the steps by group, in ascending group order. */
  #partsOf(steps: readonly Step[]): readonly Part[] {
    const { groups } = this.#groups.configuration();
    const parts: Part[] = [];
    steps.forEach((step, index) => {
      const group = groups[shardOf(step[1], this.#config.shards)]!;
      let part = parts.find((each) => each.group === group);
      if (part === undefined) {
        part = { group, steps: [], indexes: [] };
        parts.push(part);
      }
      part.steps.push(step);
      part.indexes.push(index);
    });
    return parts.length === 1 ? parts : parts.sort((a, b) => a.group - b.group);
  }

  /** Aborts the prepared parts. With presumed abort, the coordinator needs no record. */
  #abort(tx: string, participants: readonly number[]): void {
    for (const group of participants)
      this.#groups.ask(group, { type: 'conclude', txs: [tx], decision: 'abort' }, () => {});
  }

  /** Sends a commit to the participants. Once all have applied it, the coordinator may forget it. */
  conclude(tx: string, coordinator: number, participants: readonly number[]): void {
    let remaining = participants.length;
    for (const group of participants) {
      this.#groups.ask(group, { type: 'conclude', txs: [tx], decision: 'commit' }, ({ type }) => {
        if (type !== 'error' && --remaining === 0) this.#concluded.push({ tx, coordinator });
      });
    }
  }

  /** Lets each coordinator forget its completed commits, batched into one log entry. */
  forgetConcluded(): void {
    if (this.#concluded.length === 0) return;
    const concluded = this.#concluded.splice(0);
    for (const group of new Set(concluded.map(({ coordinator }) => coordinator))) {
      const txs = concluded.filter(({ coordinator }) => coordinator === group).map(({ tx }) => tx);
      this.#groups.ask(group, { type: 'forget', txs }, () => {});
    }
  }

  #succeed(pending: ClientRequest): void {
    this.#answer(pending, this.#config.offer.reply(pending.request, pending.results));
  }

  /** Retries or rejects a request whose attempt had no effect. */
  #fail(pending: ClientRequest, answer: Answer): void {
    if (answer.type === 'refused') {
      this.#answer(pending, answer.reply);
    } else if (answer.type === 'error') {
      this.#answer(pending, errorReply('temporarilyUnavailable', 'a group did not answer'));
    } else if (++pending.tries >= this.#config.triesMax) {
      this.#answer(pending, errorReply('txnConflict', `${pending.tries} attempts; last error: ${answer.type}`));
    } else {
      this.#out.cover(coveragePoints[answer.type] as string);
      this.#waiting.push(pending);
      if (this.#waiting.length === 1) this.#setTimer();
    }
  }

  #answer({ client, request }: ClientRequest, reply: Reply): void {
    this.#out.send(client, inReplyTo(request.msg_id as number, reply));
  }

  #setTimer(): void {
    this.#out.setTimer(retryTimer, this.#config.retryMinMs, this.#config.retryMaxMs);
  }

  timerFired(): void {
    const next = this.#waiting.shift();
    if (this.#waiting.length > 0) this.#setTimer();
    if (next !== undefined) this.#attempt(next);
  }
}
