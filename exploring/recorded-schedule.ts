/** A recorded run as a schedule: the faults that were injected and the ops that were invoked, each at its time. */
import type { Fault } from '../harness/fault.ts';
import type { Journal } from '../harness/ports.ts';
import { writeTimedFault } from '../harness/schedule/fault-words.ts';
import { timedOpOf, writeTimedOp } from '../harness/schedule/op-words.ts';
import { givesTurn, type TimedStep, writeTimedStep } from '../harness/schedule/step-words.ts';
import { nodeIdsOf, type ScheduleSpec, type TestSpec } from '../harness/spec.ts';
import type { Op } from '../history/op.ts';
import { nsPerMs } from '../history/time-units.ts';

export interface RecordedSchedule {
  readonly whole: ScheduleSpec;
  /** The same without ops and without what the run does after its load, which it does again by itself. */
  readonly faultsOnly: ScheduleSpec;
}

export class ScheduleRecorder implements Journal {
  readonly #nodeIds: readonly string[];
  readonly #concurrency: number;
  readonly #faults: string[] = [];
  readonly #ops: string[] = [];
  #steps: readonly string[] = [];
  #isFaultOpen = false;
  /** Of the faults that came before the heal. */
  #underLoad: number | undefined;

  constructor(spec: TestSpec) {
    this.#nodeIds = nodeIdsOf(spec);
    this.#concurrency = spec.concurrency;
  }

  record(op: Op): void {
    if (op.process !== 'nemesis') {
      if (op.type === 'invoke') this.#ops.push(writeTimedOp(timedOpOf(op, this.#concurrency)));
      return;
    }
    // Each fault has two lines: when it was asked for, and when it was done.
    this.#isFaultOpen = !this.#isFaultOpen;
    if (op.f === 'phase' && op.value === 'heal') this.#underLoad ??= this.#faults.length;
    if (op.f === 'phase' || op.f === 'settle' || !this.#isFaultOpen) return;
    // Lines of the same instant differ by nanoseconds: no message may arrive in the usual order before this.
    const at = op.f === 'any-order' ? Math.floor(op.time / nsPerMs) * nsPerMs : op.time;
    this.#faults.push(writeTimedFault({ at, fault: op.value as unknown as Fault }, this.#nodeIds));
  }

  steps(steps: readonly TimedStep[]): void {
    this.#steps = steps.map(writeTimedStep);
  }

  log(): void {}

  flush(): void {}

  digest(): { readonly lines: number; readonly sha256: string } {
    return { lines: 0, sha256: '' };
  }

  schedule(): RecordedSchedule {
    const common = { file: 'schedule.yaml', options: [] };
    const [steps, underLoad] = [this.#steps, this.#faults.slice(0, this.#underLoad)];
    if (steps.length === 0) {
      return {
        whole: { ...common, faults: this.#faults, ops: this.#ops },
        faultsOnly: { ...common, faults: underLoad },
      };
    }
    // Where each op has its own time, nobody asks for what the workload has next.
    const others = steps.filter((text) => !givesTurn(text));
    return {
      whole: { ...common, faults: this.#faults, ops: this.#ops, steps: others },
      faultsOnly: { ...common, faults: underLoad, steps },
    };
  }
}
