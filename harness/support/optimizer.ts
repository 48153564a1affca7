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

/**
 * Postpones optimization until `optimizeAsUsual`, for a simulation of programs. Their code is evaluated again in each run, and
 * most of the simulator's functions run too rarely to repay it.
 */
export function optimizeLater(): void {
  setFlags(['interrupt-budget'], { 'interrupt-budget': 2_000_000 });
}

/**
 * Shortens that wait for a simulation that is one of hundreds. Even the first of them must call it at its start, because a
 * function keeps its budget until it has used that up.
 */
export function optimizeSooner(): void {
  setFlags(['interrupt-budget'], { 'interrupt-budget': 200_000 });
}

export function optimizeAsUsual(): void {
  setFlags(['interrupt-budget'], defaults);
}

function setFlags(names: readonly (keyof Flags)[], values: Flags): void {
  if (!process.versions.v8.startsWith('11.')) return;
  for (const name of names) setFlagsFromString(`--${name}=${values[name]}`);
}
