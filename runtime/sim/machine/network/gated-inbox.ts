/** Puts the gates of holds between the simulated network and the sockets of servers. */
import { scenarioSender } from '../../../../harness/scenarios/hold.ts';
import { nsPerMs } from '../../../../history/time-units.ts';
import { Gate, type GatedRequest, type GateEvent, type GateOptions, Gates, type Outlet } from '../../../holds/gates.ts';
import type { Machine } from '../incarnation.ts';
import type { World } from '../world.ts';
import { type Segment, segmentBytesMax } from './outbox.ts';
import { trafficOf } from './traffic.ts';

/** Among the harness's own traffic, only HTTP requests can be held, and never its queries and audits. */
const isExempt = ({ from, longText }: GatedRequest): boolean => from === scenarioSender && longText === undefined;

export class SimulatedGates extends Gates {
  readonly #world: World;
  readonly #isScenario: boolean;

  constructor(world: World, options: GateOptions) {
    // A segment arrives outside any incarnation, but holds use the harness's timers and promises.
    const report = (event: GateEvent): void =>
      world.at(world.now, world.harness, () =>
        event.type === 'request' && !options.reportsOwnQueries && isExempt(event)
          ? this.decide(event, 'pass')
          : options.report(event),
      );
    super({ ...options, report });
    this.#world = world;
    this.#isScenario = options.isScenario === true;
  }

  /** Returns undefined if holds do not apply to the connection. */
  inboxFor(from: Machine, to: Machine, server: ServerEnd): GatedInbox | undefined {
    const isOwn = from === this.#world.harness.machine;
    if (from === to || to.standIn?.protocol === 'smtp' || (isOwn && !this.#isScenario)) return undefined;
    const link = { from: isOwn ? scenarioSender : from.id, to: to.id };
    return new GatedInbox(this.#world, server, (outlet) => new Gate(this, link, outlet));
  }

  trace(request: GatedRequest, action: string): void {
    this.#world.stateOf(trafficOf).recorder?.held(request, action);
  }
}

interface ServerEnd extends Pick<Outlet, 'isOpen' | 'reset'> {
  receive(segment: Segment): void;
}

/** The segments that have arrived at a server's machine, but have not passed the gate. */
export class GatedInbox {
  readonly #world: World;
  readonly #gate: Gate;
  readonly #server: ServerEnd;
  readonly #segments: Segment[] = [];
  #latest: Segment | undefined;
  /** The deliveries to the client that wait. Undefined unless responses are held. */
  #heldResponses: (() => void)[] | undefined;

  constructor(world: World, server: ServerEnd, gateFor: (outlet: Outlet) => Gate) {
    this.#world = world;
    this.#server = server;
    this.#gate = gateFor({
      ...server,
      forward: (bytes) => this.#forward(bytes),
      holdResponses: (isHeld) => this.#holdResponses(isHeld),
      resume: () => this.#drain(),
      after: (delayMs, work) => world.at(world.now + delayMs * nsPerMs, undefined, work),
    });
  }

  add(segment: Segment): void {
    this.#segments.push(segment);
    this.#drain();
  }

  /** A busy server's time is ahead of the network's, and its answer must not release a request before it is sent. */
  fromServer(bytes: Buffer, sentAt: number): void {
    this.#gate.fromServer(bytes);
    if (this.#gate.readsAnswers) this.#world.at(sentAt, undefined, () => this.#gate.readAnswers(bytes));
  }

  /** Called when a segment from the server arrives at the client's machine. */
  toClient(deliver: () => void): void {
    if (this.#heldResponses === undefined) deliver();
    else this.#heldResponses.push(deliver);
  }

  #holdResponses(isHeld: boolean): void {
    if (!isHeld) for (const deliver of this.#heldResponses ?? []) deliver();
    this.#heldResponses = isHeld ? (this.#heldResponses ?? []) : undefined;
  }

  #forward(bytes: Buffer): void {
    const latest = this.#latest!;
    if (bytes === latest.content) {
      this.#server.receive(latest);
      return;
    }
    for (let at = 0; at < bytes.length; at += segmentBytesMax) {
      const content = bytes.subarray(at, at + segmentBytesMax);
      this.#server.receive({ ...latest, content, sizeBytes: content.length });
    }
  }

  #drain(): void {
    while (!this.#gate.isWaiting && this.#segments.length > 0) {
      const segment = this.#segments.shift()!;
      if (typeof segment.content === 'string') {
        this.#gate.flush();
        this.#server.receive(segment);
      } else {
        this.#latest = segment;
        this.#gate.fromClient(segment.content);
      }
    }
  }
}
