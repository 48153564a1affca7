/** The input of the lane viewer (client/lane-viewer/): steps in one order, each in the lane of its actor. */

import type { CallingFrame, ResultRows } from '../../harness/recording/decoded-request.ts';

/** Its text is masked, but not escaped. */
export interface LaneStep {
  /** An index into `LaneTrace.lanes`. */
  readonly lane: number;
  readonly kind: 'message' | 'statement' | 'fault' | 'log';
  readonly atMs: number;
  /** A word or two before the text, such as `held`. */
  readonly label?: string | undefined;
  /** The text in the lane. */
  readonly summary: string;
  /** The part of the response that the lane shows. Default: its start. */
  readonly result?: string | undefined;
  readonly text: string;
  /** The values of `$1`, `$2`, and so on. */
  readonly parameters?: readonly string[] | undefined;
  readonly response?: string | undefined;
  /** The rows of the response. */
  readonly rows?: ResultRows | undefined;
  /** Further names and values, which are shown if the step is selected. */
  readonly facts: readonly (readonly [name: string, value: string])[];
  /** A location such as `orders.ts:41`. */
  readonly source?: string | undefined;
  /** The calls that led to the step, the innermost first. Default: only `source`. */
  readonly frames?: readonly CallingFrame[] | undefined;
  /** Present if the statement waited for a lock. `to` is the index of the last step before its response, if that is known. */
  readonly lockWait?: { readonly to?: number | undefined } | undefined;
  /** Whether the step is part of the cause. The ends of arrows are highlighted in any case. */
  readonly isCause?: boolean | undefined;
  /** Whether the step is hidden at first. */
  readonly isFolded: boolean;
}

/** Two indexes into `LaneTrace.steps`, both inclusive. */
export interface StepRange {
  readonly from: number;
  readonly to: number;
}

/** A transaction. */
export interface LaneBand extends StepRange {
  readonly lane: number;
}

export interface Excerpt {
  /** The number of the first of `lines`, from 1. */
  readonly firstLine: number;
  /** The number of the line that it is about. */
  readonly line: number;
  readonly lines: readonly string[];
}

/** Source code, by the location of a step or a frame. */
export type Excerpts = Readonly<Record<string, Excerpt>>;

export interface LaneTrace {
  /** The title of each lane. */
  readonly lanes: readonly string[];
  readonly steps: readonly LaneStep[];
  readonly bands: readonly LaneBand[];
  /** The pairs of steps that conflict. */
  readonly arrows: readonly StepRange[];
  readonly excerpts: Excerpts;
}

/**
 * A trace as a page embeds it. An ORM repeats its long statements, so a step's `text`, `frames`, and `facts`, and the
 * `columns` of its rows, are indexes into `shared`.
 */
export interface PackedTrace extends Omit<LaneTrace, 'steps'> {
  readonly steps: readonly PackedStep[];
  readonly shared: readonly unknown[];
}

interface PackedStep extends Omit<LaneStep, 'text' | 'frames' | 'facts' | 'rows'> {
  readonly text: number;
  readonly frames: number;
  readonly facts: number;
  readonly rows?: (Omit<ResultRows, 'columns'> & { readonly columns: number }) | undefined;
}
