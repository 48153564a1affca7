/** The shared part of the searches for anomalies that are not cycles. Its numbers are micro-op ids. */

import { formatValue, toJson } from '../../history/value.ts';
import { explainedBy } from '../explained.ts';
import { getOrInsert } from '../group-by.ts';
import { linesOf } from './cycle-evidence.ts';
import type { Evidence } from './evidence.ts';
import type { Transactions } from './transactions.ts';

/** The maximum number of examples kept for each anomaly. */
const examplesMax = 8;

/** The examples of each anomaly. */
export type ExamplesByAnomaly = Map<string, Evidence[]>;

export function anomalySearch(transactions: Transactions) {
  const { transaction, key } = transactions.microOps;
  const examples: ExamplesByAnomaly = new Map();
  return { examples, report, fateOf, isSameTransaction, evidence, keyName, format };

  /** Adds an example. `describe` takes ids, because a closure over a loop variable allocates for every micro-op. */
  function report<Ids extends number[]>(anomaly: string, describe: (...ids: Ids) => Evidence, ...ids: Ids): void {
    const kept = getOrInsert(examples, anomaly, () => []);
    if (kept.length < examplesMax) kept.push(describe(...ids));
  }

  function fateOf(microOp: number): number {
    return transactions.fate[transactions.microOps.transaction[microOp]!]!;
  }

  function isSameTransaction(one: number, other: number): boolean {
    return transaction[one] === transaction[other];
  }

  function evidence(
    microOps: readonly number[],
    explanation: readonly string[],
    witnesses: readonly number[] = [],
  ): Evidence {
    return {
      ops: microOps.map((m) => transactions.invocation[transaction[m]!]!),
      minimal: linesOf(
        transactions,
        [...microOps, ...witnesses].map((m) => transaction[m]!),
      ),
      ...explainedBy(explanation),
      key: toJson(transactions.keys[key[microOps[0]!]!]!),
    };
  }

  function keyName(microOp: number): string {
    return `key ${formatValue(transactions.keys[transactions.microOps.key[microOp]!]!, 40)}`;
  }

  function format(microOp: number): string {
    return formatValue(transactions.values[transactions.microOps.value[microOp]!]!, 40);
  }
}
