/** The experiments with which a search makes sure that its runs can show something. They precede its first round. */

import { withOptions } from '../../harness/options/spec-options.ts';
import { withoutSharedBoot } from '../../harness/results/boot-plan.ts';
import type { EvidenceGap } from '../../harness/results/gaps.ts';
import { defaultNemesisIntervalMs, type TestSpec } from '../../harness/spec/spec.ts';
import type { Job, JobReport } from '../runs/job.ts';
import { withoutUnusedOptions } from '../space/settings.ts';
import { withScheduleOf } from '../space/site-schedules.ts';

export type SelfCheckCode =
  | 'no-failover'
  | 'formation-inconclusive'
  | 'control-missed'
  | 'control-inconclusive'
  | 'no-control';

/** A gap that a self-check has found, with the run that shows it, if there is one. */
export type SelfCheckGap = EvidenceGap<SelfCheckCode> & { readonly spec?: TestSpec };

export interface SelfCheck {
  /** The next run, or undefined if the check is complete. */
  readonly job: Job | undefined;
  record(job: Job, report: JobReport): void;
  readonly gaps: readonly SelfCheckGap[];
}

type Load = Pick<TestSpec, 'workload' | 'rate' | 'timeLimitMs' | 'opTimeoutMs' | 'seed'>;

/** These options describe the user's faults and load, and do not apply to an experiment. */
const withoutLoadOptions = {
  burstAt: undefined,
  coldStart: undefined,
  maxOutageMs: undefined,
  availability: undefined,
  minOk: undefined,
  maxLatency: undefined,
  strict: undefined,
};

/** Returns the user's test with another load, and with only these faults. */
export function experimentOf(base: TestSpec, load: Load, faults: readonly string[]): TestSpec {
  const { paced: _, schedule: __, ...plain } = withoutSharedBoot(base);
  const spec = { ...plain, ...load, nemesis: [], nemesisIntervalMs: defaultNemesisIntervalMs(load.timeLimitMs) };
  return withScheduleOf(withoutUnusedOptions(withOptions(spec, withoutLoadOptions)), faults);
}
