import type { performUnwatched } from '../perform.ts';

/** The caller's control over the experiments that look for a cause. */
export interface ExperimentControls {
  /** Ends the experiments. */
  readonly signal?: AbortSignal | undefined;
  /** The time after which no further experiment on a cluster starts. Default: no limit. */
  readonly experimentsMs?: number | undefined;
  /** Receives the progress of those that explain a cluster's finding. */
  readonly notify?: ((message: string) => void) | undefined;
  /** Makes one run. Default: `performUnwatched`. */
  readonly perform?: typeof performUnwatched;
}
