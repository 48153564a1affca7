/** Decides during a simulation how soon V8 optimizes functions. */

import { optimizeFor } from '../../../harness/support/optimizer.ts';

/** After this many steps of native programs on one thread, the command is long enough to repay the simulator's optimization. */
const busyStepsMin = 4000;

let nativeSteps = 0;

export class Optimization {
  #isKept = false;
  #isDecided = false;

  /** Keeps the initial setting, which suits the hundreds of short runs of a race search. */
  keep(): void {
    this.#isKept = true;
    this.#isDecided = true;
  }

  noteNodeProgram(): void {
    if (!this.#isKept) optimizeFor('programs');
    this.#isDecided = true;
  }

  noteNativeStep(): void {
    if (this.#isDecided || ++nativeSteps < busyStepsMin) return;
    optimizeFor('busySimulator');
    this.#isDecided = true;
  }
}
