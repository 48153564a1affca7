import { beginsFault, type Fault, isFaultOp } from '../../harness/spec/fault.ts';
import type { Op, Process } from '../../history/op.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { Service } from '../../node-contract/service.ts';

/** The reaction of a cluster to the loss of one node. */
export interface Takeover {
  readonly lostNode: string;
  /** The time until the other nodes acknowledged a new write. Absent if they did not while the node was away. */
  readonly afterMs?: number;
}

/** Every link of an isolation has the isolated node at one end. */
function lostNodeOf(fault: Fault): string | undefined {
  if (fault.f !== 'partition') return 'nodes' in fault ? fault.nodes[0] : undefined;
  const ends = fault.cut.flatMap(({ from, to }) => [from, to]);
  return ends.find((node) => fault.cut.every(({ from, to }) => from === node || to === node));
}

/** Follows a run whose only fault takes one node away. */
export class TakeoverTimer {
  /** Undefined if the fault did not fire. */
  result: Takeover | undefined;
  readonly #service: Pick<Service, 'isRead'>;
  /** The processes whose current op began while the node was away. */
  readonly #writers = new Set<Process>();
  #outage: { readonly beganNs: number; readonly isReachable: boolean } | undefined;

  constructor(service: Pick<Service, 'isRead'>) {
    this.#service = service;
  }

  record(op: Op): void {
    if (isFaultOp(op)) this.#recordFault(op.value, op.time);
    else if (op.process !== 'nemesis' && !this.#service.isRead(op.f)) this.#recordWrite(op);
  }

  #recordFault(fault: Fault, timeNs: number): void {
    const lostNode = beginsFault(fault.f) ? lostNodeOf(fault) : undefined;
    this.#writers.clear();
    this.#outage = lostNode === undefined ? undefined : { beganNs: timeNs, isReachable: fault.f === 'partition' };
    if (lostNode !== undefined) this.result = { lostNode };
  }

  #recordWrite({ process, type, node, time }: Op): void {
    if (this.#outage === undefined || this.result === undefined) return;
    if (type === 'invoke') {
      this.#writers.add(process);
      return;
    }
    // Clients still reach an isolated node, and it may go on by itself.
    const isOfLostNode = this.#outage.isReachable && node === this.result.lostNode;
    if (!this.#writers.delete(process) || type !== 'ok' || isOfLostNode) return;
    this.result = { ...this.result, afterMs: Math.ceil((time - this.#outage.beganNs) / nsPerMs) };
    this.#outage = undefined;
  }
}
