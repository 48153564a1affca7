/** The verdict on a history as the library offers it. */
import type { Verdict } from '../../checkers/checker.ts';
import type { LinearizableVerdict } from '../../checkers/linearizable/evidence.ts';
import { linearizer } from '../../checkers/linearizable/judge-object.ts';
import { checkLinearizable } from '../../checkers/linearizable/linearizable.ts';
import type { Model, ModelOptions } from '../../checkers/models/model.ts';
import { checkSequential, type SequentialVerdict } from '../../checkers/sequential/sequential.ts';
import type { SessionGuarantee } from '../../checkers/session/guarantees.ts';
import { checkSession, type SessionVerdict } from '../../checkers/session/session.ts';
import type { TransactionalVerdict } from '../../checkers/transactional/evidence.ts';
import type { History } from '../../history/history.ts';
import { findWorkload } from '../../judging/find-workload.ts';
import type { Effort, Given } from '../../judging/judge.ts';
import { noOps, provedBy } from '../../judging/judge-history.ts';
import { createObject } from '../../judging/object-workloads.ts';
import { type PropertyOptions, warnOfIdle } from '../../judging/options.ts';
import { prepared } from '../../judging/prepare.ts';
import { askWhich, otherReadings } from '../../judging/readings.ts';
import { judgedWorkloads, judgeFor, modelsNamed } from '../../judging/workloads.ts';

/** What to judge a history by. */
export interface CheckHistoryOptions extends ModelOptions {
  /** What was done: the name of a workload (`ftest list workloads`), or a model of one's own; see defineModel. */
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

/** What to judge a history of transactions by. */
export interface CheckTransactionsOptions {
  readonly workload: 'list-append' | 'rw-register';
  /** Consistency models, by any name that `ftest list models` shows. Default strict-serializable. */
  readonly model?: string | readonly string[];
  /** Of an rw-register: each key is sequentially consistent. Default: not known. */
  readonly sequentialKeys?: boolean;
  /** Of an rw-register: each key is linearizable. Default: not known. */
  readonly linearizableKeys?: boolean;
  /** Of an rw-register: a transaction overwrites what it read. Default: not known. */
  readonly writesFollowReads?: boolean;
  /** Of an rw-register: whether more is inferred than every database promises; what it rests on is told. Default: it is. */
  readonly inference?: boolean;
  /** Edges that the searches for cycles may look at. */
  readonly budget?: number;
}

/** What to judge a history by that one of Jepsen's other checkers is made for: `bank`, `set-full`, and so on. */
export interface CheckClassicOptions extends PropertyOptions {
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
export function check(recorded: History): Verdict;
export function check(recorded: History, given?: AnyCheckOptions): Verdict {
  const history = prepared(recorded, given?.workload, { initial: (given as ModelOptions | undefined)?.initial });
  const workload = given?.workload ?? findWorkload(history, [], 'the history');
  if (workload === null) return provedBy(history, noOps, false);
  const options = { ...given, workload };
  const isObject = typeof workload !== 'string' || judgedWorkloads.get(workload)?.kind === 'object';
  const verdict = isObject
    ? checkObjects(history, options as CheckHistoryOptions)
    : checkOthers(history, options as CheckTransactionsOptions);
  const proved = provedBy(history, verdict, false);
  return given === undefined ? orQuestion(history, workload as string, proved) : proved;
}

/** The verdict, or unknown where the history can also be read in a way that reverses it. */
function orQuestion(history: History, workload: string, verdict: Verdict): Verdict {
  const { valid } = verdict;
  if (valid === 'unknown') return verdict;
  for (const reading of otherReadings({ history }, workload, valid)) {
    const other = check(reading.lines.history, { workload: reading.workload });
    if (other.valid === !valid) return { valid: 'unknown', reason: askWhich(workload, reading, valid, 'fields') };
  }
  return verdict;
}

type AnyCheckOptions =
  | CheckClassicOptions
  | CheckTransactionsOptions
  | (CheckHistoryOptions & { readonly model?: string });

type ObjectModelName = 'linearizable' | 'sequential' | SessionGuarantee;

const plainEffort: Effort = { observeFailedCas: false, linearization: false, onProgress() {}, isOverdue: () => false };

function checkObjects(
  history: History,
  {
    workload,
    // Where lines do not say what came first, nothing can be said of real time.
    model: consistency = history.realTime ? 'linearizable' : 'sequential',
    initial,
    nilReadIsUnknown,
    linearization,
    observeFailedCas,
    budget,
    evidence,
    ...others
  }: CheckHistoryOptions & { readonly model?: ObjectModelName },
): Verdict {
  const objects = {
    ...(initial === undefined ? {} : { initial }),
    ...(nilReadIsUnknown === undefined ? {} : { nilReadIsUnknown }),
  };
  const given = { objects, transactions: {}, spelling: 'fields' } as const;
  const judge = typeof workload === 'string' ? judgeFor(history, workload, [consistency], given) : undefined;
  if (judge !== undefined) warnOfIdle(Object.keys(others), judge.workload);
  const more = {
    ...(observeFailedCas === undefined ? {} : { observeFailedCas }),
    ...(budget === undefined ? {} : { budget }),
    ...(evidence === undefined ? {} : { evidence }),
  };
  const model = typeof workload === 'string' ? createObject(workload, objects) : workload;
  switch (consistency) {
    case 'linearizable':
      return checkLinearizable(history, { ...more, model, linearization: linearization === true });
    case 'sequential':
      return checkSequential(history, { ...more, model, linearizer: linearizer(), order: linearization === true });
    default:
      return judge === undefined
        ? checkSession(history, consistency, objects)
        : (judge.check(history, { ...plainEffort, ...more }) as Verdict);
  }
}

function checkOthers(
  history: History,
  {
    workload,
    model = [],
    budget,
    ...others
  }: CheckTransactionsOptions | (CheckClassicOptions & { readonly model?: undefined; readonly budget?: undefined }),
): Verdict {
  const models = [model].flat().flatMap((name) => modelsNamed(name));
  const isClassic = judgedWorkloads.get(workload)?.kind === 'classic';
  const judge = judgeFor(history, workload, models, {
    objects: {},
    transactions: isClassic ? {} : (others as Given['transactions']),
    properties: isClassic ? (others as PropertyOptions) : {},
    spelling: 'fields',
  });
  return judge.check(history, { ...plainEffort, ...(budget === undefined ? {} : { budget }) }) as Verdict;
}
