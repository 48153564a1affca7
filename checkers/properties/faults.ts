import type { History } from '../../history/history.ts';
import { fieldOf, formatValue, isPlainMap, type Value } from '../../history/value.ts';
import { armsFailpoint, inverses } from '../../node-contract/fault.ts';
import type { Verdict } from '../checker.ts';

/** A requested nemesis and the `f` values of its ops. */
export interface RequestedNemesis {
  readonly name: string;
  readonly faults: readonly string[];
  /** The target's triggers. If there are any, a fault must hit a node at one of them. */
  readonly triggers?: readonly string[];
}

export interface FaultsVerdict extends Verdict {
  /** The number of injected faults by `f`, in order of first appearance. */
  readonly faults: Readonly<Record<string, number>>;
}

/** An inverse starts no fault, and `settle` only waits. */
const startsFault = (f: string): boolean => f !== 'settle' && !Object.hasOwn(inverses, f);

/**
 * Counts the injected faults by `f`. A nemesis op has an invocation line and a completion line. It counts on
 * completion, unless it has an error or affected nothing, for example because the nodes were already down. Once failpoints
 * are disarmed, only those that have fired count.
 *
 * @param beforeLine Only the faults that began before this line count.
 */
export function countFaults(history: History, beforeLine = history.length): Record<string, number> {
  const counts: Record<string, number> = {};
  let armed: string[] = [];
  const count = (f: string): void => {
    counts[f] = (counts[f] ?? 0) + 1;
  };
  let invocation: number | undefined;
  for (const line of history.nemesisLines()) {
    const f = history.f(line);
    if (f === 'phase') continue;
    if (line >= beforeLine && invocation === undefined) break;
    if (invocation === undefined || history.f(invocation) !== f) {
      invocation = line;
      continue;
    }
    invocation = undefined;
    const value = history.value(line);
    const hits = f === 'restore-calls' ? fieldOf(value, 'hits') : undefined;
    if (Array.isArray(hits)) {
      armed = [];
      for (const hit of hits) count(String(fieldOf(hit, 'f')));
    }
    if (!isInjectedFault(f, value, history.error(line))) continue;
    if (armsFailpoint(f)) armed.push(f);
    else count(f);
  }
  armed.forEach(count);
  return counts;
}

/** Whether a completed nemesis op injected a fault. It did not if it failed or affected nothing. */
export const isInjectedFault = (f: string, value: Value, error: Value | undefined): boolean =>
  startsFault(f) && error === undefined && !affectedNothing(value);

/** The fields that list what a fault affected. An empty one means that the fault had no effect. */
const affectedFields = ['nodes', 'cut', 'links', 'deltaMs', 'partsPerMillion'];

function affectedNothing(value: Value): boolean {
  if (!isPlainMap(value)) return false;
  return affectedFields.some((field) => {
    const affected = value[field];
    return typeof affected === 'object' && affected !== null && Object.keys(affected).length === 0;
  });
}

/**
 * Returns the faults that prove that a nemesis was active: the fault with the nemesis's name if there is one, and
 * otherwise all of its faults.
 */
export const characteristicFaults = ({ name, faults }: RequestedNemesis): readonly string[] =>
  faults.includes(name) ? [name] : faults;

/** Checks that every requested nemesis injected a fault. Otherwise the verdict is unknown. */
export function faultsHappened(history: History, requested: readonly RequestedNemesis[]): FaultsVerdict {
  const faults = countFaults(history);
  const inactive = requested
    .filter((nemesis) => !characteristicFaults(nemesis).some((f) => (faults[f] ?? 0) > 0))
    .map(({ name }) => name);
  if (inactive.length > 0) {
    const names = inactive.join(' and ');
    const missing = requested.filter(({ name }) => inactive.includes(name)).flatMap(characteristicFaults);
    const errorClause = errorOf(history, missing) || unreachedCallOf(history, missing);
    return {
      valid: 'unknown',
      reason: `no ${names} fault was injected${errorClause}, so that fault was not tested`,
      faults,
    };
  }
  const [faultWithoutHits] = [...hitsOf(history)].find(([, hits]) => hits === 0) ?? [];
  if (faultWithoutHits !== undefined) {
    const reason = `no ${faultWithoutHits} fault hit a connection, so that fault was not tested: run longer, or aim it at nodes that call each other on a declared port`;
    return { valid: 'unknown', reason, faults };
  }
  const failedCalls = failedOperationCalls(history);
  if (failedCalls !== undefined) {
    const reason = `no call of an operation succeeded, so that fault was not tested: ${String(failedCalls.operation)} failed on ${String(failedCalls.node)} with "${String(failedCalls.error)}"`;
    return { valid: 'unknown', reason, faults };
  }
  const untriggered = requested.find((nemesis) => !firedAtTrigger(history, nemesis));
  if (untriggered === undefined) return { valid: true, faults };
  const reason = `no ${untriggered.name} fault hit a node at the trigger ${untriggered.triggers?.join(' or ')}`;
  return { valid: 'unknown', reason, faults };
}

/** Sums the connections that each kind of fault affected, which the completion of its inverse reports. */
function hitsOf(history: History): ReadonlyMap<string, number> {
  const sums = new Map<string, number>();
  for (const line of history.nemesisLines()) {
    const value = history.value(line);
    if (history.f(line) !== 'restore-packets' || !isPlainMap(value) || value.hits === undefined) continue;
    for (const [f, hits] of Object.entries(value.hits ?? {})) sums.set(f, (sums.get(f) ?? 0) + Number(hits));
  }
  return sums;
}

/** Returns the counts of one node's calls if every call of the target's operations failed while its node was up. */
function failedOperationCalls(history: History): Readonly<Record<string, Value>> | undefined {
  const calls = [...history.nemesisLines()].flatMap((line) => {
    const value = history.value(line);
    const hasCalls = history.f(line) === 'end-operations' && isPlainMap(value) && Array.isArray(value.calls);
    return hasCalls ? (value.calls as readonly Readonly<Record<string, Value>>[]) : [];
  });
  return calls.every(({ ok, interrupted }) => ok === 0 && interrupted === 0) ? calls[0] : undefined;
}

/** Returns the first error of any of these faults in parentheses, or an empty string. */
function errorOf(history: History, faults: readonly string[]): string {
  for (const line of history.nemesisLines()) {
    const error = history.error(line);
    if (error !== undefined && faults.includes(history.f(line))) return ` (${formatText(error)})`;
  }
  return '';
}

/** Names the first failpoint of these faults in parentheses, or returns an empty string. */
function unreachedCallOf(history: History, faults: readonly string[]): string {
  const line = history
    .nemesisLines()
    .find((each) => armsFailpoint(history.f(each)) && faults.includes(history.f(each)));
  if (line === undefined) return '';
  return ` (no system call reached the failpoint in "${String(fieldOf(history.value(line), 'call'))}")`;
}

const formatText = (error: Value): string => (typeof error === 'string' ? error : formatValue(error));

/** Whether a fault fired at one of the nemesis's triggers, which the fault's completion line lists. */
function firedAtTrigger(history: History, nemesis: RequestedNemesis): boolean {
  const { triggers = [] } = nemesis;
  const faultFs = characteristicFaults(nemesis);
  if (triggers.length === 0) return true;
  for (const line of history.nemesisLines()) {
    if (!faultFs.includes(history.f(line))) continue;
    const value = history.value(line);
    if (
      isPlainMap(value) &&
      Array.isArray(value.moments) &&
      value.moments.some((name) => triggers.includes(String(name)))
    )
      return true;
  }
  return false;
}
