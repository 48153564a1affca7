/** A small change to a failing run. */
export type RunChange =
  | {
      readonly kind: 'fault';
      /** An entry of the schedule. */
      readonly fault: string;
      /** The milder entry that took its place. Absent if the fault was omitted. */
      readonly replacement?: string;
    }
  | {
      readonly kind: 'tuning';
      /** The `name=value` of a tuning parameter that was reset to its default. */
      readonly setting: string;
    };

/** The results of repeating a failing run with other seeds, and with small changes. */
export interface Variations {
  /** The number of other seeds whose runs ended with a verdict. */
  readonly seeds: number;
  /** The number of those that had the same violation. */
  readonly failingSeeds: number;
  /** The changes with which the run passes. Empty unless all other seeds fail, because a pass could otherwise be chance. */
  readonly passingChanges: readonly RunChange[];
}
