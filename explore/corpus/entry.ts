/** A run of a search, before and after it is made. */

import type { TestSpec } from '../../harness/spec/spec.ts';
import type { Job, JobReport } from '../runs/job.ts';
import type { FiredFault } from './cause-windows.ts';

/** A run that a strategy proposes. */
export interface Candidate extends Pick<Job, 'spec' | 'situation' | 'isHeavy' | 'takesCensus'> {
  /** The number of runs with consecutive seeds. Default: 1. */
  readonly runs?: number;
  /** Whether later runs may take some of its settings. */
  readonly isMutable?: boolean;
  /** Set if it does not record its I/O sites. */
  readonly skipsSites?: boolean;
  /** Its last fault, if that is aimed at an I/O site. */
  readonly aim?: FiredFault;
  /** Completes the spec when the run's turn has come, so that a run that has waited gets the current checkpoint. */
  withStart?(spec: TestSpec, before: number): TestSpec;
  /** Continues from the run. Without it, the run gets further faults only at the sites that it has discovered. */
  onResult?(entry: Entry): void;
  /** Set if it gets those faults despite `onResult`. */
  readonly sharesDiscoveries?: boolean | undefined;
}

/** A run that has been made. */
export interface Entry {
  readonly spec: TestSpec;
  readonly report: JobReport;
  /** The coverage features that no earlier run had. */
  readonly newFeatures: ReadonlySet<string>;
  /** Its aimed fault, if that has fired. */
  readonly fired: FiredFault | undefined;
}
