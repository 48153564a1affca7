/** Runs the self-checks of a search side by side. */

import type { TestSpec } from '../../harness/spec/spec.ts';
import type { Job, JobReport } from '../runs/job.ts';
import type { ProgramContext } from '../strategies/context.ts';
import { Control, type ControlSetting } from './control.ts';
import { FormationExperiment } from './formation.ts';
import type { SelfCheck, SelfCheckGap } from './self-check.ts';

export class SelfChecks {
  /** Absent unless the nodes are simulated programs. */
  readonly formation: FormationExperiment | undefined;
  readonly control: Control | undefined;
  readonly #context: ProgramContext | undefined;
  /** The checks that made the jobs of the latest plan. */
  #planned: readonly SelfCheck[] = [];

  constructor(context: ProgramContext | undefined, setting: ControlSetting | undefined) {
    const started = (spec: TestSpec): TestSpec => context?.starts.afterWaits(spec) ?? spec;
    this.formation = context && new FormationExperiment(() => context.space, started);
    this.control = setting && new Control(setting, started);
    this.#context = context;
  }

  get #all(): readonly SelfCheck[] {
    return [this.formation ?? [], this.control ?? []].flat();
  }

  /** A check may become due late, as when a run first shows that the nodes replicate. */
  get areDue(): boolean {
    return this.#all.some(({ job }) => job !== undefined);
  }

  /** Returns nothing once all checks are complete. */
  plan(): readonly Job[] {
    this.#planned = this.#all.filter(({ job }) => job !== undefined);
    return this.#planned.map(({ job }) => job!);
  }

  record(jobs: readonly Job[], reports: readonly (JobReport | undefined)[]): void {
    for (const [index, report] of reports.entries())
      if (report !== undefined) this.#planned[index]!.record(jobs[index]!, report);
    this.#planned = [];
    if (this.#context !== undefined) this.#context.starts.formationMs = this.formation?.result?.formationMs ?? 0;
  }

  get gaps(): readonly SelfCheckGap[] {
    return this.#all.flatMap(({ gaps }) => gaps);
  }
}
