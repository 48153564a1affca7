/** Records a run as a schedule: the injected faults and the invoked ops, each with its time. */

import type { Journal } from '../../harness/run/interfaces.ts';
import { undigested } from '../../harness/run/memory-journal.ts';
import { FaultPeriod } from '../../harness/scenarios/fault-period.ts';
import { isScenarioFault } from '../../harness/scenarios/scenario.ts';
import {
  isTriggerName,
  readTimedFault,
  type TimedFault,
  writeInjectedFault,
} from '../../harness/schedule/fault-syntax.ts';
import { timedOpOf, writeTimedOp } from '../../harness/schedule/op-syntax.ts';
import { isAskStep, type TimedStep, writeTimedStep } from '../../harness/schedule/step-syntax.ts';
import { isFaultOp } from '../../harness/spec/fault.ts';
import { nodeIdsOf, type ScheduleSpec, type TestSpec } from '../../harness/spec/spec.ts';
import type { Op } from '../../history/op.ts';
import { nsPerMs } from '../../history/time-units.ts';

export interface RecordedSchedule {
  readonly whole: ScheduleSpec;
  /** The schedule without the ops and without the faults after the load, which a run generates again. */
  readonly faultsOnly: ScheduleSpec;
}

/** More than the nanoseconds by which the lines of one instant are spread. */
const triggerLeadNs = 200;

export class ScheduleRecorder implements Journal {
  readonly #nodeIds: readonly string[];
  readonly #concurrency: number;
  /** The entries of the run's own schedule that wait for an I/O site. */
  /** Holds are not in the history, and stay as they are. */
  readonly #holds: ScheduleSpec['holds'];
  readonly #atSites: readonly TimedFault[];
  readonly #faults: TimedFault[] = [];
  readonly #period = new FaultPeriod();
  readonly #ops: string[] = [];
  #steps: readonly TimedStep[] = [];
  #isFaultOpen = false;
  #lastInstant = -1;
  /** The number of faults that were recorded before the heal. */
  #faultsBeforeHeal: number | undefined;

  constructor(spec: TestSpec) {
    this.#nodeIds = nodeIdsOf(spec);
    this.#concurrency = spec.concurrency;
    this.#holds = spec.schedule?.holds;
    this.#atSites = (spec.schedule?.faults ?? [])
      .map((text) => readTimedFault(text, this.#nodeIds, spec.roles))
      .filter(({ trigger }) => trigger?.startsWith('io:'));
  }

  record(op: Op): void {
    if (this.#period.record(op)) {
      this.#faults.length = 0;
      this.#faultsBeforeHeal = undefined;
    }
    if (op.process !== 'nemesis') {
      if (op.type === 'invoke')
        this.#ops.push(writeTimedOp({ ...timedOpOf(op, this.#concurrency), at: this.#timeOf(op) }));
      return;
    }
    // Each fault has two lines in the history: its invocation and its completion.
    this.#isFaultOpen = !this.#isFaultOpen;
    if (op.f === 'phase' && op.value === 'heal') this.#faultsBeforeHeal ??= this.#faults.length;
    if (!isFaultOp(op) || isScenarioFault(op.value)) return;
    if (this.#isFaultOpen) {
      // Lines of one instant are nanoseconds apart. Round down, so that no message is delivered before any-order mode
      // begins.
      const at = op.f === 'any-order' ? Math.floor(op.time / nsPerMs) * nsPerMs : op.time;
      this.#faults.push({ at: at - this.#period.startNs, fault: op.value });
      return;
    }
    const [trigger] = (op.value as { readonly moments?: readonly string[] } | null)?.moments ?? [];
    if (trigger === undefined || !isTriggerName(trigger)) return;
    // The node was stopped within a step, which no time can express. The entry must already wait when that step begins.
    const { at, fault } = this.#faults.pop() as TimedFault;
    // A site is reached earlier once other ops are removed, so its entry keeps its whole lead.
    const own = this.#atSites.findLast((each) => each.trigger === trigger && each.at <= at);
    const dueNs = Math.max(this.#faults.at(-1)?.at ?? 0, own?.at ?? at - triggerLeadNs);
    this.#faults.push({ at: dueNs, fault, trigger, skip: own?.skip });
  }

  /**
   * The lines of one instant are nanoseconds apart. Under any-order, such a delay would move the timers that the op sets
   * behind steps that they preceded. Later ops of the instant keep it, because they may follow a reply to the first.
   */
  #timeOf({ time }: Op): number {
    const instant = time - (time % 1000);
    const isFirst = instant !== this.#lastInstant;
    this.#lastInstant = instant;
    return isFirst && this.#isInAnyOrder ? instant : time;
  }

  get #isInAnyOrder(): boolean {
    return this.#faults.at(-1)?.fault.f === 'any-order';
  }

  steps(steps: readonly TimedStep[]): void {
    this.#steps = steps;
  }

  log(): void {}

  flush(): void {}

  readonly digest = undigested.digest;

  schedule(): RecordedSchedule {
    const common = { file: 'schedule.yaml', options: [], ...(this.#holds && { holds: this.#holds }) };
    const steps = this.#steps.map(writeTimedStep);
    const lastStep = this.#steps.at(-1);
    // If a node threw, the run has no heal. Without one, a schedule with ops would end at its last op.
    const isOpen = lastStep !== undefined && this.#isInAnyOrder;
    const end: readonly TimedFault[] = isOpen ? [{ at: lastStep.at + nsPerMs, fault: { f: 'in-order' } }] : [];
    const faults = [...this.#faults, ...end].map((timed) => writeInjectedFault(timed, this.#nodeIds));
    const underLoad = faults.slice(0, this.#faultsBeforeHeal ?? this.#faults.length);
    if (steps.length === 0) {
      return {
        whole: { ...common, faults, ops: this.#ops },
        faultsOnly: { ...common, faults: underLoad },
      };
    }
    // With explicit ops, the `ask` steps that request the workload's next op are not needed.
    const others = steps.filter((text) => !isAskStep(text));
    return {
      whole: { ...common, faults, ops: this.#ops, steps: others },
      faultsOnly: { ...common, faults: underLoad, steps },
    };
  }
}
