/** Tunes V8's optimizer for code that runs only for seconds. */
import { setFlagsFromString } from 'node:v8';

/** The defaults of V8 11, which Node 20 has. Later versions have a middle tier and need no tuning. */
const defaults = {
  /** A function is optimized after a few times this many bytes of its bytecode have run. */
  'interrupt-budget': 67_584,
  /** It must use up that budget once more for each such number of bytes in its bytecode. */
  'bytecode-size-allowance-per-tick': 150,
  /** A function up to this size is optimized when it first uses up its budget. */
  'max-bytecode-size-for-early-opt': 81,
  'max-inlined-bytecode-size-cumulative': 920,
  /** The growth of the old generation between two collections. With 0, V8 chooses it. */
  'heap-growing-percent': 0,
};

type Flags = Partial<typeof defaults>;

const namesOf = (flags: Flags) => Object.keys(flags) as (keyof Flags)[];

/**
 * Runs `work` with other flags. In short work hundreds of functions become warm, and optimizing them fully takes
 * longer than the work itself.
 */
export async function withOptimizer<Result>(flags: Flags, work: () => Promise<Result>): Promise<Result> {
  const names = namesOf(flags);
  setFlags(names, flags);
  // V8 rejects a code cache that was written under other flags.
  return work().finally(() => setFlags(names, defaults));
}

/** The flags during a simulation. A function keeps its `interrupt-budget` until it has used that up. */
const simulationFlags = {
  /** Most of the simulator's functions run too rarely in a short simulation to repay their optimization. */
  simulator: { 'interrupt-budget': 200_000 },
  /**
   * Each step of a native program displaces the simulator from the processor's caches, which slows unoptimized code the most. A
   * function of any size is optimized after a few thousand calls, which includes those of each step, but not those of each op.
   */
  busySimulator: {
    'interrupt-budget': 12_000,
    'bytecode-size-allowance-per-tick': 6,
    'max-bytecode-size-for-early-opt': 0,
    'max-inlined-bytecode-size-cumulative': 300,
    'heap-growing-percent': 300,
  },
  /** The code of Node.js programs is evaluated again in each run. */
  programs: { ...defaults, 'interrupt-budget': 2_000_000 },
  /** Hundreds of short runs make a thousand functions warm but none hot, and each leaves garbage in a small old generation. */
  drivenRuns: { 'interrupt-budget': 50_000, 'max-inlined-bytecode-size-cumulative': 0, 'heap-growing-percent': 300 },
} satisfies Record<string, Flags>;

/** The flags that `optimizeFor` has changed. */
let changed: Flags = {};

/** Tunes V8 for the code that dominates a simulation, until any thread calls `optimizeAsUsual`. */
export function optimizeFor(code: keyof typeof simulationFlags): void {
  changed = { ...changed, ...simulationFlags[code] };
  setFlags(namesOf(changed), changed);
}

export function optimizeAsUsual(): void {
  setFlags(namesOf(changed), defaults);
  changed = {};
}

function setFlags(names: readonly (keyof Flags)[], values: Flags): void {
  if (!process.versions.v8.startsWith('11.')) return;
  for (const name of names) setFlagsFromString(`--${name}=${values[name]}`);
}
