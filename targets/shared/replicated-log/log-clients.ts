/**
 * Client handling for any leader-based replicated log.
 *
 * The node that receives a request forwards it to the leader, retries it if necessary, and replies to the client. The
 * protocol appends commands to its log and passes them back once they are decided. Sessions ensure that a command which
 * appears twice in the log takes effect once (Ongaro 2014, §6.3). A request that times out with an unknown outcome gets
 * no reply.
 */
import type { Json } from '../../../node-contract/message.ts';
import type { Outbox } from '../../../node-contract/outbox.ts';
import { errorReply, inReplyTo, type Reply, type Request } from '../machines/machine.ts';
import type { Relay } from '../stand-in.ts';
import type { ReplicatedLogConfig } from './config.ts';
import { type Command, Sessions } from './sessions.ts';

/** A request forwarded to the leader. */
export type Forward = { readonly type: 'forward'; readonly isQuery: boolean; readonly command: Command };

/** The leader's reply, sent to the origin node for delivery to its client. */
export type Answer = { readonly type: 'answer'; readonly client: string; readonly id: number; readonly reply: Reply };

/** Callbacks into the protocol. */
export interface ReplicatedLog {
  /** Returns the node that this node believes to be the leader, which may be itself. */
  leader(): string | null;
  /** Returns the highest index known to be decided. */
  decided(): number;
  /** Returns the number of messages needed to replicate all undecided proposals. Leader only. */
  backlog(): number;
  /** Appends a command to the log. Leader only. */
  propose(command: Command): void;
  /** Passes a query to `answerQuery` once the local state is confirmed to be current. Leader only. */
  read(query: Command): void;
}

/** A request that is awaiting its reply. */
interface Outstanding {
  readonly command: Command;
  readonly isQuery: boolean;
  /** The number of retry ticks since the request arrived. */
  age: number;
  /** Whether a leader may have received the request, which makes its outcome unknown. */
  isSubmitted: boolean;
  /** Whether this node, as leader, deferred the request because its backlog was full. */
  isDeferred: boolean;
}

/**
 * The backlog, in messages, at which a leader stops accepting commands. Without a limit, slow followers or leader
 * changes would let retries pile up in the log, causing more retries and delaying other requests long afterward.
 */
const backlogMessagesMax = 100;

/** An indefinite error. Without it, clients whose sessions were evicted would wait for commands that never apply. */
const sessionForgotten = errorReply('crash', 'the session was evicted, so this request has an unknown result');

/** The retry timer. The protocol must call `timerFired` when it fires. */
export const clientsTimer = 'requests';

export class LogClients {
  readonly #id: string;
  readonly #config: ReplicatedLogConfig;
  readonly #out: Outbox;
  readonly #log: ReplicatedLog;
  readonly #sessions: Sessions;
  /** Keyed by client, because a client has at most one request outstanding. */
  readonly #outstanding = new Map<string, Outstanding>();
  #timerSet = false;

  constructor(id: string, config: ReplicatedLogConfig, out: Outbox, log: ReplicatedLog) {
    this.#id = id;
    this.#config = config;
    this.#out = out;
    this.#log = log;
    this.#sessions = new Sessions(config.machine, config.sessionsMax);
  }

  /** A digest of the state machine and the sessions. */
  get digest(): number {
    return this.#sessions.digest;
  }

  /** Treats a relayed request as already submitted, because another node may also have received it. */
  onRelay({ client, request }: Relay): void {
    this.onRequest(client, request, true);
  }

  onRequest(client: string, request: Request, isSubmitted = false): void {
    const id = request.msg_id;
    if (typeof id !== 'number') return;
    const kind = this.#config.machine.classify(request);
    if (typeof kind === 'object') {
      this.#out.send(client, inReplyTo(id, kind));
      return;
    }
    const command: Command = { client, id, origin: this.#id, bornAt: this.#log.decided(), request };
    const outstanding: Outstanding = { command, isQuery: kind === 'query', age: 0, isSubmitted, isDeferred: false };
    this.#outstanding.set(client, outstanding);
    if (!this.#timerSet) this.#setTimer();
    this.#submit(outstanding);
  }

  #setTimer(): void {
    this.#timerSet = true;
    this.#out.setTimer(clientsTimer, this.#config.retryMs);
  }

  /** Submits a request to the leader, if one is known. */
  #submit(outstanding: Outstanding): void {
    const { command, isQuery } = outstanding;
    if (isQuery && this.#config.readMode === 'any-state') {
      this.answerQuery(command);
      return;
    }
    const leader = this.#log.leader();
    if (leader === null) return;
    outstanding.isSubmitted = true;
    if (leader === this.#id) {
      outstanding.isDeferred = !this.#serve(command, isQuery);
    } else {
      const forward: Forward = { type: 'forward', isQuery, command };
      this.#out.send(leader, forward);
    }
  }

  /** Resubmits all requests after a leader change. Sessions deduplicate any that the old leader appended. */
  submitAll(): void {
    for (const outstanding of this.#outstanding.values()) this.#submit(outstanding);
  }

  onForward({ isQuery, command }: Forward): void {
    // A non-leader drops the request. The sender retries once it learns of the leader.
    if (this.#log.leader() === this.#id) this.#serve(command, isQuery);
  }

  /** Serves a request on the leader. Returns false if the backlog is full, in which case the origin retries it. */
  #serve(command: Command, isQuery: boolean): boolean {
    if (isQuery) {
      this.#log.read(command);
      return true;
    }
    const status = this.#statusOf(command);
    if (status === 'new' && this.#log.backlog() >= backlogMessagesMax) return false;
    if (status === 'applied') {
      this.#out.cover('command-deduplicated');
      this.#answer(command, this.#sessions.remembered(command.client));
    }
    if (status === 'new') this.#log.propose(command);
    if (status === 'doubtful') this.#answer(command, sessionForgotten);
    return true;
  }

  answerQuery(query: Command): void {
    this.#answer(query, this.#sessions.query(query.request));
  }

  /** Applies a decided command. Every node calls this in log order. */
  apply(command: Command, index: number): void {
    const status = this.#statusOf(command);
    if (status === 'applied' || status === 'superseded') this.#out.cover('command-deduplicated');
    if (status === 'superseded') return;
    const reply = this.#execute(command, status, index);
    if (this.#log.leader() === this.#id) this.#answer(command, reply);
    else this.#reply(command.client, command.id, reply);
  }

  #execute(command: Command, status: 'new' | 'applied' | 'doubtful', index: number): Reply {
    if (status === 'new') return this.#sessions.apply(command, index);
    return status === 'applied' ? this.#sessions.remembered(command.client) : sessionForgotten;
  }

  #statusOf(command: Command): ReturnType<Sessions['status']> {
    return this.#config.bug === 'duplicate-apply' ? 'new' : this.#sessions.status(command);
  }

  #answer({ origin, client, id }: Command, reply: Reply): void {
    if (origin === this.#id) {
      this.#reply(client, id, reply);
    } else {
      const answer: Answer = { type: 'answer', client, id, reply };
      this.#out.send(origin, answer);
    }
  }

  onAnswer({ client, id, reply }: Answer): void {
    this.#reply(client, id, reply);
  }

  /** Replies to the client, unless it already has a reply or sent the request to an earlier incarnation. */
  #reply(client: string, id: number, reply: Reply): void {
    if (this.#outstanding.get(client)?.command.id !== id) return;
    this.#outstanding.delete(client);
    this.#out.send(client, inReplyTo(id, reply));
  }

  timerFired(): void {
    for (const outstanding of this.#outstanding.values()) this.#retryOrExpire(outstanding);
    this.#timerSet = false;
    if (this.#outstanding.size > 0) this.#setTimer();
  }

  #retryOrExpire(outstanding: Outstanding): void {
    const { command, isQuery, isSubmitted, isDeferred } = outstanding;
    const { unavailableAfterRetries, forgottenAfterRetries } = this.#config;
    const leader = this.#log.leader();
    outstanding.age++;
    // Only queries and unsubmitted commands are certain to have had no effect.
    if (outstanding.age >= unavailableAfterRetries && (isQuery || !isSubmitted)) {
      this.#out.cover('unavailable');
      const reply = errorReply('temporarilyUnavailable', leader === null ? 'no leader is known' : 'no answer');
      this.#reply(command.client, command.id, reply);
    } else if (outstanding.age >= forgottenAfterRetries) {
      this.#outstanding.delete(command.client);
    } else if (outstanding.age > 1 && leader !== null && (leader !== this.#id || isDeferred)) {
      this.#out.cover('request-retried');
      this.#submit(outstanding);
    }
  }

  appliedState(): { readonly [part: string]: Json } {
    return this.#sessions.appliedState();
  }

  snapshot(): Json {
    return this.#sessions.snapshot();
  }

  restore(snapshot: Json): void {
    this.#sessions.restore(snapshot);
  }
}
