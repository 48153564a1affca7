/** The registry of workloads and consistency models for `ftest check`. */
import { BadInput } from '../harness/diagnostics/bad-input.ts';
import { unknownName } from '../harness/diagnostics/did-you-mean.ts';
import type { History } from '../history/history.ts';
import type { CheckableWorkload, HistoryChecker, SuppliedFacts } from './history-checker.ts';
import { consistencyModels, objectWorkloads } from './object-workloads.ts';
import { checkOptions } from './options.ts';
import { propertyWorkloads } from './property-workloads.ts';
import { transactionModels, transactionWorkloads } from './transaction-workloads.ts';

/** The built-in workloads that `--workload` accepts. */
export const checkableWorkloads: ReadonlyMap<string, CheckableWorkload> = new Map(
  [...objectWorkloads, ...transactionWorkloads, ...propertyWorkloads].map((workload) => [workload.name, workload]),
);

/**
 * Maps the workloads of ftest's own runs to the workload that checks them against a model. Runs of other workloads use
 * their own checkers.
 */
const workloadsOfRuns: ReadonlyMap<string, string> = new Map([
  ['register', 'cas-register'],
  ['list-append', 'list-append'],
  ['rw-register', 'rw-register'],
]);

export const workloadOfRun = (name: string): string | undefined => workloadsOfRuns.get(name);

/**
 * Parses a comma-separated list of model names. Throws BadInput, with suggestions, if a name is unknown or the models
 * cannot be combined.
 */
export function modelsNamed(text: string): readonly string[] {
  const names = text.split(',').map((name) => name.trim());
  const objectModelNames = consistencyModels.map(({ name }) => name);
  const knownModels = [...new Set([...objectModelNames, ...transactionModels])];
  for (const name of names) {
    if (knownModels.includes(name)) continue;
    const isWorkload = checkableWorkloads.has(name);
    throw BadInput.unknownName(
      isWorkload
        ? `${name} is a workload, not a model: use --workload ${name}`
        : unknownName('model', name, knownModels),
    );
  }
  const objectModel = names.find((name) => !transactionModels.includes(name));
  if (objectModel === undefined || names.length === 1) return names;
  throw BadInput.conflict(
    `the object model ${objectModel} cannot be combined with other models: pass --model one object model, or several transactional models`,
  );
}

/** Custom workloads, by name. */
export type CustomWorkloads = ReadonlyMap<string, CheckableWorkload>;
const noCustomWorkloads: CustomWorkloads = new Map();

/** Returns the names of the workloads that support all of `models`. */
export const workloadsOf = (models: readonly string[], custom = noCustomWorkloads): readonly string[] =>
  [...checkableWorkloads.values(), ...custom.values()]
    .filter((workload) => models.every((model) => workload.models.includes(model)))
    .map(({ name }) => name);

/**
 * Creates the checker for a workload. Throws BadInput if the name is unknown, or if a model or option does not apply to
 * the workload.
 */
export function createChecker(
  name: string,
  models: readonly string[],
  facts: SuppliedFacts,
  custom = noCustomWorkloads,
): HistoryChecker {
  const workload = checkableWorkloads.get(name) ?? custom.get(name);
  if (workload === undefined) throw BadInput.unknownName(unknownName('workload', name, workloadsOf(models, custom)));
  const unsupported = models.filter((model) => !workload.models.includes(model));
  if (unsupported.length > 0) {
    const noun = unsupported.length > 1 ? 'models' : 'model';
    const advice =
      workload.models.length === 0
        ? ', which defines its own properties: omit --model'
        : `, only to ${workloadsOf(models, custom).join(', ')}`;
    throw BadInput.unsupported(
      `the ${noun} ${unsupported.join(', ')} cannot be applied to the workload ${name}${advice}`,
    );
  }
  const { objects, transactions, properties = {}, spelling = 'flags' } = facts;
  checkOptions(Object.keys({ ...objects, ...transactions, ...properties }), name, spelling);
  return workload.createChecker(models, facts);
}

/**
 * Creates the checker for a history. If the history has no real-time order, as in session formats, the default becomes
 * the strongest model that does not need one.
 */
export function createCheckerFor(
  history: History,
  name: string,
  models: readonly string[],
  facts: SuppliedFacts,
  custom = noCustomWorkloads,
): HistoryChecker {
  const checker = createChecker(name, models, facts, custom);
  if (history.realTime || !checker.realTime) return checker;
  const weakerModel = modelsWithoutRealTime[(checkableWorkloads.get(name) ?? custom.get(name)!).kind];
  if (models.length === 0 && weakerModel !== undefined) return createChecker(name, [weakerModel], facts, custom);
  const subject = checker.model ?? `the workload ${name}`;
  const advice = weakerModel === undefined ? '' : `: use the model ${weakerModel} instead`;
  throw BadInput.unsupported(
    `${subject} needs real-time order, but the history does not record when its ops began${advice}`,
  );
}

/** For each kind of workload, the strongest model that ignores real-time order. */
const modelsWithoutRealTime = {
  object: 'sequential',
  transactions: 'strong-session-serializable',
  classic: undefined,
} as const;
