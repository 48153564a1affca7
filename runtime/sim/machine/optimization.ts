/** Decides during a simulation how soon V8 optimizes functions. */

import { optimizeFor } from '../../../harness/support/optimizer.ts';

/** After this many steps of native programs on one thread, the command is long enough to repay the simulator's optimization. */
const busyStepsMin = 1000;

let nativeSteps = 0;

export class Optimization {
  #isFixed = false;
  #isDecided = false;

  /** A driven run has one setting, whichever programs it runs. Must be called outside the simulation. */
  noteDriver(): void {
    optimizeFor('drivenRuns');
    this.#isFixed = true;
    this.#isDecided = true;
  }

  noteNodeProgram(): void {
    if (!this.#isFixed) optimizeFor('programs');
    this.#isDecided = true;
  }

  noteNativeStep(): void {
    if (this.#isDecided || ++nativeSteps < busyStepsMin) return;
    optimizeFor('busySimulator');
    this.#isDecided = true;
  }
}
