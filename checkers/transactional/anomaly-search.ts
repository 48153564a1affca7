/** The base of the searches for anomalies that are not cycles. Its numbers are micro-op ids. */

import { formatValue, toJson } from '../../history/value.ts';
import { explainedBy } from '../explained.ts';
import { linesOf } from './cycle-evidence.ts';
import type { Evidence } from './evidence.ts';
import type { Transactions } from './transactions.ts';

/** The maximum number of examples kept for each anomaly. */
const examplesMax = 8;

/** The examples of each anomaly. */
export type ExamplesByAnomaly = Map<string, Evidence[]>;

export class AnomalySearch {
  readonly examples: ExamplesByAnomaly = new Map();
  protected readonly transactions: Transactions;

  constructor(transactions: Transactions) {
    this.transactions = transactions;
  }

  /** Adds an example. `describe` may be a method, because a closure over a loop variable allocates for every micro-op. */
  protected report<Ids extends number[]>(anomaly: string, describe: (...ids: Ids) => Evidence, ...ids: Ids): void {
    const existing = this.examples.get(anomaly);
    if (existing === undefined) this.examples.set(anomaly, [describe.apply(this, ids)]);
    else if (existing.length < examplesMax) existing.push(describe.apply(this, ids));
  }

  protected fateOf(microOp: number): number {
    return this.transactions.fate[this.transactions.microOps.transaction[microOp]!]!;
  }

  protected isSameTransaction(one: number, other: number): boolean {
    const { transaction } = this.transactions.microOps;
    return transaction[one] === transaction[other];
  }

  protected evidence(
    microOps: readonly number[],
    explanation: readonly string[],
    witnesses: readonly number[] = [],
  ): Evidence {
    const { transactions } = this;
    const { transaction, key } = transactions.microOps;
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

  protected keyName(microOp: number): string {
    return `key ${formatValue(this.transactions.keys[this.transactions.microOps.key[microOp]!]!, 40)}`;
  }

  protected value(microOp: number): string {
    return formatValue(this.transactions.values[this.transactions.microOps.value[microOp]!]!, 40);
  }
}
