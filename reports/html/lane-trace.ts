/** The input of the lane viewer (client/lane-viewer.ts): steps in one order, each in the lane of its actor. */

export interface LaneStep {
  /** An index into `LaneTrace.lanes`. */
  readonly lane: number;
  readonly kind: 'message' | 'statement' | 'fault';
  readonly atMs: number;
  /** A word or two before the text, such as `held`. */
  readonly label?: string | undefined;
  /** The text in the lane. */
  readonly summary: string;
  readonly text: string;
  readonly response?: string | undefined;
  /** Further names and values, which are shown if the step is selected. */
  readonly facts: readonly (readonly [name: string, value: string])[];
  /** A location such as `orders.ts:41`. */
  readonly source?: string | undefined;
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

/** Source code, by the `source` of a step. */
export type Excerpts = Readonly<Record<string, Excerpt>>;

export interface LaneTrace {
  /** The title of each lane. */
  readonly lanes: readonly string[];
  readonly steps: readonly LaneStep[];
  readonly bands: readonly LaneBand[];
  readonly arrows: readonly LaneArrow[];
  readonly excerpts: Excerpts;
}
