/** Infers a history's workload from its ops. */
import { isBankHistory } from '../checkers/properties/bank.ts';
import { isFinal } from '../checkers/properties/final-round.ts';
import { properties } from '../checkers/properties/index.ts';
import { BadInput, type BadInputCode } from '../harness/diagnostics/bad-input.ts';
import { displayText, withArticle } from '../history/display.ts';
import { type History, okCode } from '../history/history.ts';
import { fsOf, isWithin } from '../history/invoked-fs.ts';
import { isArray, nameOf, type Value, ValueSet, valueKey } from '../history/value.ts';
import { checkableWorkloads, workloadsOf } from './workloads.ts';

/**
 * Infers the workload from the ops, among the workloads that support `models`. Returns null if there are no client ops.
 * `file` is the history's name in messages. Linear.
 *
 * @throws BadInput if the workload is ambiguous or unsupported
 */
export function findWorkload(history: History, models: readonly string[], file: string): string | null {
  const fs = fsOf(history);
  if (fs.length === 0) return null;
  const supported = workloadsOf(models);
  const inferred = recognizedWorkload(history, fs, supported) ?? onlyCandidate(fs, supported);
  if (inferred !== undefined && supported.includes(inferred)) return inferred;
  const { message, code } = inferenceError(history, fs, models, inferred);
  throw new BadInput(`${file}: ${message}`, { code });
}

function recognizedWorkload(history: History, fs: readonly string[], supported: readonly string[]): string | undefined {
  const property = properties.find(({ recognizes }) => recognizes?.(fs, history));
  if (property !== undefined) return property.name;
  const hasAny = (...names: readonly string[]): boolean => names.some((name) => fs.includes(name));
  if (isWithin(fs, ['init', 'txn']) && hasAny('txn') && hasRowOps(history, hasAny('init'))) return 'closed-predicate';
  if (isWithin(fs, ['txn'])) return transactionWorkload(history, supported);
  if (isWithin(fs, ['read', 'write', 'cas']) && hasAny('write', 'cas')) {
    if (microFsOf(history).length > 0 || writesAccumulate(history)) return undefined;
    return hasAny('cas') ? 'cas-register' : 'register';
  }
  if (isWithin(fs, ['acquire', 'lock', 'release', 'unlock'])) return 'mutex';
  if (isWithin(fs, ['enqueue', 'dequeue'])) return 'queue';
  if (isWithin(fs, ['push', 'pop'])) return 'stack';
  if (isWithin(fs, ['get', 'put', 'append']) && hasAny('put', 'append')) return 'kv';
  if (isWithin(fs, ['add', 'remove', 'contains', 'read']) && hasAny('remove', 'contains')) return 'set';
  if (isWithin(fs, ['add', 'read', ...counterFs]) && hasAny(...counterFs)) return 'counter';
  if (isBankHistory(history)) return 'bank';
  if (!isWithin(fs, ['add', 'read']) || !hasAny('add')) return undefined;
  const kind = setOrCounter(history);
  if (kind === undefined || !hasFinalReads(history)) return kind;
  return kind === 'set' ? 'g-set' : 'pn-counter';
}

/**
 * Infers the workload of transactions. Appends imply list-append. Reads and writes imply rw-register if each value is
 * written once per key, as Elle's inference requires. Otherwise they are checked as one multi-register object, provided
 * that it supports the requested models.
 */
function transactionWorkload(history: History, supported: readonly string[]): string | undefined {
  const micro = microFsOf(history);
  if (isWithin(micro, ['r', 'read', 'append']) && micro.includes('append')) return 'list-append';
  if (!isWithin(micro, readsAndWrites)) return undefined;
  // Read-only transactions that return only lists or nil can be treated as list-append.
  if (!micro.includes('w') && !micro.includes('write') && !readsScalars(history)) return 'list-append';
  if (!supported.includes('multi-register')) return 'rw-register';
  const suitsElle = supported.includes('rw-register') && isWithin(micro, ['r', 'w']) && hasUniqueWrites(history);
  return suitsElle ? 'rw-register' : 'multi-register';
}

/** Whether the micro-ops are those of Elle's closed-predicate workload, and not only those of registers. */
function hasRowOps(history: History, hasInit: boolean): boolean {
  const micro = microFsOf(history);
  return isWithin(micro, ['r', 'w', 'rp', 'insert', 'delete']) && (hasInit || micro.includes('rp'));
}

/** Whether any read in a transaction returned something other than nil or a collection. */
function readsScalars(history: History): boolean {
  for (const line of history.clientInvocations()) {
    const completion = history.completionOf(line);
    const value = completion < 0 ? null : history.value(completion);
    for (const micro of isArray(value) ? value : []) {
      const inferred = isArray(micro) ? (micro[2] ?? null) : null;
      if (inferred !== null && !isCollection(inferred)) return true;
    }
  }
  return false;
}

/** Whether there is at least one write and no value is written to a key twice. */
function hasUniqueWrites(history: History): boolean {
  const written = new Set<string>();
  for (const line of history.clientInvocations()) {
    const value = history.value(line);
    for (const micro of isArray(value) ? value : []) {
      if (!isArray(micro) || nameOf(micro[0]) !== 'w') continue;
      const write = valueKey(micro.slice(1, 3));
      if (written.has(write)) return false;
      written.add(write);
    }
  }
  return written.size > 0;
}

/** Whether reads return collections although no write does, which means that writes accumulate. */
function writesAccumulate(history: History): boolean {
  if (!history.hasCompounds) return false;
  let readsCollections = false;
  for (const line of history.clientInvocations()) {
    if (history.f(line) === 'write' && isCollection(history.value(line))) return false;
    const completion = history.f(line) === 'read' ? history.completionOf(line) : -1;
    readsCollections ||=
      completion >= 0 && history.types[completion] === okCode && isCollection(history.value(completion));
  }
  return readsCollections;
}

/** Whether any read is marked as final, as in Maelstrom. The other reads may then be stale. */
const hasFinalReads = (history: History): boolean =>
  history.hasExtras && history.clientInvocations().some((line) => isFinal(history, line));

/** Ops that only counters have. */
const counterFs = ['inc', 'increment', 'dec', 'decrement'];

const readsAndWrites = ['r', 'read', 'w', 'write'];

/** Returns the sorted names of the micro-ops in values such as `[["r", 1, null], ["append", 2, 5]]`. */
function microFsOf(history: History): readonly string[] {
  if (!history.hasCompounds) return [];
  const { packed } = history;
  if (packed !== undefined) return ['r', 'w'].filter((_, isWrite) => packed.isWrite.includes(isWrite));
  const names = new Set<string>();
  for (const line of history.clientInvocations()) {
    const value = history.value(line);
    if (!isArray(value)) continue;
    for (const micro of value) {
      const name = isArray(micro) ? nameOf(micro[0]) : undefined;
      if (name !== undefined) names.add(name);
    }
  }
  return [...names].sort();
}

const isCollection = (value: Value): boolean => isArray(value) || value instanceof ValueSet;
const isNumber = (value: Value): boolean => typeof value === 'number' || typeof value === 'bigint';

/** Distinguishes sets from counters by their read results. Returns undefined if there are none or they are mixed. */
function setOrCounter(history: History): 'set' | 'counter' | undefined {
  let [collections, numbers, otherResults] = [0, 0, 0];
  for (const line of history.clientInvocations()) {
    const completion = history.completionOf(line);
    if (history.f(line) === 'add') {
      if (!isNumber(history.value(line))) otherResults++;
    } else if (completion >= 0 && history.types[completion] === okCode) {
      const value = history.value(completion);
      if (isCollection(value)) collections++;
      else if (isNumber(value)) numbers++;
    }
  }
  if (numbers > 0 && collections === 0 && otherResults === 0) return 'counter';
  return collections > 0 && numbers === 0 ? 'set' : undefined;
}

function inferenceError(
  history: History,
  fs: readonly string[],
  models: readonly string[],
  inferred: string | undefined,
): { readonly message: string; readonly code: BadInputCode } {
  const supported = workloadsOf(models);
  if (inferred === undefined && fs.includes('txn') && fs.length === 1) {
    const micro = microFsOf(history);
    if (micro.length > 0 && isWithin(micro, ['send', 'poll'])) {
      const message = `the transactions consist of ${formatNames(micro)}, as in a Kafka log: use --workload kafka${models.length > 0 ? ' without --model' : ''}`;
      return { message, code: 'missing-value' };
    }
    const message = `the transactions consist of ${formatNames(micro)}, but only reads and writes, or reads and appends, can be checked`;
    return { message, code: 'unsupported' };
  }
  const prefix = `the ops are ${formatNames(fs)}`;
  if (inferred !== undefined && fs.includes('txn') && models.includes('causal')) {
    const message = `${prefix}, but the model causal checks single reads and writes: use --model strong-session-causal, or --model causal-cerone to ignore process order`;
    return { message, code: 'unsupported' };
  }
  if (inferred !== undefined) {
    const message = `${prefix}, which indicates ${withArticle(inferred)} workload, but the model ${models.join(', ')} supports only ${supported.join(', ')}`;
    return { message, code: 'unsupported' };
  }
  const candidates = candidatesOf(fs, supported);
  if (candidates.length === 0) {
    const message = `${prefix}, which match no workload: rename them to a workload's ops (such as read and write, enqueue and dequeue, or add and read), or define a custom model`;
    return { message, code: 'invalid-history' };
  }
  const message = `${prefix}, which is not enough to infer the workload: use --workload ${candidates.join(' or ')}`;
  return { message, code: 'missing-value' };
}

/** Returns the workloads that support all of `fs`. */
const candidatesOf = (fs: readonly string[], supported: readonly string[]): readonly string[] =>
  supported.filter((name) => {
    const workloadFs = checkableWorkloads.get(name)!.fs;
    return workloadFs.length > 0 && isWithin(fs, workloadFs);
  });

/** Returns the only workload that supports `fs`. Transactions are excluded, because their micro-ops identify them. */
function onlyCandidate(fs: readonly string[], supported: readonly string[]): string | undefined {
  const [only, ...otherResults] = fs.includes('txn') ? [] : candidatesOf(fs, supported);
  return otherResults.length === 0 ? only : undefined;
}

const namesMax = 10;

/** Formats names as `read, write and cas` on one line, truncating long names and long lists. */
function formatNames(names: readonly string[]): string {
  const shown = names.slice(0, namesMax).map((name) => displayText(name.length > 40 ? `${name.slice(0, 39)}…` : name));
  if (names.length > namesMax) return `${shown.join(', ')} and ${names.length - namesMax} more`;
  return shown.length < 2 ? (shown[0] ?? 'nothing') : `${shown.slice(0, -1).join(', ')} and ${shown.at(-1)}`;
}
