/** The results of `npm run explored` for one bug. */

/** The first detection of a violation. */
export interface Detection {
  readonly checker: string;
  readonly cpuS: number;
  /** The command that reproduces the run. */
  readonly command: string;
}

/** The result of shrinking a finding. `faults` and `ops` are absent if a node throws. */
export interface Shrunk {
  readonly cpuS: number;
  /** Whether the schedule file reproduces the violation. */
  readonly isSeenAgain: boolean;
  /** `any-order` counts as one fault, and each crash under it as another. */
  readonly faults?: number;
  readonly ops?: number;
}

export interface Explored {
  readonly first: Detection | null;
  /** The first violation that was visible to clients. */
  readonly visible: Detection | null;
  readonly shrunk: Shrunk | null;
}
