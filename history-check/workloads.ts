/** The registry of workloads and consistency models for `ftest check`. */
import { BadInput } from '../harness/diagnostics/bad-input.ts';
import { unknownName } from '../harness/diagnostics/did-you-mean.ts';
import type { History } from '../history/history.ts';
import type { Judge, JudgedWorkload, SuppliedFacts } from './judge.ts';
import { consistencyModels, objectWorkloads } from './object-workloads.ts';
import { checkOptions } from './options.ts';
import { propertyWorkloads } from './property-workloads.ts';
import { transactionModels, transactionWorkloads } from './transaction-workloads.ts';

/** The built-in workloads that `--workload` accepts. */
export const judgedWorkloads: ReadonlyMap<string, JudgedWorkload> = new Map(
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
  const ofObjects = consistencyModels.map(({ name }) => name);
  const known = [...new Set([...ofObjects, ...transactionModels])];
  for (const name of names) {
    if (known.includes(name)) continue;
    const isWorkload = judgedWorkloads.has(name);
    throw new BadInput(
      isWorkload ? `${name} is a workload, not a model: use --workload ${name}` : unknownName('model', name, known),
      { code: 'unknown-name' },
    );
  }
  const alone = names.find((name) => !transactionModels.includes(name));
  if (alone === undefined || names.length === 1) return names;
  throw new BadInput(
    `the object model ${alone} cannot be combined with other models: pass --model one object model, or several transactional models`,
    { code: 'conflict' },
  );
}

/** Custom workloads, by name. */
export type CustomWorkloads = ReadonlyMap<string, JudgedWorkload>;
const none: CustomWorkloads = new Map();

/** Returns the names of the workloads that support all of `models`. */
export const workloadsOf = (models: readonly string[], own = none): readonly string[] =>
  [...judgedWorkloads.values(), ...own.values()]
    .filter((workload) => models.every((model) => workload.models.includes(model)))
    .map(({ name }) => name);

/**
 * Creates the judge for a workload. Throws BadInput if the name is unknown, or if a model or option does not apply to
 * the workload.
 */
export function judgeOf(name: string, models: readonly string[], given: SuppliedFacts, own = none): Judge {
  const workload = judgedWorkloads.get(name) ?? own.get(name);
  if (workload === undefined)
    throw new BadInput(unknownName('workload', name, workloadsOf(models, own)), { code: 'unknown-name' });
  const others = models.filter((model) => !workload.models.includes(model));
  if (others.length > 0) {
    const plural = others.length > 1 ? 'models' : 'model';
    const why =
      workload.models.length === 0
        ? ', which defines its own properties: omit --model'
        : `, only to ${workloadsOf(models, own).join(', ')}`;
    throw new BadInput(`the ${plural} ${others.join(', ')} cannot be applied to the workload ${name}${why}`, {
      code: 'unsupported',
    });
  }
  const { objects, transactions, properties = {}, spelling = 'flags' } = given;
  checkOptions(Object.keys({ ...objects, ...transactions, ...properties }), name, spelling);
  return workload.judge(models, given);
}

/**
 * Creates the judge for a history. If the history has no real-time order, as in session formats, the default becomes
 * the strongest model that does not need one.
 */
export function judgeFor(
  history: History,
  name: string,
  models: readonly string[],
  given: SuppliedFacts,
  own = none,
): Judge {
  const judge = judgeOf(name, models, given, own);
  if (history.realTime || !judge.realTime) return judge;
  const weaker = withoutRealTime[(judgedWorkloads.get(name) ?? own.get(name)!).kind];
  if (models.length === 0 && weaker !== undefined) return judgeOf(name, [weaker], given, own);
  const what = judge.model ?? `the workload ${name}`;
  const instead = weaker === undefined ? '' : `: use the model ${weaker} instead`;
  throw new BadInput(`${what} needs real-time order, but the history does not record when its ops began${instead}`, {
    code: 'unsupported',
  });
}

/** For each kind of workload, the strongest model that ignores real-time order. */
const withoutRealTime = {
  object: 'sequential',
  transactions: 'strong-session-serializable',
  classic: undefined,
} as const;
