/** The single-object workloads that `ftest check` supports, and their consistency models. */
import { availableParallelism } from 'node:os';
import type { Verdict } from '../checkers/checker.ts';
import { linearizer } from '../checkers/linearizable/check-object.ts';
import { checkLinearizable } from '../checkers/linearizable/linearizable.ts';
import { createModel, models as objectModels } from '../checkers/models/index.ts';
import { isUnknown } from '../checkers/models/initial-values.ts';
import type { Model, ModelOptions } from '../checkers/models/model.ts';
import { checkCausal } from '../checkers/properties/causal/causal.ts';
import { checkSequential } from '../checkers/sequential/sequential.ts';
import type { SessionGuarantee } from '../checkers/session/guarantees.ts';
import { checkSession } from '../checkers/session/session.ts';
import type { TransactionalVerdict } from '../checkers/transactional/evidence.ts';
import { checkRwRegister } from '../checkers/transactional/rw-register.ts';
import { BadInput } from '../harness/diagnostics/bad-input.ts';
import { etcdWatchF } from '../history/formats/etcd/messages.ts';
import type { History } from '../history/history.ts';
import { withWatchCheck } from './etcd-watches.ts';
import type { CheckableWorkload, HistoryChecker, SearchLimits } from './history-checker.ts';
import { checkLinearizableInParallel } from './parallel.ts';
import { registersAsTransactions } from './registers-as-transactions.ts';
import { sharedInitialValue } from './transaction-workloads.ts';

/** Workloads whose object model has a different name. `register` allows cas, as in ftest's own runs. */
const modelNameOf: ReadonlyMap<string, string> = new Map([
  ['register', 'cas-register'],
  ['queue', 'fifo-queue'],
]);

/** Creates the workload's object model. Throws BadInput if the initial value does not fit it. */
function createObject(workload: string, options: ModelOptions): Model {
  const { name: model } = objectModels.get(modelNameOf.get(workload) ?? workload)!;
  try {
    return createModel(model, options)!;
  } catch (error) {
    if (error instanceof TypeError) throw BadInput.invalidValue(`invalid initial value: ${error.message}`);
    throw error;
  }
}

interface ObjectTask extends SearchLimits {
  readonly model: Model;
}

/** A consistency model for single-object ops. */
export interface ConsistencyModel {
  readonly name: string;
  readonly summary: string;
  /** The phrase that follows "checked for" in reports, such as "linearizability". */
  readonly property: string;
  /** The phrase that follows a subject such as "key 7" in reports, such as "is not linearizable". */
  readonly breach: string;
  /** The stronger models, which any violation of this one also rules out. */
  readonly stronger: readonly string[];
  /** The workloads that the model supports. Default: all. */
  readonly workloads?: readonly string[];
  /** Whether the model depends on real-time order between processes. */
  readonly realTime: boolean;
  /** Throws a BadInput for options that the model does not support. */
  validate?(options: ModelOptions): void;
  /** Checks a history. Throws ModelMismatch for an unsupported op. */
  check(history: History, task: ObjectTask): Verdict | Promise<Verdict>;
}

const registerWorkloads = ['register', 'cas-register'];

/** Defines a session guarantee for registers. Each key is checked separately, and each process is a session. */
const sessionModel = (name: SessionGuarantee, summary: string): ConsistencyModel => ({
  name,
  summary,
  property: name,
  breach: `violates ${name}`,
  stronger: ['sequential', 'linearizable', 'strict-serializable'],
  workloads: registerWorkloads,
  realTime: false,
  check: (history, { model }) => checkSession(history, name, model.options),
});

/** The object consistency models that `--model` accepts. */
export const consistencyModels: readonly ConsistencyModel[] = [
  {
    name: 'linearizable',
    summary:
      'Every op takes effect atomically between its invocation and its completion. Each key is checked separately.',
    property: 'linearizability',
    breach: 'is not linearizable',
    stronger: ['strict-serializable'],
    realTime: true,
    check: (history, task) =>
      task.isSynchronous
        ? checkLinearizable(history, task)
        : checkLinearizableInParallel(history, { ...task, workers: task.workers ?? availableParallelism() }),
  },
  {
    name: 'sequential',
    summary: "All ops on all keys fit one total order that respects each process's order.",
    property: 'sequential consistency',
    breach: 'is not sequentially consistent',
    stronger: ['linearizable', 'strict-serializable'],
    realTime: false,
    check: (history, { linearization, evidence, ...task }) =>
      checkSequential(history, {
        ...task,
        evidence: evidence !== false,
        linearizer: linearizer(),
        order: linearization,
      }),
  },
  {
    name: 'causal',
    summary:
      'A process sees everything that its ops causally depend on, across all keys. Processes may order concurrent writes differently.',
    property: 'causal consistency',
    breach: 'is not causally consistent',
    stronger: ['sequential', 'linearizable', 'strict-serializable'],
    workloads: registerWorkloads,
    realTime: false,
    check: (history, { model }) => checkCausal(history, { initial: null, ...model.options }),
  },
  {
    name: 'strong-session-causal',
    summary: 'Causal consistency across all keys, with one order of writes that all processes share.',
    property: 'strong-session-causal',
    breach: 'is not strong-session-causal',
    stronger: ['sequential', 'linearizable', 'strict-serializable'],
    workloads: registerWorkloads,
    realTime: false,
    validate: (options) => void sharedInitialValue('strong-session-causal', options),
    check: (history, { model: { options = {} }, budget }): TransactionalVerdict =>
      checkRwRegister(registersAsTransactions(history, options.nilReadIsUnknown === true), {
        consistencyModels: ['strong-session-causal'],
        ...sharedInitialValue('strong-session-causal', options),
        ...(budget === undefined ? {} : { budget }),
      }),
  },
  sessionModel('read-your-writes', 'A process reads its own writes or newer ones.'),
  sessionModel('monotonic-reads', 'A process never reads an older version than one it has already read.'),
  sessionModel('monotonic-writes', 'Every process sees the writes of each process in the order they were made.'),
  sessionModel('writes-follow-reads', 'A write is ordered after the versions that its process had already read.'),
];

const hasUnknownInitial = (workload: string, { initial }: ModelOptions): boolean =>
  isUnknown(initial) || (workload === 'multi-register' && initial === undefined);

/** Creates a checker that checks an object against the named consistency model. */
function objectChecker(workload: string, model: Model, name = 'linearizable'): HistoryChecker {
  const { property, breach, realTime, stronger, validate, check } = consistencyModels.find((one) => one.name === name)!;
  validate?.(model.options ?? {});
  return {
    workload,
    model: name,
    property,
    breach,
    realTime,
    fs: model.fs,
    check: (history, limits) => check(history, { ...limits, model }),
    ruledOut: ({ anomalies }) => ({
      anomalies: Array.isArray(anomalies) ? anomalies : [`not-${name}`],
      not: [name],
      alsoNot: stronger,
    }),
  };
}

const modelsFor = (workload: string): readonly string[] =>
  consistencyModels.filter(({ workloads }) => workloads?.includes(workload) ?? true).map(({ name }) => name);

export const objectWorkloads: readonly CheckableWorkload[] = [
  ...new Set([...objectModels.keys(), ...modelNameOf.keys()]),
].map((workload) => {
  const { summary, fs } = objectModels.get(modelNameOf.get(workload) ?? workload)!;
  const objects: CheckableWorkload = {
    name: workload,
    kind: 'object',
    summary,
    fs,
    models: modelsFor(workload),
    createChecker([name], { objects: options }) {
      const checker = { ...objectChecker(workload, createObject(workload, options), name), fs };
      // Without the note it would be unclear why a read of a value that was never written is valid.
      const property = `${checker.property}, with unknown initial values`;
      return hasUnknownInitial(workload, options) ? { ...checker, property } : checker;
    },
  };
  if (workload !== 'etcd-store') return objects;
  return {
    ...objects,
    fs: [...fs, etcdWatchF],
    createChecker: (...args) => withWatchCheck(objects.createChecker(...args)),
  };
});

/** Wraps a custom model as a workload. It is checked on this thread, because code cannot be sent to workers. */
export const workloadOfModel = (model: Model, models = modelsFor('')): CheckableWorkload => ({
  name: model.name,
  kind: 'object',
  summary: model.summary,
  fs: model.fs,
  models,
  createChecker([name]) {
    const checker = objectChecker(model.name, model, name);
    return { ...checker, check: (history, limits) => checker.check(history, { ...limits, isSynchronous: true }) };
  },
});
