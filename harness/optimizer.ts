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
  if (!process.versions.v8.startsWith('11.')) return work();
  const set = (values: Flags): void => {
    for (const name of Object.keys(flags) as (keyof Flags)[]) setFlagsFromString(`--${name}=${values[name]}`);
  };
  set(flags);
  // V8 rejects a code cache that was written under other flags.
  return work().finally(() => set(defaults));
}
