/**
 * Generates transactions over a pool of keys, like `wr-txns` in elle.rw-register (Kingsbury and Alvaro, VLDB 2020).
 * Some keys are more likely than others, and half of the micro-ops are writes. A key is replaced after a fixed number
 * of writes, which keeps each key's history short.
 */

import { SpecError } from '../harness/diagnostics/bad-input.ts';
import { each, ignoringEvents } from '../harness/generators/combinators.ts';
import type { Generator } from '../harness/generators/generator.ts';
import { freshNumbers, runMemory, stream } from '../harness/generators/run-memory.ts';
import { specOptions } from '../harness/options/spec-options.ts';
import type { WorkloadParts } from '../harness/parts/test-parts.ts';
import type { TestSpec } from '../harness/spec/spec.ts';
import type { Random } from '../harness/support/random.ts';
import type { Value } from '../history/value.ts';
import { finalReads } from './final-reads.ts';
import { probeKey } from './independent-objects.ts';
import { integerOption } from './integer-option.ts';

interface KeyPoolOptions {
  /** The cumulative weights of the positions in the pool. */
  readonly cumulativeWeights: readonly number[];
  readonly minTxnLength: number;
  readonly maxTxnLength: number;
  readonly maxWritesPerKey: number;
}

/** The factor that turns Zipf weights into integers. */
const zipfScale = 1_000_000;
const weightSumMax = 2 ** 32;

/** The number of latest keys that the final reads cover. */
const finalKeysMax = 64;

/**
 * Parses Elle's options.
 *
 * - `key-dist`: with `exponential`, the default, each position is `key-dist-base` (default 2) times as likely as the
 *   previous one. With `zipf`, position i is 1/i as likely as the first. The third choice is `uniform`.
 * - `key-count`: default 10, or 3 with `uniform`.
 * - `min-txn-length` and `max-txn-length`: default 1 and 4.
 * - `max-writes-per-key`: default 32.
 */
function keyPoolOptions(spec: TestSpec): KeyPoolOptions {
  const { keyDist: distribution = 'exponential' } = specOptions(spec);
  const count = integerOption(spec, 'keyCount', distribution === 'uniform' ? 3 : 10, 1, 1000);
  const base = integerOption(spec, 'keyDistBase', 2, 2, 1000);
  const minTxnLength = integerOption(spec, 'minTxnLength', 1, 1, 1000);
  const maxTxnLength = integerOption(spec, 'maxTxnLength', Math.max(4, minTxnLength), minTxnLength, 1000);
  const maxWritesPerKey = integerOption(spec, 'maxWritesPerKey', 32, 1, 1_000_000);
  return {
    cumulativeWeights: cumulativeWeightsOf(distribution, count, base),
    minTxnLength,
    maxTxnLength,
    maxWritesPerKey,
  };
}

function cumulativeWeightsOf(distribution: string, count: number, base: number): readonly number[] {
  const cumulativeWeights: number[] = [];
  let sum = 0;
  let weight = 1;
  for (let position = 0; position < count; position++) {
    sum += distribution === 'zipf' ? Math.floor(zipfScale / (position + 1)) : weight;
    if (distribution === 'exponential') weight *= base;
    cumulativeWeights.push(sum);
  }
  if (sum <= weightSumMax) return cumulativeWeights;
  throw SpecError.invalidValue(
    `${count} keys are too many for an exponential distribution with base ${base}: lower --key-count, or use --key-dist uniform`,
  );
}

/** The number of keys that have entered each run's pool. Keys are numbered from 0. */
const keysUsed = runMemory(() => ({ count: 0 }));

/** Returns an infinite generator of transactions. The values written to each key are 1, 2, 3, and so on. */
function transactions(write: string, options: KeyPoolOptions): Generator {
  const count = options.cumulativeWeights.length;
  const keys = Array.from({ length: count }, (_, position) => position);
  return transactionsOn(write, options, { keys, written: Array<number>(count).fill(0), nextKey: count });
}

interface Pool {
  /** The key at each position, and the number of writes to it. */
  readonly keys: readonly number[];
  readonly written: readonly number[];
  readonly nextKey: number;
}

function transactionsOn(write: string, options: KeyPoolOptions, pool: Pool): Generator {
  return ignoringEvents((context, self) => {
    if (context.free.length === 0) return ['pending', self];
    const { cumulativeWeights, minTxnLength, maxTxnLength, maxWritesPerKey } = options;
    const random = context.stream(stream);
    const keys = pool.keys.slice();
    const written = pool.written.slice();
    let { nextKey } = pool;
    const length = random.between(minTxnLength, maxTxnLength);
    const txn: Value[] = [];
    while (txn.length < length) {
      const isWrite = random.chance(1, 2);
      const position = randomPosition(cumulativeWeights, random);
      if (!isWrite) {
        txn.push(['r', keys[position]!, null]);
      } else if (written[position]! < maxWritesPerKey) {
        written[position]!++;
        txn.push([write, keys[position]!, written[position]!]);
      } else {
        keys[position] = nextKey++;
        written[position] = 0;
      }
    }
    const used = keysUsed(context);
    used.count = Math.max(used.count, nextKey);
    return [{ f: 'txn', value: txn }, transactionsOn(write, options, { keys, written, nextKey })];
  });
}

function randomPosition(cumulativeWeights: readonly number[], random: Random): number {
  const sample = random.below(cumulativeWeights.at(-1)!);
  let position = 0;
  while (sample >= cumulativeWeights[position]!) position++;
  return position;
}

const valueOfProbe = freshNumbers();

/**
 * Returns the generators of a transactional workload. The probes write and read a separate key. In the final reads,
 * clients on different nodes read the latest keys in transactions of the maximum length.
 *
 * @param write the name of the write micro-op: `append` or `w`
 */
export function transactionParts(write: string, spec: TestSpec): Omit<WorkloadParts, 'checkers'> {
  const options = keyPoolOptions(spec);
  const probe = each((context) => ({
    f: 'txn',
    value: [
      [write, probeKey, valueOfProbe(context)],
      ['r', probeKey, null],
    ],
  }));
  const { maxTxnLength } = options;
  return {
    generator: transactions(write, options),
    probes: [{ f: 'txn', generator: probe }],
    finalReads: finalReads(spec, {
      range: (context) => [0, Math.ceil(Math.min(keysUsed(context).count, finalKeysMax) / maxTxnLength)],
      read(number, context) {
        const { count } = keysUsed(context);
        const first = Math.max(0, count - finalKeysMax) + number * maxTxnLength;
        const length = Math.min(maxTxnLength, count - first);
        return { f: 'txn', value: Array.from({ length }, (_, i): Value => ['r', first + i, null]) };
      },
    }),
  };
}
