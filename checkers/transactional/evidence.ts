/** The transactional verdict and its evidence, as plain JSON for reports and the terminal. */

import type { Json } from '../../history/value.ts';
import type { Verdict } from '../checker.ts';
import type { Explained } from '../explained.ts';

/**
 * The verdict of the `list-append`, `rw-register`, and `closed-predicate` checkers: the anomalies found, the consistency models that they
 * rule out, and evidence for each. Plain JSON. Model and anomaly names follow Elle.
 *
 * `valid` is false if the history violates a requested model. Otherwise it is `'unknown'` if no transaction depends on
 * another, duplicate values make a writer ambiguous, or a search ran out of budget.
 */
export interface TransactionalVerdict extends Verdict {
  /** The consistency models that were requested. */
  readonly models: readonly string[];
  /** The number of transactions in the history, including failed and indeterminate ones. */
  readonly transactions: number;
  /**
   * The anomalies found that the requested models prohibit, sorted. Includes `empty-transaction-graph` if no
   * transaction depends on another.
   */
  readonly anomalies: readonly string[];
  /** The anomalies found that the requested models allow, sorted. Cycles are not searched once an order is found. */
  readonly otherAnomalies: readonly string[];
  /** The weakest models that the anomalies rule out. Empty if the verdict is valid. */
  readonly not: readonly string[];
  /** The stronger models that are ruled out as a consequence. */
  readonly alsoNot: readonly string[];
  /** The prohibited anomalies that the search could neither find nor exclude within its budget. */
  readonly undecided: readonly string[];
  /** If the search for an order ran out of budget, the strongest weaker model that was proven. */
  readonly proven?: string;
  /**
   * The basis of a valid verdict. `order` means that an order of all transactions explains every read under the
   * requested models. `none` means only that no prohibited cycle exists, for predicates or without inference.
   */
  readonly proof?: 'order' | 'none';
  /**
   * For a valid verdict without an order, the number of writes whose order relative to the key's next write is unknown.
   */
  readonly openPairs?: number;
  /** The order of the transactions, as history indexes of their invocations. Present only if requested and found. */
  readonly order?: readonly number[];
  /** A few examples of each anomaly found, including allowed ones, keyed by anomaly name. */
  readonly evidence: Readonly<Record<string, readonly Evidence[]>>;
}

/** One example of an anomaly. */
export interface Evidence extends Explained {
  /** The history indexes of the invocations of the transactions involved. The explanation calls them T1, T2, and so on. */
  readonly ops: readonly number[];
  /**
   * The history indexes, in ascending order, of the invocations in a sub-history that rules out the same models. It
   * contains `ops` and the reads that establish version orders. Elements appended by other transactions appear in it as
   * garbage reads.
   */
  readonly minimal: readonly number[];
  /** The key involved, if the anomaly concerns a single key. */
  readonly key?: Json;
  /** A cycle's steps. The last leads back to the first op. Very long cycles have their middle steps omitted. */
  readonly steps?: readonly StepEvidence[];
  /** The number of transactions in a cycle. */
  readonly length?: number;
  /** Whether a cycle is known to be the shortest of its class in its strongly connected component. */
  readonly shortest?: boolean;
  /** For `incompatible-order`, two reads of which neither is a prefix of the other. */
  readonly reads?: readonly ReadEvidence[];
}

/** One edge of a cycle: the reason why one transaction precedes another. */
export interface StepEvidence {
  /** The history index of the earlier transaction's invocation. */
  readonly from: number;
  /** The history index of the later transaction's invocation. */
  readonly to: number;
  /** The type of the edge. */
  readonly kind: StepKind;
  /** The order that was assumed in order to infer the dependency, if any. */
  readonly restsOn?: 'process' | 'realtime';
  /** The explanation, such as `T1 < T2, because T2 read 5, which T1 appended to key 3`. */
  readonly because: string;
  /** The key of a data dependency. */
  readonly key?: Json;
  /** Present if the dependency comes from a predicate read. */
  readonly predicate?: true;
}

/** A data dependency (write-write, write-read, or read-write), process order, or real-time order. */
export type StepKind = 'ww' | 'wr' | 'rw' | 'process' | 'realtime';

/** A list that a transaction read. */
export interface ReadEvidence {
  /** The history index of the transaction's invocation. */
  readonly op: number;
  /** The list, or an excerpt of at most 100 elements. */
  readonly value: Json;
  /** The offset of the excerpt. Present only if the list has more than 100 elements. */
  readonly from?: number;
}
