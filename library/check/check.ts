/** The verdict on a history as the library offers it. */
import type { Verdict } from '../../checkers/checker.ts';
import type { LinearizableVerdict } from '../../checkers/linearizable/evidence.ts';
import type { Model, ModelOptions } from '../../checkers/models/model.ts';
import type { SequentialVerdict } from '../../checkers/sequential/sequential.ts';
import type { SessionGuarantee } from '../../checkers/session/guarantees.ts';
import type { SessionVerdict } from '../../checkers/session/session.ts';
import type { TransactionalVerdict } from '../../checkers/transactional/evidence.ts';
import type { History } from '../../history/history.ts';
import { decide } from '../../judging/decide.ts';
import type { Given, JudgedWorkload } from '../../judging/judge.ts';
import { runCheckersSync } from '../../judging/judge-history.ts';
import { consistencyModels, workloadOfModel } from '../../judging/object-workloads.ts';
import { historyFacts, type PropertyOptions } from '../../judging/options.ts';
import { arranged } from '../../judging/read-history.ts';
import { judgedWorkloads, judgeFor, modelsNamed } from '../../judging/workloads.ts';
import { readOptions, reportUnknown, warn } from '../options/read-options.ts';
import { type Facts, givenOf } from './given.ts';

/** The options that apply to every history. They mean the same as the flags of `ftest check`. */
export interface CheckOptions {
  /** Orders the ops by their lines or by their times. Default: lines. */
  readonly order?: 'line' | 'time';
  /** The field that names the object. Default: `key`. */
  readonly key?: string;
  /** Whether a valid verdict needs an order that explains the history. */
  readonly strict?: boolean;
}

/** Options for checking objects, such as registers and queues. */
export interface CheckHistoryOptions extends ModelOptions, CheckOptions {
  /** The name of a workload (`ftest list workloads`), or a custom model; see defineModel. */
  readonly workload: string | Model;
  /** A cas refused with the error `precondition-failed` shows that the value was another one. Default: it shows nothing. */
  readonly observeFailedCas?: boolean;
  /** Configurations that may be looked at, for each object; beyond them it is undecided. */
  readonly budget?: number;
  /** Whether the verdict on an invalid history says why. It may take longer than the verdict itself. Default true. */
  readonly evidence?: boolean;
  /** Whether the verdict on a valid history shows an order that explains it. */
  readonly linearization?: boolean;
}

/** Options for checking transactions. */
export interface CheckTransactionsOptions extends CheckOptions {
  readonly workload: 'list-append' | 'rw-register';
  /** Consistency models, by any name that `ftest list models` shows. Default strict-serializable. */
  readonly model?: string | readonly string[];
  /** Assumes that each key of an rw-register is sequentially consistent. Default: false. */
  readonly sequentialKeys?: boolean;
  /** Assumes that each key of an rw-register is linearizable. Default: false. */
  readonly linearizableKeys?: boolean;
  /** Assumes that a transaction of an rw-register overwrites what it read. Default: false. */
  readonly writesFollowReads?: boolean;
  /** Infers more about an rw-register than every database guarantees, and reports the assumptions. Default: true. */
  readonly inference?: boolean;
  /** Edges that the searches for cycles may look at. */
  readonly budget?: number;
}

/** Options for workloads that define their own property, such as `bank` and `set-full`. */
export interface CheckClassicOptions extends PropertyOptions, CheckOptions {
  readonly workload: string;
}

/**
 * Judges a history: whether each of its objects is linearizable, or what `model` names, with evidence where it is not; of
 * transactions, whether they are isolated as the models ask. Without a workload the ops must make plain what they were done on. Values
 * that are all tuples `[key value]`, as of Jepsen's independent objects, are taken apart. A history in which no op succeeded is
 * valid, and its reason says so. Throws a HistoryError for lines that do not pair, a ModelMismatch for an op that the model does not know, a
 * BadInput for names and options that cannot be used.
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
  const effort = readOptions('check', { order, key, strict, linearization, observeFailedCas });
  const models = [model].flat().flatMap((name) => modelsNamed(name));
  const facts = givenOf(factsIn(rest, workload), 'fields');
  const own = typeof workload === 'object' ? customWorkload(workload, models, facts) : undefined;
  const given = own === undefined ? facts : givenOf({}, 'fields');
  const lines = arranged(recorded, 'history', {
    order: effort.order ?? 'line',
    workload,
    key,
    initial: rest.initial,
    models,
  });
  const steps = decide(lines, {
    file: 'the history',
    workload: own?.name ?? (workload as string | undefined),
    models,
    given,
    judgeOf: (name) => judgeFor(lines.history, name, models, given, own && new Map([[name, own]])),
    isKeyOpen: key === undefined,
    isOrderOpen: order === undefined,
    isRun: false,
    isStrict: effort.strict === true,
  });
  return runCheckersSync(steps, {
    observeFailedCas: effort.observeFailedCas === true,
    linearization: effort.linearization === true,
    evidence,
    ...(budget === undefined ? {} : { budget }),
    onProgress() {},
    isOverdue: () => false,
  }).verdict;
}

/** Without a workload, the ops must show what they were done on. */
type InferredOptions = CheckOptions & ModelOptions & { readonly model?: string | readonly string[] };

type AnyOptions = InferredOptions & Partial<CheckHistoryOptions> & Facts & { readonly workload?: string | Model };

const otherFields = 'workload model evidence budget order key strict linearization observeFailedCas'.split(' ');

/** Objects have always accepted the options of transactions, without effect. */
const ofTransactions = ['sequentialKeys', 'linearizableKeys', 'writesFollowReads', 'inference'];

function factsIn(fields: object, workload: string | Model | undefined): Facts {
  const isObject = typeof workload === 'object' || judgedWorkloads.get(workload ?? '')?.kind === 'object';
  const known = Object.entries(fields).filter(([field]) => {
    if (!historyFacts.includes(field)) reportUnknown(field, [...historyFacts, ...otherFields]);
    else if (isObject && ofTransactions.includes(field)) warn(`${field} has no effect on objects`);
    else return true;
    return false;
  });
  return Object.fromEntries(known);
}

/** A model that is passed by value. The models of registers read only its options, to which the caller's are added. */
function customWorkload(model: Model, [consistency]: readonly string[], { objects }: Given): JudgedWorkload {
  const isOfRegisters = consistencyModels.find(({ name }) => name === consistency)?.workloads !== undefined;
  const held = isOfRegisters ? { ...model, options: { ...model.options, ...objects } } : model;
  const all = consistencyModels.map(({ name }) => name);
  return { ...workloadOfModel(held, all), name: `custom ${model.name}` };
}
