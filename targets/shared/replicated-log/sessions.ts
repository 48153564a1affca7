/**
 * The replicated state: the state machine, plus each client's last command and reply for deduplication (Ongaro 2014,
 * §6.3).
 *
 * When there are too many sessions, every node evicts the least recently used one at the same log index. Recently used
 * sessions are exempt. Otherwise, with more active clients than sessions, the clients would keep evicting each other
 * and none would be served.
 */
import type { Json } from '../../../node-contract/message.ts';
import type { Reply, Request, StateMachine } from '../machines/machine.ts';
import { digestOf, mixDigest } from './state-digest.ts';

/**
 * A client request within the cluster. `client` and `id` (the request's `msg_id`) identify it across retries. `origin`
 * is the node that received it and that replies to the client.
 */
export type Command = {
  readonly client: string;
  readonly id: number;
  readonly origin: string;
  /** The origin's decided index when the request arrived. Any entry that holds the command has a higher index. */
  readonly bornAt: number;
  readonly request: Request;
};

/** A client's last command: its ID, the index at which it was applied, and its reply. */
type Session = {
  readonly id: number;
  readonly index: number;
  readonly reply: Reply;
  /** A cached digest of the client's name. */
  readonly client: number;
};

/** A session is recent if it was used within the last `recentEntriesPerSession * sessionsMax` entries. */
const recentEntriesPerSession = 10;

const sessionDigest = ({ client, id, index }: Session): number => mixDigest(mixDigest(client, id), index);

type State = {
  readonly machine: Json;
  readonly sessions: readonly (readonly [client: string, session: Session])[];
  readonly forgottenUpTo: number;
  readonly machineDigest: number;
};

export class Sessions {
  readonly #machine: StateMachine;
  readonly #sessionsMax: number;
  #state: unknown;
  /** Ordered from least to most recently used. */
  #sessions = new Map<string, Session>();
  /** The highest index at which any evicted session was last used. */
  #forgottenUpTo = 0;
  /** A digest of all replies so far, used as a proxy for the machine's state. */
  #machineDigest = 0;
  /** The sum of all session digests, which makes it independent of their order. */
  #sessionsDigest = 0;

  constructor(machine: StateMachine, sessionsMax: number) {
    this.#machine = machine;
    this.#sessionsMax = sessionsMax;
    this.#state = machine.init();
  }

  /**
   * Classifies a command for deduplication.
   *
   * - `applied`: `remembered` returns its reply.
   * - `superseded`: a later command from the same client has been applied.
   * - `doubtful`: it may have been applied in a session that was since evicted.
   *
   * A command without a session is `new` if it was created after the last use of every evicted session. Had it been
   * applied, its session would be more recent than those and would still exist.
   */
  status(command: Command): 'new' | 'applied' | 'superseded' | 'doubtful' {
    const session = this.#sessions.get(command.client);
    if (session === undefined) return command.bornAt >= this.#forgottenUpTo ? 'new' : 'doubtful';
    if (command.id > session.id) return 'new';
    return command.id === session.id ? 'applied' : 'superseded';
  }

  /** Returns the reply to a client's last command. */
  remembered(client: string): Reply {
    const session = this.#sessions.get(client);
    if (session === undefined) throw new Error(`no command of ${client} has been applied`);
    return session.reply;
  }

  /** A digest of the whole state. See state-digest.ts. */
  get digest(): number {
    return mixDigest(mixDigest(this.#machineDigest, this.#sessionsDigest), this.#forgottenUpTo);
  }

  apply(command: Command, index: number): Reply {
    const { client, id } = command;
    const reply = this.#machine.apply(this.#state, command.request);
    const before = this.#sessions.get(client);
    const session: Session = { id, index, reply, client: before === undefined ? digestOf(client) : before.client };
    if (before !== undefined) this.#sessions.delete(client);
    this.#sessions.set(client, session);
    this.#machineDigest = mixDigest(this.#machineDigest, digestOf(reply));
    const replaced = before === undefined ? 0 : sessionDigest(before);
    this.#sessionsDigest = (this.#sessionsDigest + sessionDigest(session) - replaced) | 0;
    if (this.#sessions.size > this.#sessionsMax) this.#evictOldest(index - recentEntriesPerSession * this.#sessionsMax);
    return reply;
  }

  query(request: Request): Reply {
    return this.#machine.query(this.#state, request);
  }

  /** Returns the content of `snapshot` in a form that people can read. */
  appliedState(): { readonly [part: string]: Json } {
    const sessions = [...this.#sessions].map(([client, { id, index }]) => [client, `request ${id} at ${index}`]);
    const machine = this.#machine.snapshot(this.#state);
    return { machine, sessions: Object.fromEntries(sessions), forgottenUpTo: this.#forgottenUpTo };
  }

  snapshot(): Json {
    const state: State = {
      machine: this.#machine.snapshot(this.#state),
      sessions: [...this.#sessions],
      forgottenUpTo: this.#forgottenUpTo,
      machineDigest: this.#machineDigest,
    };
    return state;
  }

  restore(snapshot: Json): void {
    const state = snapshot as State;
    this.#state = this.#machine.restore(state.machine);
    this.#sessions = new Map(state.sessions);
    this.#forgottenUpTo = state.forgottenUpTo;
    this.#machineDigest = state.machineDigest;
    this.#sessionsDigest = 0;
    // Recompute the digest instead of storing it, so that it exposes sessions that a snapshot lost.
    for (const session of this.#sessions.values()) {
      this.#sessionsDigest = (this.#sessionsDigest + sessionDigest(session)) | 0;
    }
  }

  /** Evicts the least recently used session, unless it was used after index `late`. */
  #evictOldest(late: number): void {
    const [[client, session]] = this.#sessions as unknown as [[string, Session]];
    if (session.index > late) return;
    this.#sessionsDigest = (this.#sessionsDigest - sessionDigest(session)) | 0;
    this.#sessions.delete(client);
    this.#forgottenUpTo = Math.max(this.#forgottenUpTo, session.index);
  }
}
