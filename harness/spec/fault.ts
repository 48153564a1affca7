/**
 * Faults in a run. A nemesis chooses faults, a runtime injects them, and the history records each as a nemesis op whose
 * `f` is the fault's `f` and whose `value` is the fault.
 */
import type { History } from '../../history/history.ts';
import type { Op } from '../../history/op.ts';
import type { Fault, FaultNeeding, FaultOf } from '../../node-contract/fault.ts';

export * from '../../node-contract/fault.ts';

/** A nemesis op that injects or undoes a fault. */
export interface FaultOp extends Op {
  readonly process: 'nemesis';
  readonly value: Fault;
}

/** Whether an op of ftest's own run has a fault as its value. Only two nemesis ops do not: `phase` and `settle`. */
export const isFaultOp = (op: Op): op is FaultOp => op.process === 'nemesis' && op.f !== 'phase' && op.f !== 'settle';

/** Returns the invocations and completions of a run's faults, in order. */
export const faultOpsOf = (history: History): readonly FaultOp[] =>
  [...history.nemesisLines()].map((line) => history.op(line)).filter(isFaultOp);

export type OperateFault = FaultOf<'operate'>;

export type SimulatedConnectionFault = FaultOf<FaultNeeding<'connections'> & FaultNeeding<'simulator'>>;

/** A fault on connections that real proxies can inject too. */
export type ConnectionFault = Exclude<FaultOf<FaultNeeding<'connections'>>, SimulatedConnectionFault>;

/** The number of connections that each kind of injected `ConnectionFault` has affected. */
export type ConnectionHits = Readonly<Record<string, number>>;

/** A fault that waits for a system call. */
export type CallFault = FaultOf<FaultNeeding<'failpoints'>>;

export type FileDamage = FaultOf<FaultNeeding<'files'>>;

/** The damage done to one file. */
export type DamagedFile = {
  readonly node: string;
  /** The path as the node sees it. */
  readonly path: string;
  /** The size before the damage. */
  readonly sizeBytes: number;
  readonly droppedBytes: number;
  readonly flippedBits: number;
};

/** The completion of a file fault in the history. `nodes` lists only the nodes that were damaged. */
export type FileDamageDone = FileDamage & { readonly damaged: readonly DamagedFile[] };
