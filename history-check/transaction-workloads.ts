/** The transactional workloads that `ftest check` supports, and their consistency models. */
import { groupBy } from '../checkers/group-by.ts';
import { checkClosedPredicate } from '../checkers/transactional/closed-predicate.ts';
import {
  canonicalModel,
  friendlyModel,
  modelNames,
  prohibitedAnomalies,
} from '../checkers/transactional/consistency-models.ts';
import type { TransactionalVerdict } from '../checkers/transactional/evidence.ts';
import { checkListAppend } from '../checkers/transactional/list-append.ts';
import { checkRwRegister } from '../checkers/transactional/rw-register.ts';
import { BadInput } from '../harness/diagnostics/bad-input.ts';
import { withArticle } from '../history/display.ts';
import type { History } from '../history/history.ts';
import { Keyword, type Value } from '../history/value.ts';
import type { CheckableWorkload, SuppliedFacts } from './history-checker.ts';
import { findNonLinearizableList } from './linearizable-lists.ts';

const strongestModel = 'strict-serializable';
/** Every name of the models that prohibit some transactional anomaly, with the default first. */
export const transactionModels: readonly string[] = [
  strongestModel,
  ...modelNames.filter((name) => name !== strongestModel && prohibitedAnomalies(name).length > 0),
];

/** A one-sentence summary of each model's guarantee, by canonical name. */
const modelSummaries: Readonly<Record<string, string>> = {
  'PL-1': 'The writes of different transactions are not interleaved (no G0).',
  'PL-2': 'No aborted reads, intermediate reads, or circular information flow (no G1).',
  'PL-CS': 'Like read-committed, but without lost updates.',
  'PL-2L': 'Like read-committed, but later reads reflect everything that earlier reads depended on.',
  'PL-MSR': 'Like read-committed, but each read uses a snapshot no older than the previous one.',
  'PL-2+': 'Like read-committed, but a transaction sees all effects of those it depends on.',
  'PL-FCV': 'Like consistent-view, but a transaction also sees all that committed before it began.',
  'PL-2.99': 'Serializable except for predicate reads.',
  'PL-SI': 'Each transaction reads a snapshot, and at most one concurrent writer of a key commits.',
  'PL-3U': 'Update transactions are serializable together with any one read-only transaction.',
  'PL-3': 'Some serial order of the transactions explains every read.',
  'PL-SS': 'Serializable in an order that respects real time.',
  'monotonic-atomic-view': "After a transaction reads one of another's writes, it sees all of them.",
  'read-atomic': "Either all of a transaction's writes are visible to another, or none are.",
  'causal-cerone': 'Like read-atomic, but seeing a transaction implies seeing its causal dependencies.',
  prefix: 'Each transaction sees a prefix of one total order of transactions.',
  'parallel-snapshot-isolation': 'Like snapshot-isolation, but independent writes may be seen in different orders.',
  'update-atomic': 'Like read-atomic, but without lost updates.',
  'strong-session-monotonic-atomic-view': 'Like monotonic-atomic-view, in an order that respects process order.',
  'strong-session-read-atomic': 'Like read-atomic, but each process also sees its own earlier transactions.',
  'strong-session-causal': 'Like causal-cerone, but each process also sees its own earlier transactions.',
  'strong-session-serializable': 'Serializable in an order that respects process order.',
  'strong-session-snapshot-isolation': 'Snapshot isolation in which each process sees its own earlier transactions.',
  'strong-snapshot-isolation': 'Snapshot isolation in which each snapshot includes all completed transactions.',
  'strong-session-PL-1': 'Like read-uncommitted, in an order that respects process order.',
  'strong-session-PL-2': 'Like read-committed, in an order that respects process order.',
  'strong-PL-1': 'Like read-uncommitted, in an order that respects real time.',
  'strong-PL-2': 'Like read-committed, in an order that respects real time.',
};

/** Lists each model once, with its common name, aliases, and summary. */
export function transactionModelsByName(): {
  readonly name: string;
  readonly aliases: readonly string[];
  readonly summary: string;
}[] {
  const namesByModel = groupBy(transactionModels, (name) => canonicalModel(name)!);
  return [...namesByModel].map(([canonical, names]) => {
    const name = names.includes(strongestModel) ? strongestModel : friendlyModel(canonical);
    return { name, aliases: names.filter((other) => other !== name), summary: modelSummaries[canonical]! };
  });
}

type Check = (history: History, options: CheckOptions) => TransactionalVerdict;
type CheckOptions = SuppliedFacts['transactions'] & {
  readonly consistencyModels: readonly string[];
  readonly budget?: number;
  readonly order?: boolean;
  readonly initial?: Value;
};

/**
 * Returns the initial value, which the transactional checker applies to every key. Throws a BadInput that names
 * `subject` if it is a collection or unknown.
 */
export function sharedInitialValue(
  subject: string,
  { initial }: SuppliedFacts['objects'],
): { readonly initial?: Value } {
  if (typeof initial === 'object' && initial !== null && !(initial instanceof Keyword)) {
    throw BadInput.invalidValue(
      `--initial for ${subject} must be a single value for all registers, not a collection or unknown`,
    );
  }
  return initial === undefined ? {} : { initial };
}

const transactions = (
  name: string,
  summary: string,
  checkHistory: Check,
  fs = ['txn'],
  models = transactionModels,
): CheckableWorkload => ({
  name,
  kind: 'transactions',
  summary,
  fs,
  models,
  createChecker(requested, { objects, transactions: options }) {
    const consistencyModels = requested.length === 0 ? [strongestModel] : requested;
    const initial = sharedInitialValue(withArticle(name), objects);
    const prohibited = consistencyModels.flatMap((model) => prohibitedAnomalies(model));
    // For registers, `linearizableKeys` is an assumption. For lists, it is an additional property to check.
    const keysSuffix = name === 'list-append' && options.linearizableKeys === true ? ' with linearizable keys' : '';
    return {
      workload: name,
      model: consistencyModels.join(','),
      property: `${consistencyModels.join(' and ')}${keysSuffix}`,
      breach: `is not ${consistencyModels.join(' and ')}${keysSuffix}`,
      realTime: options.linearizableKeys === true || prohibited.some((anomaly) => anomaly.endsWith('-realtime')),
      fs,
      check: (history, { budget, linearization }) =>
        checkHistory(history, {
          ...options,
          consistencyModels,
          order: linearization,
          ...initial,
          ...(budget === undefined ? {} : { budget }),
        }),
      ruledOut: (verdict) => verdict as TransactionalVerdict,
    };
  },
});

/** The models that the cycles of predicate histories decide: Adya's main levels and snapshot isolation, with any order. */
const predicateModels = transactionModels.filter((name) =>
  /^(strong-(session-)?)?(PL-(1|2|2\+|2\.99|3|SI|SS)|serializable|snapshot-isolation)$/.test(canonicalModel(name)!),
);

export const transactionWorkloads: readonly CheckableWorkload[] = [
  transactions(
    'list-append',
    'Transactions that append to lists and read them. Anomalies are inferred as in Elle.',
    (history, { linearizableKeys, ...options }) => {
      const verdict = checkListAppend(history, options);
      if (verdict.valid === false || linearizableKeys !== true) return verdict;
      return findNonLinearizableList(history, options.budget) ?? verdict;
    },
  ),
  transactions(
    'rw-register',
    'Transactions that read registers and write unique values to them. Anomalies are inferred as in Elle.',
    checkRwRegister,
  ),
  transactions(
    'closed-predicate',
    'Transactions that read rows by predicates and change each row at most once. Finds phantoms, as in Elle.',
    checkClosedPredicate,
    ['init', 'txn'],
    predicateModels,
  ),
];
