/** The data from which client/drawing.ts draws ops as bars and their orders as paths. The client imports only types. */
import type { FaultColor } from './fault-color.ts';

export interface Drawing {
  /** The ID of the container element. */
  readonly id: string;
  readonly width: number;
  readonly lanes: readonly string[];
  /** The ops, in invocation order. */
  readonly ops: readonly DrawnOp[];
  readonly times: readonly { readonly x: number; readonly text: string }[];
  readonly faults: readonly {
    readonly color: FaultColor;
    readonly label: string;
    readonly from: number;
    readonly to: number;
  }[];
  /** The x range that contains the violation, or null if there is none. */
  readonly window: { readonly from: number; readonly to: number } | null;
  /** The x positions at which ops are omitted. */
  readonly gaps: readonly number[];
  readonly orders: readonly DrawnOrder[];
}

export interface DrawnOp {
  /** The history index of the invocation. */
  readonly line: number;
  readonly lane: number;
  readonly x: number;
  readonly width: number;
  /** The x of the next op in the lane. */
  readonly next: number;
  readonly type: 'ok' | 'fail' | 'info' | 'refused';
  readonly label: string;
  /** The tooltip, which may have several lines. */
  readonly details: string;
  /** Whether the explanation mentions this op. */
  readonly isConflicting: boolean;
  readonly impossible: boolean;
}

export interface DrawnOrder {
  /** The number of steps before the first one drawn. */
  readonly skipped: number;
  /** The object's state before the first drawn step. */
  readonly start: string;
  /** Each step's index in `ops`, the x of its point, and the resulting state. */
  readonly steps: readonly (readonly [op: number, x: number, state: string])[];
  /** Why the order cannot be extended, or null if it is complete. */
  readonly end: string | null;
}
