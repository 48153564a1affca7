/** The paths of the real machine that a run's programs use. They are collected only for a run that is stored. */
import type { PathUse } from '../../../../harness/results/execution.ts';

interface PathObserver {
  /** Called outside the simulation with an absolute path, which need not exist. */
  onPath?: (path: string, use: PathUse) => void;
}

export const pathObserverOf = (): PathObserver => ({});
