/**
 * Runs several Raft groups on one node. Each is an unmodified Raft from targets/reference/raft/. This module tags their messages,
 * timers, and records with the group number, so that they share the node's network, clock, and disk. The node submits
 * commands as an ordinary client of its local member of each group.
 */
import { type Body, isClientId, type Json } from '../../../node-contract/message.ts';
import type { Boot, Durable, Effect, Event, StartEvent } from '../../../node-contract/node.ts';
import type { Reply, Request, StateMachine } from '../../shared/machines/machine.ts';
import { getOrInsert } from '../../shared/maps.ts';
import type { RaftBody } from '../raft/messages.ts';
import { Raft } from '../raft/raft.ts';
import type { ShardedConfig } from './config.ts';
import type { GroupMessage, ShardedBody } from './messages.ts';

type SetTimer = Extract<Effect, { readonly type: 'set-timer' }>;

/** The local member of a group. */
interface Member {
  readonly group: number;
  readonly raft: Raft;
  /** Caches the node-level name for each of Raft's timer and record names. */
  readonly names: Map<string, string>;
  /** The last timer effect and its translation. It is cached because most steps set the same timer again. */
  timer: { readonly original: SetTimer; readonly translated: SetTimer } | undefined;
}

interface Call {
  readonly id: number;
  readonly then: (reply: Reply) => void;
}

const noEffects: readonly never[] = [];

/** Raft treats any id that starts with `c` as a client. */
const callerPrefix = 'call.';

export class MultiRaft {
  readonly #id: string;
  readonly #members: readonly Member[];
  readonly groups: readonly Raft[];
  readonly #timers = new Map<string, { readonly member: Member; readonly name: string }>();
  #incarnation = 0;
  #nowMs = 0;
  /** The groups whose role, term, or log changed in the last step. After a start, this lists all groups. */
  readonly changed: number[] = [];
  /** Whether the node leads any group, and the highest term of any group. */
  leads = false;
  term = 0;
  #effects: Effect<ShardedBody>[] = [];
  /** The last message sent, cached so that a broadcast shares one object. */
  #sent: GroupMessage | undefined;

  readonly #calls = new Map<string, Call>();
  /** Caller ids that are free for reuse. Each has a session in the groups, so their number should stay small. */
  readonly #idleCallers: string[] = [];
  #callers = 0;
  #callsMade = 0;
  readonly #deferred: (() => void)[] = [];

  /** @param machines each group's state machine, indexed by group number */
  constructor({ id, nodeIds, config }: Boot<ShardedConfig>, machines: readonly StateMachine<never>[]) {
    this.#id = id;
    this.#members = machines.map((machine, group) => ({
      group,
      raft: new Raft({ id, nodeIds, config: { ...config, machine: machine as StateMachine, bug: null } }),
      names: new Map(),
      timer: undefined,
    }));
    this.groups = this.#members.map(({ raft }) => raft);
  }

  /** Begins a step of the node. */
  begin(nowMs: number): void {
    this.#nowMs = nowMs;
    // Popping is faster than setting `length`.
    while (this.changed.length > 0) this.changed.pop();
  }

  start(event: StartEvent): void {
    this.#incarnation = event.incarnation;
    for (const member of this.#members) {
      this.changed.push(member.group);
      this.#step(member, { ...event, durable: durableOf(event.durable, qualify(member.group, '')) });
    }
  }

  receive(src: string, { group, body }: GroupMessage): void {
    this.#receive(this.#members[group]!, src, body);
  }

  timerFired(timer: string): void {
    const { member, name } = this.#timers.get(timer)!;
    this.#step(member, { type: 'timer', nowMs: this.#nowMs, name });
  }

  /**
   * Submits a request to a group, which executes it at most once. If `then` is never called, the outcome is unknown. An
   * `error` reply means that the request had no effect.
   */
  call(group: number, request: Request, then: (reply: Reply) => void): void {
    const caller = this.#idleCallers.pop() ?? `${callerPrefix}${this.#id}.${this.#incarnation}.${++this.#callers}`;
    const id = ++this.#callsMade;
    this.#calls.set(caller, { id, then });
    // Keep the spread last: adding a field after a spread makes the copy six times slower.
    this.#receive(this.#members[group]!, caller, { msg_id: id, ...request } as RaftBody);
  }

  /** Defers a callback to the end of the step, so that it does not re-enter a group that is applying an entry. */
  defer(callback: () => void): void {
    this.#deferred.push(callback);
  }

  /** Ends the step, and returns the effects of all groups. */
  take(): readonly Effect<ShardedBody>[] {
    while (this.#deferred.length > 0) this.#deferred.shift()?.();
    const effects = this.#effects;
    if (effects.length === 0) return noEffects;
    this.#effects = [];
    return effects;
  }

  #receive(member: Member, src: string, body: RaftBody): void {
    this.#step(member, { type: 'message', nowMs: this.#nowMs, message: { src, dest: this.#id, body } });
  }

  #step(member: Member, event: Event<RaftBody>): void {
    const { raft, group } = member;
    const { role, term, revision, lastIndex, commitIndex } = raft;
    for (const effect of raft.step(event)) this.#translateEffect(member, effect);
    if (raft.role !== role || raft.term !== term) {
      this.leads = this.groups.some(({ primary }) => primary);
      this.term = Math.max(this.term, raft.term);
    } else if (raft.revision === revision && raft.lastIndex === lastIndex && raft.commitIndex === commitIndex) return;
    if (!this.changed.includes(group)) this.changed.push(group);
  }

  #translateEffect(member: Member, effect: Effect<RaftBody>): void {
    switch (effect.type) {
      case 'send':
        this.#send(member, effect.to, effect.body);
        break;
      case 'set-timer':
        this.#effects.push(this.#timerOf(member, effect));
        break;
      case 'clear-timer':
        this.#effects.push({ type: 'clear-timer', name: this.#qualifiedName(member, effect.name) });
        break;
      case 'put':
        this.#effects.push({ ...effect, key: this.#qualifiedName(member, effect.key) });
        break;
      case 'append':
        this.#effects.push({ type: 'append', log: this.#qualifiedName(member, effect.log), entries: effect.entries });
        break;
      case 'truncate':
      case 'compact':
        this.#effects.push({ ...effect, log: this.#qualifiedName(member, effect.log) });
        break;
      case 'log':
        this.#effects.push({ type: 'log', text: `group ${member.group}: ${effect.text}` });
        break;
      default:
        this.#effects.push(effect);
    }
  }

  #timerOf(member: Member, original: SetTimer): SetTimer {
    const { minMs, maxMs } = original;
    const last = member.timer;
    if (last?.original.name === original.name && last.original.minMs === minMs && last.original.maxMs === maxMs)
      return last.translated;
    const name = this.#qualifiedName(member, original.name);
    if (!this.#timers.has(name)) this.#timers.set(name, { member, name: original.name });
    member.timer = { original, translated: { type: 'set-timer', name, minMs, maxMs } };
    return member.timer.translated;
  }

  #send({ group }: Member, to: string, body: RaftBody): void {
    if (isClientId(to)) {
      this.#onAnswer(to, body);
      return;
    }
    if (this.#sent?.body !== body || this.#sent.group !== group) this.#sent = { type: body.type, group, body };
    this.#effects.push({ type: 'send', to, body: this.#sent });
  }

  /** Handles a group's reply. It is committed by a majority, so it need not wait for the local disk. */
  #onAnswer(caller: string, body: Body): void {
    const call = this.#calls.get(caller);
    if (call === undefined || call.id !== body.in_reply_to) return;
    this.#calls.delete(caller);
    this.#idleCallers.push(caller);
    this.defer(() => call.then(body as Reply));
  }

  #qualifiedName({ group, names }: Member, name: string): string {
    return getOrInsert(names, name, () => qualify(group, name));
  }
}

const qualify = (group: number, name: string): string => `group-${group}/${name}`;

/** Returns one group's durable state, with the group prefix removed from its names. */
function durableOf({ values, logs }: Durable, prefix: string): Durable {
  const selectOwn = <Item>(items: ReadonlyMap<string, Item>): ReadonlyMap<string, Item> =>
    new Map(
      [...items].filter(([name]) => name.startsWith(prefix)).map(([name, item]) => [name.slice(prefix.length), item]),
    );
  return { values: selectOwn<Json>(values), logs: selectOwn(logs) };
}
