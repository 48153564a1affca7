/** Normalizes and validates a history for the checkers. */

import { validateUnnamedClient } from '../history/clients.ts';
import { validateCompletions, validatePairing } from '../history/completions.ts';
import { withZeroReads } from '../history/formats/sessions.ts';
import { unreadInitial } from '../history/gaps.ts';
import type { History } from '../history/history.ts';
import { isIndependent, splitIndependent } from '../history/independent.ts';
import { withInvocations } from '../history/invocations.ts';
import { fsOf } from '../history/invoked-fs.ts';
import { HistoryError } from '../history/malformed.ts';
import { withMicroOps } from '../history/micro-ops.ts';
import { MisplacedValues } from '../history/misplaced-values.ts';
import { withNormalizedResponses } from '../history/responses.ts';
import { isArray, nameOf, type Value } from '../history/value.ts';
import { eventualWorkloads, withFinalReadsInferred } from './final-reads.ts';
import { withKnownOps } from './op-names.ts';
import { checkableWorkloads, workloadsOf } from './workloads.ts';

export interface PrepareOptions {
  /** The name of the history in messages. */
  readonly file?: string;
  /** The initial value that the caller specified. */
  readonly initial?: Value | undefined;
  /** The consistency models that the caller specified. */
  readonly models?: readonly string[] | undefined;
}

/**
 * Normalizes a history's ops (see `normalized`) and splits `[key value]` tuples. `workload` is the name or the model
 * that the caller specified. Linear.
 *
 * @throws HistoryError if the lines are inconsistent or need a checker that ftest lacks
 */
export function prepared(
  recorded: History,
  workload: string | OpNames | undefined,
  { file = 'history', initial, models = [] }: PrepareOptions = {},
): History {
  const normalHistory = normalized(withInitial(recorded, initial), workload, file);
  const split = isIndependent(normalHistory) ? splitIndependent(normalHistory) : normalHistory;
  const objects = workload === undefined ? asRegistersFor(models, split, initial) : split;
  // A custom model or checker defines the meaning of its ops and fields.
  const isCustom =
    workload !== undefined && !(typeof workload === 'string' && checkableWorkloads.get(workload)?.fs.length);
  const allowsPredicates = workload === undefined ? fsOf(objects).includes('txn') : workload === 'closed-predicate';
  if (!isCustom && !allowsPredicates) rejectPredicateReads(objects, file);
  validateCompletions(objects, file);
  if (isCustom) return objects;
  const withFinalReads = eventualWorkloads.has(workload as string) ? withFinalReadsInferred(objects) : objects;
  return objects.hasExtras ? withFinalReads.withGaps(new MisplacedValues().add(objects).gaps) : withFinalReads;
}

/**
 * Treats get and put as read and write if the models support registers but not key-value stores. A store that returns
 * "" for a missing key is left unchanged unless the caller specified the initial value, because registers start as nil.
 */
function asRegistersFor(models: readonly string[], history: History, initial: Value | undefined): History {
  const workloads = workloadsOf(models);
  if (!workloads.includes('register') || workloads.includes('kv')) return history;
  const returnsEmpty = (line: number): boolean =>
    history.f(line) === 'get' && history.completionOf(line) >= 0 && history.value(history.completionOf(line)) === '';
  if (initial === undefined && history.clientInvocations().some(returnsEmpty)) return history;
  return withKnownOps(history, knownOps('register'));
}

/** An initial value from the caller replaces what the file or its format says about it. */
function withInitial(history: History, initial: Value | undefined): History {
  if (initial === undefined) return history;
  const gaps = history.gaps.filter(({ reason }) => reason !== unreadInitial);
  return (initial === null ? history : withZeroReads(history)).revised({ gaps });
}

/** Converts op names, micro-ops, and responses to the forms that the checkers expect. */
export function normalized(recorded: History, workload: string | OpNames | undefined, file: string): History {
  validateUnnamedClient(recorded, file);
  const paired = withInvocations(recorded);
  validatePairing(paired, file);
  return withNormalizedResponses(withMicroOps(withKnownOps(paired, knownOps(workload))));
}

/** A model or workload that declares its op names. */
export interface OpNames {
  readonly fs: readonly string[];
}

function knownOps(workload: string | OpNames | undefined): readonly (readonly string[])[] {
  const definition = typeof workload === 'string' ? checkableWorkloads.get(workload) : workload;
  if (definition !== undefined) return [definition.fs];
  return [...checkableWorkloads.values()].map(({ fs }) => fs).filter((fs) => fs.length > 0);
}

/** Throws a HistoryError at the first predicate read `[:rp predicate result]`, which other checkers would misread. Linear. */
function rejectPredicateReads(history: History, file: string): void {
  if (!history.hasCompounds || history.packed !== undefined) return;
  for (const line of history.clientInvocations()) {
    const value = history.value(line);
    if (isArray(value) && value.some((micro) => isArray(micro) && nameOf(micro[0]) === 'rp')) {
      const message = 'predicate reads (rp) can be checked only in txn ops of the workload closed-predicate';
      throw new HistoryError(message, line, file, history.line(line));
    }
  }
}
