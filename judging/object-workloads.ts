/**
 * Kinds of objects that `ftest check` can judge, by the name of their workload, and the consistency models of objects.
 */
import { availableParallelism } from 'node:os';
import type { Verdict } from '../checkers/checker.ts';
import { linearizer } from '../checkers/linearizable/judge-object.ts';
import { checkLinearizable } from '../checkers/linearizable/linearizable.ts';
import { isUnknown } from '../checkers/models/first-values.ts';
import { createModel, models as objectModels } from '../checkers/models/index.ts';
import type { Model, ModelOptions } from '../checkers/models/model.ts';
import { checkCausal } from '../checkers/properties/causal/causal.ts';
import { checkSequential } from '../checkers/sequential/sequential.ts';
import type { SessionGuarantee } from '../checkers/session/guarantees.ts';
import { checkSession } from '../checkers/session/session.ts';
import type { TransactionalVerdict } from '../checkers/transactional/evidence.ts';
import { checkRwRegister } from '../checkers/transactional/rw-register.ts';
import { BadInput } from '../harness/diagnostics/bad-input.ts';
import type { History } from '../history/history.ts';
import type { Effort, Judge, JudgedWorkload } from './judge.ts';
import { checkLinearizableInParallel } from './parallel.ts';
import { registersAsTransactions } from './registers-as-transactions.ts';
import { sharedInitialValue } from './transaction-workloads.ts';

/**
 * Workloads whose names are not those of their models. A register here may be asked to cas, as those of ftest's own
 * runs are.
 */
const modelOf: ReadonlyMap<string, string> = new Map([
  ['register', 'cas-register'],
  ['queue', 'fifo-queue'],
]);

/** The model of such an object. Refuses a first value that it cannot have. */
function createObject(workload: string, options: ModelOptions): Model {
  const { name: model } = objectModels.get(modelOf.get(workload) ?? workload)!;
  try {
    return createModel(model, options)!;
  } catch (error) {
    if (error instanceof TypeError) throw new BadInput(`the first value: ${error.message}`);
    throw error;
  }
}

interface ObjectTask extends Effort {
  readonly model: Model;
}

/** A consistency model of objects. */
export interface ConsistencyModel {
  readonly name: string;
  readonly summary: string;
  /** After "checked for". */
  readonly property: string;
  /** After what violates it, as "key 7". */
  readonly breach: string;
  /** Consistency models that are stronger: what breaks this one breaks them too. */
  readonly stronger: readonly string[];
  /** Workloads whose histories can be judged by it; absent: all. */
  readonly workloads?: readonly string[];
  /** Whether it heeds which op of one process came before which of another. */
  readonly realTime: boolean;
  /** Throws a BadInput for options that the model does not support. */
  validate?(options: ModelOptions): void;
  /** Throws a ModelMismatch for an op that the model does not know. */
  check(history: History, task: ObjectTask): Verdict | Promise<Verdict>;
}

const registers = ['register', 'cas-register'];

/** For registers, each key by itself; a process is a session. */
const sessionModel = (name: SessionGuarantee, summary: string): ConsistencyModel => ({
  name,
  summary,
  property: name,
  breach: `breaks ${name}`,
  stronger: ['sequential', 'linearizable', 'strict-serializable'],
  workloads: registers,
  realTime: false,
  check: (history, { model }) => checkSession(history, name, model.options),
});

/** Those of objects that --model can name. */
export const consistencyModels: readonly ConsistencyModel[] = [
  {
    name: 'linearizable',
    summary:
      'Every op takes effect at one instant between its invocation and its completion; each key is an object of its own.',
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
    summary: 'All ops on all keys have one order that explains them and keeps the order of each process.',
    property: 'sequential consistency',
    breach: 'is not sequentially consistent',
    stronger: ['linearizable', 'strict-serializable'],
    realTime: false,
    check: (history, { linearization, ...task }) =>
      checkSequential(history, { ...task, linearizer: linearizer(), order: linearization }),
  },
  {
    name: 'causal',
    summary:
      'Across all keys, a process sees everything that its ops depend on. Processes may order concurrent writes differently.',
    property: 'causal consistency',
    breach: 'is not causally consistent',
    stronger: ['sequential', 'linearizable', 'strict-serializable'],
    workloads: registers,
    realTime: false,
    check: (history, { model }) => checkCausal(history, { initial: null, ...model.options }),
  },
  {
    name: 'strong-session-causal',
    summary: 'Across all keys, a process sees everything that its ops depend on, and all agree on one order of writes.',
    property: 'strong-session-causal',
    breach: 'is not strong-session-causal',
    stronger: ['sequential', 'linearizable', 'strict-serializable'],
    workloads: registers,
    realTime: false,
    validate: (options) => void sharedInitialValue('strong-session-causal', options),
    check: (history, { model: { options = {} }, budget }): TransactionalVerdict =>
      checkRwRegister(registersAsTransactions(history, options.nilReadIsUnknown === true), {
        consistencyModels: ['strong-session-causal'],
        ...sharedInitialValue('strong-session-causal', options),
        ...(budget === undefined ? {} : { budget }),
      }),
  },
  sessionModel('read-your-writes', 'A process sees its own writes, or later ones.'),
  sessionModel('monotonic-reads', 'A process never sees an older version than before.'),
  sessionModel('monotonic-writes', 'All processes see the writes of one process in their order.'),
  sessionModel('writes-follow-reads', 'A write is seen after the versions that its process had read before.'),
];

const isFree = (workload: string, { initial }: ModelOptions): boolean =>
  isUnknown(initial) || (workload === 'multi-register' && initial === undefined);

/** Holds an object to the consistency model of this name. */
function objectJudge(workload: string, model: Model, name = 'linearizable'): Judge {
  const { property, breach, realTime, stronger, validate, check } = consistencyModels.find((one) => one.name === name)!;
  validate?.(model.options ?? {});
  return {
    workload,
    model: name,
    property,
    breach,
    realTime,
    fs: model.fs,
    check: (history, effort) => check(history, { ...effort, model }),
    ruledOut: ({ anomalies }) => ({
      anomalies: Array.isArray(anomalies) ? anomalies : [`not-${name}`],
      not: [name],
      alsoNot: stronger,
    }),
  };
}

const modelsFor = (workload: string): readonly string[] =>
  consistencyModels.filter(({ workloads }) => workloads?.includes(workload) ?? true).map(({ name }) => name);

/** All kinds of objects. */
export const objectWorkloads: readonly JudgedWorkload[] = [...new Set([...objectModels.keys(), ...modelOf.keys()])].map(
  (workload) => {
    const { summary, fs } = objectModels.get(modelOf.get(workload) ?? workload)!;
    return {
      name: workload,
      kind: 'object',
      summary,
      fs,
      models: modelsFor(workload),
      judge([name], { objects }) {
        const judge = { ...objectJudge(workload, createObject(workload, objects), name), fs };
        // Without the note it would be unclear why a read of a value that was never written is valid.
        const property = `${judge.property}, whatever the registers held at first`;
        return isFree(workload, objects) ? { ...judge, property } : judge;
      },
    };
  },
);

/** The workload of a user's model. Its code cannot be sent to other threads. */
export const workloadOfModel = (model: Model, models = modelsFor('')): JudgedWorkload => ({
  name: model.name,
  kind: 'object',
  summary: model.summary,
  fs: model.fs,
  models,
  judge([name]) {
    const judge = objectJudge(model.name, model, name);
    return { ...judge, check: (history, effort) => judge.check(history, { ...effort, isSynchronous: true }) };
  },
});
