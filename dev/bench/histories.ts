/** Generates single-register histories for benchmarks. */
import { play, type SimulatedObject } from '../../checkers/properties/testing/simulated-histories.ts';
import { type Random, randomStream } from '../../harness/support/random.ts';
import type { History } from '../../history/history.ts';
import type { Value } from '../../history/value.ts';

/**
 * The mix of ops, in equal shares:
 *
 * - `distinct`: reads and writes of unique values.
 * - `compare-and-set`: reads, writes, and cas of unique values. A cas expects the value that its client last saw.
 * - `few-values`: reads, writes, and cas of five random values.
 */
export type HistoryFamily = 'distinct' | 'compare-and-set' | 'few-values';

export interface HistoryShape {
  readonly family: HistoryFamily;
  readonly concurrency: number;
  /** The approximate number of invocations per thousand whose outcome is unknown. */
  readonly crashedPerMille: number;
  readonly invocations: number;
  /** Whether one read, 99% into the history, returns a value that was overwritten long before. */
  readonly stale: boolean;
  readonly seed: number;
}

const fewValues = 5;

/** The age of a stale read's value, in writes. */
const staleWrites = 1000;

/** An op takes this many steps on average, and may crash at each. */
const stepsPerOp = 1.5;

/** Generates a history deterministically. A cas that finds a different value fails. */
export function generateHistory(shape: HistoryShape): History {
  const { family, concurrency: processes, crashedPerMille: crashes, invocations: calls, seed } = shape;
  const random = randomStream(seed, `history ${family}`);
  const setting = { processes, calls, crashes, crashesIn: 1000 * stepsPerOp, completesAll: true, failures: 0 };
  return play(simulatedRegister(shape, random), setting, (bound) => random.below(bound));
}

function simulatedRegister({ family, invocations, stale }: HistoryShape, random: Random): SimulatedObject {
  const values: Value[] = [null];
  const lastSeenValues = new Map<number, Value>();
  let invoked = 0;
  let needsStaleRead = stale;
  const valueOr = (distinct: Value): Value => (family === 'few-values' ? random.below(fewValues) : distinct);
  return {
    ask(process) {
      const f = random.pick(family === 'distinct' ? ['read', 'write'] : ['read', 'write', 'cas']);
      const written = valueOr(++invoked);
      if (f === 'cas') return { f, value: [valueOr(lastSeenValues.get(process) ?? null), written] };
      return { f, value: f === 'write' ? written : null };
    },
    apply({ f, value }, process) {
      if (f === 'read' && needsStaleRead && invoked >= invocations * 0.99) {
        needsStaleRead = false;
        return values.at(-staleWrites) ?? null;
      }
      if (f === 'write') values.push(value);
      else if (f === 'cas') {
        const [expected, replacement] = value as readonly [Value, Value];
        if (values.at(-1) !== expected) return undefined;
        values.push(replacement);
      }
      lastSeenValues.set(process, values.at(-1)!);
      return f === 'read' ? values.at(-1) : value;
    },
  };
}
