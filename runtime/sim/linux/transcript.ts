/** Records how the native programs of a run were scheduled and what they sent, so that two runs can be compared. */
import { createHash } from 'node:crypto';
import type { NativeTranscript } from '../../../harness/results/execution.ts';
import type { Incarnation } from '../machine/incarnation.ts';
import { callNames } from './supervisor.ts';

/** Later steps are only hashed. */
const stepsMax = 200_000;

export class Transcript {
  leak: NativeTranscript['leak'];
  /** False if no other run will be compared with this one. */
  isKept = true;
  readonly #schedule = createHash('sha1');
  readonly #output = createHash('sha1');
  readonly #steps: NativeTranscript['steps'][number][] = [];

  /** @param calls The number and the thread of each system call of a step, in 16 bits each. */
  addCalls({ machine, now }: Incarnation, calls: Buffer): void {
    if (!this.isKept || calls.length === 0) return;
    const step = [machine.id, now, calls.toString('latin1')] as const;
    if (this.#steps.length < stepsMax) this.#steps.push(step);
    else this.#schedule.update(step.join(), 'latin1');
  }

  addOutput(bytes: Buffer): void {
    if (this.isKept) this.#output.update(bytes);
  }

  /** Returns undefined if no native program ran. */
  finish(): NativeTranscript | undefined {
    if (this.#steps.length === 0) return undefined;
    return {
      schedule: this.#schedule.update(this.#steps.join(), 'latin1').digest('hex'),
      output: this.#output.digest('hex'),
      steps: this.#steps,
      callNames,
      leak: this.leak,
    };
  }
}

export const transcriptOf = (): Transcript => new Transcript();
