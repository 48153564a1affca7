/** Counts the writes between nodes, and records them for the message diagram. */

import { AsyncLocalStorage } from 'node:async_hooks';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import { allClients, MessageLog } from '../../../../harness/recording/message-log.ts';
import type { Execution } from '../../../../harness/results/execution.ts';
import type { Op } from '../../../../history/op.ts';
import type { Incarnation, Machine } from '../incarnation.ts';
import type { Speaker, StepRecorder } from '../recording/step-recorder.ts';
import type { World } from '../world.ts';
import { labelOf } from './message-labels.ts';

const currentOp = new AsyncLocalStorage<Op>();

export class Traffic {
  /** Set in the run that explains a finding, before any node starts. */
  recorder: StepRecorder | undefined;
  /** Called for all data between two machines. */
  onSent: ((sender: Incarnation, to: Machine, port?: number | string) => void) | undefined;
  readonly #world: World;
  #begunNs = 0;
  #log: MessageLog | undefined;
  /** The op that each client socket was last used for. */
  readonly #ops = new WeakMap<Speaker, Op | undefined>();
  #messages = 0;
  #bytes = 0;
  /** The number of times that each machine has sent data to each other one, since the start of the world. */
  readonly #arrivals = new Map<string, Map<string, number>>();
  /** Only the run counts, because a node may have been refused when it tried to join during the set-up. */
  readonly #withPeers = new Set<string>();
  readonly #withClients = new Set<string>();
  readonly #calls = new Map<string, number>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Starts counting, and starts the diagram if `fromMs` is given. */
  begin(nodeIds: readonly string[], fromMs: number | undefined): void {
    this.#begunNs = this.#world.now;
    this.#messages = this.#bytes = 0;
    this.#withPeers.clear();
    this.recorder?.begin(this.#begunNs);
    if (fromMs === undefined) return;
    const nowUs = (): number => Math.round((this.#world.now - this.#begunNs) / 1000);
    this.#log = new MessageLog([allClients, ...nodeIds], nowUs, fromMs * 1000);
  }

  /** Attributes what a client sends during `invoke` to the op. */
  during<Result>(op: Op, invoke: () => Result): Result {
    const traced = (): Result => (this.recorder === undefined ? invoke() : this.recorder.during(op, invoke));
    return this.#log === undefined ? traced() : currentOp.run(op, traced);
  }

  /** Returns the row for `arrived`. Status polls and loopback traffic are left out. A reply on a connection has no `port`. */
  sent(sender: Speaker, to: Machine, bytes: Buffer, port?: number | string): number {
    const from = sender.owner.machine;
    // The dialogue with an inbox has passwords that no mask would recognize.
    if (from === to || (from.standIn ?? to.standIn)?.protocol === 'smtp') return -1;
    this.recorder?.sent(sender, to, bytes);
    this.onSent?.(sender.owner, to, port);
    const clients = this.#world.harness.machine;
    const isBetweenNodes = from !== clients && to !== clients;
    if (isBetweenNodes) {
      this.#messages++;
      this.#bytes += bytes.length;
    }
    if (this.#log === undefined) return -1;
    if (from === clients) this.#ops.set(sender, currentOp.getStore());
    const op = this.#ops.get(from === clients ? sender : (sender.peer as Speaker));
    if (!isBetweenNodes && op === undefined) return -1;
    return this.#log.sent(from.id, to.id, sender.isEncrypted ? 'TLS' : labelOf(bytes), op);
  }

  /** Notes that data has gone to a socket of another machine. A datagram for a closed port does not count. */
  noteContact(from: Machine, to: Machine): void {
    if (from === to) return;
    const clients = this.#world.harness.machine;
    (from === clients || to === clients ? this.#withClients : this.#withPeers).add(from.id).add(to.id);
    const counts = getOrInsert(this.#arrivals, from.id, () => new Map<string, number>());
    counts.set(to.id, (counts.get(to.id) ?? 0) + 1);
  }

  /** Notes that a machine has tried to reach another one, whether or not it can. */
  noteCall(from: Machine, to: Machine): void {
    if (from !== to) this.#calls.set(from.id, this.callsOf(from.id) + 1);
  }

  callsOf(id: string): number {
    return this.#calls.get(id) ?? 0;
  }

  arrivals(from: string, to: string): number {
    return this.#arrivals.get(from)?.get(to) ?? 0;
  }

  arrived(row: number): void {
    this.#log?.arrived(row);
  }

  observed(): Pick<Execution, 'traffic' | 'contacts' | 'messages' | 'programSteps'> {
    const log = this.#log;
    return {
      traffic: { messages: this.#messages, bytes: this.#bytes },
      contacts: { withPeers: [...this.#withPeers], withClients: [...this.#withClients] },
      ...(log && { messages: log }),
      ...(this.recorder && { programSteps: this.recorder.steps }),
    };
  }
}

export const trafficOf = (world: World): Traffic => new Traffic(world);

/** Returns the recorder of steps, if this run explains a finding and its load has begun. */
export function recorderOf({ world }: Incarnation): StepRecorder | undefined {
  const { recorder } = world.stateOf(trafficOf);
  return recorder?.hasBegun ? recorder : undefined;
}
