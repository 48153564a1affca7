/** Everything that `ftest check` can judge, and what it can be held to. */

import { BadInput } from '../harness/diagnostics/bad-input.ts';
import { unknownName } from '../harness/diagnostics/did-you-mean.ts';
import type { History } from '../history/history.ts';
import type { Given, Judge, JudgedWorkload } from './judge.ts';
import { consistencyModels, objectWorkloads } from './object-workloads.ts';
import { checkOptions } from './options.ts';
import { classicWorkloads } from './property-workloads.ts';
import { transactionModels, transactionWorkloads } from './transaction-workloads.ts';

/** All that --workload can name. */
export const judgedWorkloads: ReadonlyMap<string, JudgedWorkload> = new Map(
  [...objectWorkloads, ...transactionWorkloads, ...classicWorkloads].map((workload) => [workload.name, workload]),
);

/**
 * The workloads of ftest's own runs that are judged by one model, under this name; the others are judged by the
 * checkers of the run.
 */
const workloadsOfRuns: ReadonlyMap<string, string> = new Map([
  ['register', 'cas-register'],
  ['list-append', 'list-append'],
  ['rw-register', 'rw-register'],
]);

export const workloadOfRun = (name: string): string | undefined => workloadsOfRuns.get(name);

/**
 * The names that the text has, with commas between. Refuses unknown ones, with the near matches, and those that do not
 * go together.
 */
export function modelsNamed(text: string): readonly string[] {
  const names = text.split(',').map((name) => name.trim());
  const ofObjects = consistencyModels.map(({ name }) => name);
  const known = [...new Set([...ofObjects, ...transactionModels])];
  for (const name of names) {
    if (known.includes(name)) continue;
    const isWorkload = judgedWorkloads.has(name);
    throw new BadInput(
      isWorkload ? `${name} is no model but a workload: give --workload ${name}` : unknownName('model', name, known),
    );
  }
  const alone = names.find((name) => !transactionModels.includes(name));
  if (alone === undefined || names.length === 1) return names;
  throw new BadInput(`--model takes several models of transactions, or one of objects; ${alone} is one of objects`);
}

/** By name, workloads of the user's own. */
export type OwnJudged = ReadonlyMap<string, JudgedWorkload>;
const none: OwnJudged = new Map();

/** The names of the workloads that can be held to these models; without models, all. */
export const workloadsOf = (models: readonly string[], own = none): readonly string[] =>
  [...judgedWorkloads.values(), ...own.values()]
    .filter((workload) => models.every((model) => workload.models.includes(model)))
    .map(({ name }) => name);

/**
 * Refuses an unknown name, with the near matches, what cannot be held to these models, and what is given of other
 * workloads.
 */
export function judgeOf(name: string, models: readonly string[], given: Given, own = none): Judge {
  const workload = judgedWorkloads.get(name) ?? own.get(name);
  if (workload === undefined) throw new BadInput(unknownName('workload', name, workloadsOf(models, own)));
  const others = models.filter((model) => !workload.models.includes(model));
  if (others.length > 0) {
    const plural = others.length > 1 ? 'models' : 'model';
    const why =
      workload.models.length === 0
        ? ': it says itself what must hold; leave out --model'
        : `, only ${workloadsOf(models, own).join(', ')}`;
    throw new BadInput(`the ${plural} ${others.join(', ')} cannot judge the workload ${name}${why}`);
  }
  const { objects, transactions, properties = {}, spelling = 'flags' } = given;
  checkOptions(Object.keys({ ...objects, ...transactions, ...properties }), name, spelling);
  return workload.judge(models, given);
}

/**
 * The judge of a history. Where its lines do not say what came first, as of sessions, it is held to the strongest model
 * that does not ask for that, unless others are named.
 */
export function judgeFor(history: History, name: string, models: readonly string[], given: Given, own = none): Judge {
  const judge = judgeOf(name, models, given, own);
  if (history.realTime || !judge.realTime) return judge;
  const weaker = withoutRealTime[(judgedWorkloads.get(name) ?? own.get(name)!).kind];
  if (models.length === 0 && weaker !== undefined) return judgeOf(name, [weaker], given, own);
  const what = judge.model ?? `the workload ${name}`;
  const instead = weaker === undefined ? '' : `: ${weaker} does not need it`;
  throw new BadInput(`${what} asks which op came first, and the history does not say when its ops began${instead}`);
}

/** The strongest model that does not heed which op of one process came before which of another. */
const withoutRealTime = {
  object: 'sequential',
  transactions: 'strong-session-serializable',
  classic: undefined,
} as const;
