/** The input of the lane viewer (client/lane-viewer.ts): steps in one order, each in the lane of its actor. */

/** Rows as text. Null is SQL's NULL. */
export interface RowTable {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly (string | null)[])[];
  /** The number of all rows, if only the first are present. */
  readonly count?: number | undefined;
}

export interface CallFrame {
  /** A location such as `orders.ts:41`. */
  readonly location: string;
  /** The name of the function. */
  readonly name?: string | undefined;
}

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
  readonly text: string;
  /** The values of `$1`, `$2`, and so on. */
  readonly parameters?: readonly (string | null)[] | undefined;
  readonly response?: string | undefined;
  /** The rows of the response. */
  readonly rows?: RowTable | undefined;
  /** Further names and values, which are shown if the step is selected. */
  readonly facts: readonly (readonly [name: string, value: string])[];
  /** A location such as `orders.ts:41`. */
  readonly source?: string | undefined;
  /** The calls that led to the step, the innermost first. Default: only `source`. */
  readonly frames?: readonly CallFrame[] | undefined;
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

export interface LaneArrow extends StepRange {
  /** A sentence that says what connects the two steps. */
  readonly text: string;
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
  readonly arrows: readonly LaneArrow[];
  readonly excerpts: Excerpts;
}
