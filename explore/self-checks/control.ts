/**
 * Confirms that the checks would notice lost data. All disks ignore syncs for a while, and then lose power, which puts every file
 * back to its earlier state. If that run is valid, so would be a run in which the target has lost data by itself.
 */

import { withOptions } from '../../harness/options/spec-options.ts';
import { isKnownLimitation } from '../../harness/parts/guarantees.ts';
import type { Workload } from '../../harness/parts/test-parts.ts';
import { type Registry, resolveTest } from '../../harness/run/resolved-test.ts';
import { type TestSpec, unlessRejected } from '../../harness/spec/spec.ts';
import { plural } from '../../history/display.ts';
import type { ControlOutcome } from '../runs/control-run.ts';
import type { Job, JobReport } from '../runs/job.ts';
import { experimentOf, type SelfCheck, type SelfCheckGap } from './self-check.ts';

export interface ControlSetting {
  readonly base: TestSpec;
  /** The names of the workloads that the search uses. */
  readonly workloads: readonly string[];
  readonly registry: Registry;
  /** Why the runtime cannot put files back, if it cannot. */
  readonly refusal: string | undefined;
}

/** A slow system may acknowledge nothing in a short load. */
const loadsMs = [2000, 8000, 20_000];
const opsPerLoad = 60;

/** The checks that look for lost data. */
const dataProperties = ['durable', 'set', 'total-queue', 'kafka'];

export class Control implements SelfCheck {
  readonly #setting: ControlSetting;
  readonly #started: (spec: TestSpec) => TestSpec;
  /** Undefined if no workload of the search's services reads its data at the end. */
  readonly #workload: Workload | undefined;
  readonly #isPromised: boolean;
  readonly #attempts: { readonly spec: TestSpec; readonly outcome: ControlOutcome }[] = [];

  /** @param started Gives a run the warm-up that the nodes need. */
  constructor(setting: ControlSetting, started: (spec: TestSpec) => TestSpec = (spec) => spec) {
    const { base, workloads, registry } = setting;
    const names = [...workloads.filter((name) => name === base.workload), ...workloads];
    const searched = names.flatMap((name) => registry.workloads.get(name) ?? []);
    // Another workload of the same service tests the same client.
    const related = [...registry.workloads.values()].filter((each) =>
      searched.some(({ service }) => service === each.service),
    );
    this.#setting = setting;
    this.#started = started;
    this.#workload = [...searched, ...related].find(({ lastingOp }) => lastingOp !== undefined);
    this.#isPromised = promisesToKeepData(this.#specOf(0, []), registry);
  }

  get job(): Job | undefined {
    const controlledOp = this.#workload?.lastingOp;
    const attempt = this.#attempts.length;
    const isOver = attempt === loadsMs.length || this.#attempts.some(({ outcome }) => outcome.kind !== 'inconclusive');
    if (isOver || !this.#isPromised || controlledOp === undefined || this.#setting.refusal) return undefined;
    const faults = ['at 0 s ignored-fsync all', `at ${(loadsMs[attempt]! - 1) / 1000} s lose-unfsynced all`];
    return { spec: this.#started(this.#specOf(attempt, faults)), runs: 1, before: 0, controlledOp };
  }

  #specOf(attempt: number, faults: readonly string[]): TestSpec {
    const { base } = this.#setting;
    const timeLimitMs = loadsMs[attempt]!;
    const load = {
      workload: this.#workload?.name ?? base.workload,
      seed: (base.seed + attempt) >>> 0,
      rate: Math.ceil((1000 * opsPerLoad) / timeLimitMs),
      timeLimitMs,
      opTimeoutMs: base.opTimeoutMs,
    };
    // A queue must not be empty when its files are put back.
    const reads = this.#workload?.lastingOp === 'enqueue' ? 0 : undefined;
    return withOptions(experimentOf(base, load, faults), { reads });
  }

  record({ spec }: Job, { control, abort }: JobReport): void {
    this.#attempts.push({
      spec,
      outcome: control ?? { kind: 'inconclusive', reason: abort?.reason ?? 'it ended early' },
    });
  }

  /** The check that has noticed the loss, if one has. */
  get noticedBy(): string | undefined {
    const outcome = this.#attempts.at(-1)?.outcome;
    return outcome?.kind === 'noticed' ? outcome.checker : undefined;
  }

  get gaps(): readonly SelfCheckGap[] {
    if (!this.#isPromised) return [];
    const reason = 'no control run has confirmed that the checks would notice lost data';
    const { spec, outcome } = this.#attempts.at(-1) ?? {};
    if (spec === undefined || outcome === undefined)
      return [{ code: 'no-control', subjects: [], reason, remedy: this.#remedy }];
    const common = { subjects: [spec.workload], spec };
    if (outcome.kind === 'noticed') return [];
    if (outcome.kind === 'inconclusive') {
      const example = `After all files were put back to an earlier state, ${outcome.reason}.`;
      return [
        {
          ...common,
          code: 'control-inconclusive',
          reason,
          example,
          remedy: 'Repeat that run to see why.',
          caveat: 'its control run was inconclusive',
        },
      ];
    }
    return [
      {
        ...common,
        code: 'control-missed',
        reason: 'the checks did not notice a deliberate loss of data',
        example: `All files were put back to their state before ${plural(outcome.lostOps, `acknowledged ${this.#workload!.lastingOp}`)}, and no check failed.`,
        remedy:
          'Check that reads go to the server instead of a cache, that a missing key is read as null, and that the nodes keep their data in their own folders.',
        preventsPass: true,
      },
    ];
  }

  get #remedy(): string {
    if (this.#workload === undefined)
      return 'Give the target a client for registers, sets, or queues, whose final reads show a loss.';
    return this.#setting.refusal
      ? 'Search once with --runtime sim, which can put files back.'
      : 'Search longer with --for.';
  }
}

/** A target without guarantees promises to survive a crash. */
function promisesToKeepData(spec: TestSpec, registry: Registry): boolean {
  const test = unlessRejected(() => resolveTest(spec, registry));
  if (test?.system.kind !== 'server' || spec.isScenario) return false;
  const checked = test.checkers.map(({ name }) => name).filter((name) => dataProperties.includes(name));
  return (checked.length > 0 ? checked : ['durable']).every(
    (name) => !isKnownLimitation(test.guarantees, name, ['kill']),
  );
}
