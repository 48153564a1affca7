import type { Random } from '../harness/support/random.ts';

/**
 * Returns 1 to 2^log2Max - 1. It chooses a power of two uniformly, and then a value uniformly between it and the next.
 */
export function chooseMagnitude(random: Random, log2Max: number): number {
  const magnitude = 1 << random.below(log2Max);
  return random.between(magnitude, 2 * magnitude - 1);
}

/**
 * Returns 0 to 1023 ms on a logarithmic scale. A node that restarts within an election timeout still receives messages
 * meant for its previous incarnation.
 */
export const chooseSoonMs = (random: Random): number => (1 << random.below(11)) - 1;
