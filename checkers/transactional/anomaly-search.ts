/** The base of the searches for anomalies that are not cycles. Its numbers are micro-op ids. */

import { formatValue, toJson } from '../../history/value.ts';
import { explainedBy } from '../explained.ts';
import { linesOf } from './cycle-evidence.ts';
import type { Evidence } from './evidence.ts';
import type { Transactions } from './transactions.ts';

/** The maximum number of examples kept for each anomaly. */
const casesMax = 8;

/** The examples of each anomaly. */
export type Found = Map<string, Evidence[]>;

export class AnomalySearch {
  readonly found: Found = new Map();
  protected readonly transactions: Transactions;

  constructor(transactions: Transactions) {
    this.transactions = transactions;
  }

  /** Adds an example. `describe` may be a method, because a closure over a loop variable allocates for every micro-op. */
  protected note<Ids extends number[]>(anomaly: string, describe: (...ids: Ids) => Evidence, ...ids: Ids): void {
    const cases = this.found.get(anomaly);
    if (cases === undefined) this.found.set(anomaly, [describe.apply(this, ids)]);
    else if (cases.length < casesMax) cases.push(describe.apply(this, ids));
  }

  protected fateOf(microOp: number): number {
    return this.transactions.fate[this.transactions.microOps.transaction[microOp]!]!;
  }

  protected isOwn(one: number, other: number): boolean {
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
