/** Records a simulated run in the order of its events, with each node's steps, for traces and the playground. */

import type { Delivery, Trace, Write } from '../../harness/recording/trace.ts';
import type { BrokenInvariant, NodeChange } from '../../harness/results/execution.ts';
import type { Journal } from '../../harness/run/interfaces.ts';
import { type Body, isClientId, type Message } from '../../node-contract/message.ts';
import type { Description, Effect, Event } from '../../node-contract/node.ts';
import { changesBetween, type FieldChange, type NodeState, StateReader } from './node-state.ts';

interface Position {
  /** The entry's index in the log. */
  readonly place: number;
  /** The number of history lines before it. */
  readonly lines: number;
  readonly atNs: number;
}

export type NodeStatus = Pick<Description, 'role' | 'term' | 'primary'> & { readonly progress: number | undefined };

/** A node handled an event. The status is the one after the step. */
export interface NodeStep extends Position, NodeStatus {
  readonly is: 'step';
  readonly node: string;
  readonly event: Event;
  readonly effects: readonly Effect[];
  /** The changes since the node's previous step, which for a restart is the last one before the crash. */
  readonly changes: readonly FieldChange[];
  readonly previous: NodeStep | undefined;
  /** The step that sent the message, unless it came from a client. */
  readonly sentBy: NodeStep | undefined;
  /** Whether the node had received this message before, or a newer one from the same sender. */
  readonly arrival: 'first' | 'duplicate' | 'late';
}

export type LogEntry =
  | NodeStep
  | (Position &
      (
        | { readonly is: 'change'; readonly change: NodeChange; readonly unsynced: readonly Write[] }
        | { readonly is: 'broken'; readonly broken: BrokenInvariant }
        | { readonly is: 'stored'; readonly node: string; readonly write: Write }
        | { readonly is: 'answer'; readonly invocation: number; readonly reply: Body; readonly sentBy: NodeStep }
        | {
            readonly is: 'loss';
            readonly message: Message;
            readonly fate: Delivery;
            readonly sentBy: NodeStep | undefined;
          }
      ));

/** Later steps are not recorded. This is about ten simulated minutes of five nodes. */
const stepsMax = 200_000;

export const isWrite = (effect: Effect): effect is Write =>
  effect.type === 'put' || effect.type === 'append' || effect.type === 'truncate' || effect.type === 'compact';

export class StepLog implements Trace {
  readonly #entries: LogEntry[] = [];
  readonly #reader = new StateReader();
  readonly #nodes = new Map<string, { step: NodeStep; state: NodeState; unsynced: Write[] }>();
  readonly #senders = new WeakMap<object, NodeStep>();
  /** Each node's sends that have not reached the network, oldest first. Several steps may send the same body. */
  readonly #unsent = new Map<string, { readonly to: string; readonly body: Body; readonly step: NodeStep }[]>();
  readonly #repliers = new WeakMap<Body, NodeStep>();
  readonly #received = new WeakSet<Message>();
  /** For each link, the place of the newest step whose message has arrived. */
  readonly #newestArrivals = new Map<string, number>();
  /** The number of history lines so far. */
  lines = 0;
  #steps = 0;

  /** The entries. If the run had too many steps, only its role changes and broken invariants. */
  get entries(): readonly LogEntry[] {
    return this.isFull ? this.#entries.filter(({ is }) => is === 'change' || is === 'broken') : this.#entries;
  }

  /** Returns a journal that records into both `journal` and this log. */
  wrapJournal(journal: Journal): Journal {
    return {
      record: (op) => {
        this.lines++;
        journal.record(op);
      },
      log: (node, time, text) => journal.log(node, time, text),
      flush: () => journal.flush(),
      ...(journal.digest && { digest: () => journal.digest!() }),
      messagesFromMs: journal.messagesFromMs,
      trace: this,
      nodeChanged: (change) => {
        if (change.role === 'down') this.#unsent.delete(change.node);
        const unsynced = change.role === 'down' ? (this.#nodes.get(change.node)?.unsynced.splice(0) ?? []) : [];
        this.add({ is: 'change', ...this.#at(change.time), change, unsynced: this.isFull ? [] : unsynced });
      },
      invariantBroken: (broken) => this.add({ is: 'broken', ...this.#at(broken.time), broken }),
    };
  }

  stepped(atNs: number, node: string, event: Event, effects: readonly Effect[], description: Description): void {
    if (++this.#steps > stepsMax) return;
    const { step: previous, state: before = new Map(), unsynced = [] } = this.#nodes.get(node) ?? {};
    const state = this.readState(description);
    const { role, term, primary, progress } = description;
    const sentBy = event.type === 'message' ? this.#senders.get(event.message) : undefined;
    const step: NodeStep = {
      is: 'step',
      place: this.#entries.length,
      lines: this.lines,
      atNs,
      node,
      event,
      effects: [...effects],
      previous,
      sentBy,
      changes: changesBetween(before, state),
      role,
      term,
      primary,
      progress,
      arrival: event.type === 'message' && sentBy !== undefined ? this.#arrival(event.message, sentBy) : 'first',
    };
    const unsent = this.#unsent.get(node) ?? [];
    for (const effect of effects) {
      if (isWrite(effect)) unsynced.push(effect);
      else if (effect.type !== 'send') continue;
      else if (isClientId(effect.to)) this.#repliers.set(effect.body, step);
      else unsent.push({ to: effect.to, body: effect.body, step });
    }
    this.#unsent.set(node, unsent);
    this.#nodes.set(node, { step, state, unsynced });
    this.add(step);
  }

  sent(message: Message): void {
    const unsent = this.#unsent.get(message.src) ?? [];
    const place = unsent.findIndex(({ to, body }) => to === message.dest && body === message.body);
    if (place >= 0) this.#senders.set(message, unsent.splice(0, place + 1)[place]!.step);
  }

  left(_atNs: number, message: Message, _dueNs: number): void {
    if (!this.#senders.has(message)) this.sent(message);
  }

  answered(atNs: number, invocation: number, reply: Body): void {
    const sentBy = this.#repliers.get(reply);
    if (sentBy !== undefined) this.add({ is: 'answer', ...this.#at(atNs), invocation, reply, sentBy });
  }

  ended(atNs: number, message: Message, _dueNs: number, fate: Delivery): void {
    if (fate === 'arrived' || this.isFull) return;
    this.add({ is: 'loss', ...this.#at(atNs), message, fate, sentBy: this.#senders.get(message) });
  }

  stored(atNs: number, node: string, write: Write): void {
    if (this.isFull) return;
    const unsynced = this.#nodes.get(node)?.unsynced ?? [];
    const place = unsynced.indexOf(write);
    if (place >= 0) unsynced.splice(place, 1);
    else if (write.type === 'append') dropTornPrefix(unsynced, write);
    this.add({ is: 'stored', ...this.#at(atNs), node, write });
  }

  protected add(entry: LogEntry): void {
    this.#entries.push(entry);
  }

  protected readState(description: Description): NodeState {
    return this.#reader.read(description);
  }

  get isFull(): boolean {
    return this.#steps > stepsMax;
  }

  #at(atNs: number): Position {
    return { place: this.#entries.length, lines: this.lines, atNs };
  }

  #arrival(message: Message, { place }: NodeStep): NodeStep['arrival'] {
    if (this.#received.has(message)) return 'duplicate';
    this.#received.add(message);
    const link = `${message.src} ${message.dest}`;
    if (place < (this.#newestArrivals.get(link) ?? 0)) return 'late';
    this.#newestArrivals.set(link, place);
    return 'first';
  }
}

/** Removes the entries that survived a crash from the append that it tore. */
function dropTornPrefix(unsynced: Write[], { log, entries }: Extract<Write, { readonly type: 'append' }>): void {
  const place = unsynced.findIndex(
    (write) => write.type === 'append' && write.log === log && entries.every((entry, i) => entry === write.entries[i]),
  );
  const torn = unsynced[place];
  if (torn?.type === 'append') unsynced[place] = { ...torn, entries: torn.entries.slice(entries.length) };
}

/** Returns a node's state after a step, from the changes of all its steps. */
export function stateAfter(step: NodeStep): NodeState {
  const steps: NodeStep[] = [];
  for (let each: NodeStep | undefined = step; each !== undefined; each = each.previous) steps.push(each);
  const state = new Map<string, string>();
  for (const { changes } of steps.reverse()) {
    for (const { path, to } of changes) {
      if (to === undefined) state.delete(path);
      else state.set(path, to);
    }
  }
  return state;
}
