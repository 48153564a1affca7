/** Tunes V8's optimizer for code that runs only for seconds. */
import { setFlagsFromString } from 'node:v8';

/** The defaults of V8 11, which Node 20 has. Later versions have a middle tier and need no tuning. */
const defaults = {
  /** A function is optimized after a few times this many bytes of its bytecode have run. */
  'interrupt-budget': 67_584,
  'max-inlined-bytecode-size-cumulative': 920,
};

type Flags = Partial<typeof defaults>;

/**
 * Runs `work` with other flags. In short work hundreds of functions become warm, and optimizing them fully takes
 * longer than the work itself.
 */
export async function withOptimizer<Result>(flags: Flags, work: () => Promise<Result>): Promise<Result> {
  const names = Object.keys(flags) as (keyof Flags)[];
  setFlags(names, flags);
  // V8 rejects a code cache that was written under other flags.
  return work().finally(() => setFlags(names, defaults));
}

/** The values of `interrupt-budget` during a simulation. A function keeps its budget until it has used that up. */
const simulationBudgets = {
  /** Most of the simulator's functions run too rarely in a short simulation to repay their optimization. */
  simulator: 200_000,
  /** Each step of a native program displaces the simulator from the processor's caches, which slows unoptimized code the most. */
  busySimulator: 12_000,
  /** The code of Node.js programs is evaluated again in each run. */
  programs: 2_000_000,
};

/** Tunes the optimizer for the code that dominates a simulation, until `optimizeAsUsual`. */
export function optimizeFor(code: keyof typeof simulationBudgets): void {
  setFlags(['interrupt-budget'], { 'interrupt-budget': simulationBudgets[code] });
}

export function optimizeAsUsual(): void {
  setFlags(['interrupt-budget'], defaults);
}

function setFlags(names: readonly (keyof Flags)[], values: Flags): void {
  if (!process.versions.v8.startsWith('11.')) return;
  for (const name of names) setFlagsFromString(`--${name}=${values[name]}`);
}
