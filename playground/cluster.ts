/** Reconstructs the cluster's state at any position of a tape. */

import type { MessageAt } from '../harness/schedule/step-syntax.ts';
import { isFaultOp, type Link } from '../harness/spec/fault.ts';
import type { Durable } from '../node-contract/node.ts';
import { isWrite, type NodeStatus, type NodeStep } from '../reports/explain/step-log.ts';
import { DurableImage } from '../runtime/host/durable.ts';
import type { Flight, Tape, TapeEvent } from './tape.ts';

export interface NodeView {
  readonly id: string;
  readonly condition: 'running' | 'paused' | 'down';
  /** The node's self-description after its latest step, or undefined before its first. */
  readonly status: NodeStatus | undefined;
  /** The names of the pending timers. */
  readonly timers: readonly string[];
  /** The node's storage, including unsynced writes. */
  readonly storage: Durable;
}

export interface InFlightMessage extends MessageAt {
  readonly flight: Flight;
}

export interface ClusterView {
  readonly nodes: readonly NodeView[];
  readonly cut: readonly Link[];
  /** In-flight messages between different nodes, oldest first. */
  readonly inFlight: readonly InFlightMessage[];
}

interface Node {
  readonly id: string;
  condition: NodeView['condition'];
  status: NodeStatus | undefined;
  timers: Set<string>;
  image: DurableImage;
}

/** Replays a tape incrementally. Seeking forward applies only the new events; seeking backward starts over. */
export class ClusterReader {
  readonly #tape: Tape;
  #eventsApplied = 0;
  #nodes: readonly Node[] = [];
  #blockedLinks: readonly Link[] = [];
  #view: ClusterView | undefined;

  constructor(tape: Tape) {
    this.#tape = tape;
  }

  /** Returns the cluster's state after the event at index `cursor`. */
  at(cursor: number): ClusterView {
    if (this.#view !== undefined && cursor === this.#eventsApplied - 1) return this.#view;
    if (this.#eventsApplied === 0 || cursor < this.#eventsApplied - 1) this.#rewind();
    for (; this.#eventsApplied <= cursor; this.#eventsApplied++)
      this.#apply(this.#tape.events[this.#eventsApplied] as TapeEvent);
    this.#view = {
      nodes: this.#nodes.map(({ image, timers, ...node }) => ({ ...node, timers: [...timers], storage: image.read() })),
      cut: this.#blockedLinks,
      inFlight: inFlightAt(this.#tape.flights, cursor),
    };
    return this.#view;
  }

  #rewind(): void {
    this.#eventsApplied = 0;
    this.#blockedLinks = [];
    this.#nodes = this.#tape.test.nodeIds.map((id) => ({
      id,
      condition: 'down',
      status: undefined,
      timers: new Set(),
      image: new DurableImage(),
    }));
  }

  #node(id: string): Node {
    return this.#nodes[this.#tape.test.nodeIds.indexOf(id)] as Node;
  }

  #apply(event: TapeEvent): void {
    if (event.is === 'step') this.#applyStep(event);
    else if (event.is === 'change') {
      const { node, role } = event.change;
      this.#node(node).condition = role === 'down' || role === 'paused' ? role : 'running';
    } else if (event.is === 'line' && isFaultOp(event.op)) {
      const fault = event.op.value;
      if (fault.f === 'partition') this.#blockedLinks = fault.cut;
      if (fault.f === 'heal') this.#blockedLinks = [];
      // The node may run for a few more milliseconds, but is shown as down immediately.
      if (fault.f === 'kill') for (const id of fault.nodes) this.#node(id).condition = 'down';
    }
  }

  #applyStep({ node: id, event, effects, role, term, primary, progress }: NodeStep): void {
    const node = this.#node(id);
    node.status = { role, term, primary, progress };
    if (event.type === 'start') {
      node.condition = 'running';
      node.timers = new Set();
      node.image = imageOf(event.durable);
    } else if (event.type === 'timer') node.timers.delete(event.name);
    for (const effect of effects) {
      if (isWrite(effect)) node.image.apply(effect);
      else if (effect.type === 'set-timer') node.timers.add(effect.name);
      else if (effect.type === 'clear-timer') node.timers.delete(effect.name);
    }
  }
}

function imageOf({ values, logs }: Durable): DurableImage {
  const image = new DurableImage();
  for (const [key, value] of values) image.apply({ type: 'put', key, value });
  for (const [log, { first, entries }] of logs) {
    image.apply({ type: 'compact', log, before: first });
    image.apply({ type: 'append', log, entries });
  }
  return image;
}

function inFlightAt(flights: readonly Flight[], cursor: number): readonly InFlightMessage[] {
  const countsByKind = new Map<string, number>();
  return flights.flatMap((flight) => {
    if (flight.from > cursor || flight.to <= cursor) return [];
    const { src: from, dest: to, body } = flight.message;
    const kind = `${from}>${to} ${body.type}`;
    const place = (countsByKind.get(kind) ?? 0) + 1;
    countsByKind.set(kind, place);
    return from === to ? [] : [{ flight, from, to, type: body.type, place }];
  });
}

export const hasLink = (links: readonly Link[], { from, to }: Link): boolean =>
  links.some((link) => link.from === from && link.to === to);
