/** `check`: checks a history that is already in memory. */
import type { Verdict } from '../../checkers/checker.ts';
import type { LinearizableVerdict } from '../../checkers/linearizable/evidence.ts';
import type { Model, ModelOptions } from '../../checkers/models/model.ts';
import type { PropertyOptions } from '../../checkers/properties/property.ts';
import type { SequentialVerdict } from '../../checkers/sequential/sequential.ts';
import type { SessionGuarantee } from '../../checkers/session/guarantees.ts';
import type { SessionVerdict } from '../../checkers/session/session.ts';
import type { TransactionalVerdict } from '../../checkers/transactional/evidence.ts';
import type { History } from '../../history/history.ts';
import { decide } from '../../history-check/decide.ts';
import type { CheckableWorkload, SuppliedFacts } from '../../history-check/history-checker.ts';
import { consistencyModels, workloadOfModel } from '../../history-check/object-workloads.ts';
import { factNames } from '../../history-check/options.ts';
import { prepareInOrder } from '../../history-check/read-history.ts';
import { runCheckersSync } from '../../history-check/run-checkers.ts';
import { checkableWorkloads, createCheckerFor, modelsNamed } from '../../history-check/workloads.ts';
import { readOptions, reportUnknown, warn } from '../options/read-options.ts';
import { type Facts, groupFacts } from './facts.ts';

/** The options that apply to every history. They mean the same as the flags of `ftest check`. */
export interface CheckOptions {
  /** Orders the ops by their lines or by their times. Default: lines. */
  readonly order?: 'line' | 'time';
  /** The field that names the object. Default: `key`. */
  readonly key?: string;
  /** Whether to report unknown unless an order that proves validity was found. */
  readonly strict?: boolean;
}

/** Options for checking objects, such as registers and queues. */
export interface CheckHistoryOptions extends ModelOptions, CheckOptions {
  /** The name of a workload from `ftest list models`, or the result of `defineModel`. */
  readonly workload: string | Model;
  /** Whether a cas that failed with `precondition-failed` shows that the value differed. Default: false. */
  readonly observeFailedCas?: boolean;
  /** The most configurations to search for each object before it is reported as undecided. */
  readonly budget?: number;
  /** Whether to compute the evidence for a violation, which can take longer than the verdict. Default: true. */
  readonly evidence?: boolean;
  /** Whether a valid verdict includes an order that proves it. */
  readonly linearization?: boolean;
}

/** Options for checking transactions. */
export interface CheckTransactionsOptions extends CheckOptions {
  readonly workload: 'list-append' | 'rw-register' | 'closed-predicate';
  /** The consistency models, as named by `ftest list models`. Default: strict-serializable. */
  readonly model?: string | readonly string[];
  /** Assumes that each key of an rw-register is sequentially consistent. Default: false. */
  readonly sequentialKeys?: boolean;
  /** Assumes that each key of an rw-register is linearizable. Default: false. */
  readonly linearizableKeys?: boolean;
  /** Assumes that a transaction of an rw-register overwrites what it read. Default: false. */
  readonly writesFollowReads?: boolean;
  /** Infers more about an rw-register than every database guarantees, and reports the assumptions. Default: true. */
  readonly inference?: boolean;
  /** The most edges that the cycle search may visit, and the search for an order. Default: 300,000,000. */
  readonly budget?: number;
}

/** Options for workloads that define their own property, such as `bank` and `set-full`. */
export interface CheckClassicOptions extends PropertyOptions, CheckOptions {
  readonly workload: string;
}

/**
 * Checks a history against a consistency model, and returns the verdict with its evidence. The default model is
 * linearizable for objects and strict-serializable for transactions. Without `workload`, it is detected from the ops.
 * If all values are `[key value]` tuples, as in Jepsen's independent tests, each key is a separate object. A history in
 * which no op succeeded is valid, with a `reason` that says so.
 *
 * Throws a HistoryError if invocations and completions do not match, a ModelMismatch for an op that the model does not
 * know, and a BadInput for an invalid name or option.
 */
export function check(recorded: History, options: CheckTransactionsOptions): TransactionalVerdict;
export function check(
  recorded: History,
  options: CheckHistoryOptions & { readonly model?: 'linearizable' },
): LinearizableVerdict;
export function check(
  recorded: History,
  options: CheckHistoryOptions & { readonly model: 'sequential' },
): SequentialVerdict;
export function check(
  recorded: History,
  options: CheckHistoryOptions & { readonly model: SessionGuarantee },
): SessionVerdict;
export function check(recorded: History, options: CheckHistoryOptions & { readonly model: string }): Verdict;
export function check(recorded: History, options: CheckClassicOptions): Verdict;
export function check(recorded: History, options: InferredOptions | undefined): Verdict;
export function check(recorded: History): Verdict;
export function check(recorded: History, options?: AnyOptions): Verdict {
  const {
    workload,
    model = [],
    evidence = true,
    budget,
    order,
    key,
    strict,
    linearization,
    observeFailedCas,
    ...rest
  } = options ?? ({} as AnyOptions);
  const settings = readOptions('check', { order, key, strict, linearization, observeFailedCas });
  const models = [model].flat().flatMap((name) => modelsNamed(name));
  const facts = groupFacts(factsIn(rest, workload), 'fields');
  const custom = typeof workload === 'object' ? customWorkload(workload, models, facts) : undefined;
  const suppliedFacts = custom === undefined ? facts : groupFacts({}, 'fields');
  const lines = prepareInOrder(recorded, 'history', {
    order: settings.order ?? 'line',
    workload,
    key,
    initial: rest.initial,
    models,
  });
  const steps = decide(lines, {
    file: 'the history',
    workload: custom?.name ?? (workload as string | undefined),
    models,
    facts: suppliedFacts,
    checkerOf: (name) =>
      createCheckerFor(lines.history, name, models, suppliedFacts, custom && new Map([[name, custom]])),
    isKeyUnspecified: key === undefined,
    isOrderUnspecified: order === undefined,
    isRun: false,
    isStrict: settings.strict === true,
  });
  return runCheckersSync(steps, {
    observeFailedCas: settings.observeFailedCas === true,
    linearization: settings.linearization === true,
    evidence,
    ...(budget === undefined ? {} : { budget }),
    onProgress() {},
    isOverdue: () => false,
  }).verdict;
}

/** The options for a workload that is detected from the ops. */
type InferredOptions = CheckOptions & ModelOptions & { readonly model?: string | readonly string[] };

type AnyOptions = InferredOptions & Partial<CheckHistoryOptions> & Facts & { readonly workload?: string | Model };

const otherFields = 'workload model evidence budget order key strict linearization observeFailedCas'.split(' ');

/** For compatibility, objects accept these transaction options and ignore them. */
const transactionFields = ['sequentialKeys', 'linearizableKeys', 'writesFollowReads', 'inference'];

function factsIn(fields: object, workload: string | Model | undefined): Facts {
  const isObject = typeof workload === 'object' || checkableWorkloads.get(workload ?? '')?.kind === 'object';
  const entries = Object.entries(fields).filter(([field]) => {
    if (!factNames.includes(field)) reportUnknown(field, [...factNames, ...otherFields]);
    else if (isObject && transactionFields.includes(field)) warn(`${field} has no effect on objects`);
    else return true;
    return false;
  });
  return Object.fromEntries(entries);
}

/**
 * Wraps a custom model as a workload. The register-only consistency models read just its options, so the caller's
 * options are merged into them.
 */
function customWorkload(model: Model, [consistency]: readonly string[], { objects }: SuppliedFacts): CheckableWorkload {
  const isRegisterOnly = consistencyModels.find(({ name }) => name === consistency)?.workloads !== undefined;
  const configuredModel = isRegisterOnly ? { ...model, options: { ...model.options, ...objects } } : model;
  const modelNames = consistencyModels.map(({ name }) => name);
  return { ...workloadOfModel(configuredModel, modelNames), name: `custom ${model.name}` };
}
