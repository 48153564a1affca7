/** What a target promises, held against the faults that really happened. */
import type { Verdict } from '../../checkers/checker.ts';
import type { History } from '../../history/history.ts';
import type { Guarantee, NodeSystem } from '../../protocol/system.ts';
import { durabilityFaults, type Fault, faultNames } from '../fault.ts';
import { scheduledFaults } from '../schedule/scheduled-faults.ts';
import { budgetOf, type TestSpec } from '../spec.ts';

/** A guarantee of a system that may lose an unacknowledged transaction after others have read it. */
export interface LossyGuarantee extends Guarantee {
  /** Anomalies that such a loss causes. If one appears in a run with faults, `still` does not apply. */
  readonly signsOfLoss?: readonly string[];
}

/** All but those that no node can notice. */
const noticedFaults = faultNames.filter((name) => !['truncate', 'ignored-fsync'].includes(name));

/**
 * Whether a violation of `property` lies outside what the promises cover: they speak of the property, but none of
 * them holds under all the kinds of fault that happened. Of a property that no promise mentions no limit is stated.
 */
export function isStatedLimit(promises: readonly Guarantee[], property: string, faults: Iterable<string>): boolean {
  const spoken = promises.filter((promise) => promise.property === property);
  const happened = [...faults];
  const isCovered = (under: Guarantee['under'], fault: string): boolean =>
    under === 'all' ? !durabilityFaults.has(fault) : under.includes(fault === 'upgrade' ? 'kill' : fault);
  const covers = ({ under }: Guarantee): boolean =>
    under !== 'never' && happened.every((fault) => isCovered(under, fault));
  return spoken.length > 0 && !spoken.some(covers);
}

/**
 * The promises of a system under the options and the faults of a spec. Where it stands damage to disks, what holds under all faults holds
 * under these too, as long as the damage keeps to the budget.
 */
export function promisesWithin(
  system: NodeSystem,
  options: Readonly<Record<string, string>>,
  spec: TestSpec,
): readonly Guarantee[] {
  const promises = system.promisesWith?.(options) ?? system.promises;
  if (!system.standsDamage || budgetOf(spec) === 'none' || !keepsToMinority(spec)) return promises;
  return promises.map((promise) => (promise.under === 'all' ? { ...promise, under: noticedFaults } : promise));
}

/**
 * Whether the disks of a minority at most are damaged. Of two nodes none is one, and nemeses beside a schedule would choose
 * another.
 */
function keepsToMinority(spec: TestSpec): boolean {
  const damaged = scheduledFaults(spec)?.damagedMax ?? 0;
  return damaged === 0 ? spec.nodes > 2 : spec.nemesis.length === 0 && damaged * 2 < spec.nodes;
}

/** The promises as they are for a run: drift that has kept to their bounds excuses nothing. */
export function promisesUnderDrift(promises: readonly Guarantee[], history: History): readonly Guarantee[] {
  if (promises.every(({ driftPpmMax }) => driftPpmMax === undefined)) return promises;
  let [slowest, fastest] = [0, 0];
  for (const line of history.nemesisLines()) {
    if (history.f(line) !== 'drift') continue;
    const { partsPerMillion } = history.value(line) as unknown as Extract<Fault, { readonly f: 'drift' }>;
    const rates = Object.values(partsPerMillion);
    [slowest, fastest] = [Math.min(slowest, ...rates), Math.max(fastest, ...rates)];
  }
  return promises.map((promise) => {
    const { under, driftPpmMax = -1 } = promise;
    return typeof under === 'string' || fastest - slowest > driftPpmMax
      ? promise
      : { ...promise, under: [...under, 'drift'] };
  });
}

/** By choice of one option, such as `acks=1`, the promises that differ from those without it. */
export function promisesByChoice({
  options = [],
  promises,
  promisesWith,
}: NodeSystem): ReadonlyMap<string, readonly Guarantee[]> {
  const usual = new Set(promises.map((promise) => JSON.stringify(promise)));
  const differing = (name: string, value: string): readonly Guarantee[] =>
    promisesWith?.({ [name]: value }).filter((promise) => !usual.has(JSON.stringify(promise))) ?? [];
  const all = options.flatMap(({ name, values }) =>
    values.map((value) => [`${name}=${value}`, differing(name, value)] as const),
  );
  return new Map(all.filter(([, some]) => some.length > 0));
}

/** In words, why what was violated need never have held; nothing of what holds under some faults. */
export const reasonsNeverPromised = (
  promises: readonly Guarantee[],
  verdicts: Readonly<Record<string, Verdict>>,
): readonly string[] => [
  ...new Set(
    promises.flatMap(({ property, under, except }) =>
      under === 'never' && except !== undefined && verdicts[property]?.valid === false ? [except] : [],
    ),
  ),
];

/** `bug` when one is switched on; `limit` when every violation is a stated limit of the target; else null. */
export function expectedOutcome(
  bug: string | null,
  promises: readonly LossyGuarantee[],
  verdicts: Readonly<Record<string, Verdict>>,
  faults: Iterable<string>,
): 'bug' | 'limit' | null {
  if (bug !== null) return 'bug';
  const violated = Object.keys(verdicts).filter((name) => verdicts[name]?.valid === false);
  const happened = [...faults];
  const ruledOut = (name: string): readonly unknown[] => [verdicts[name]?.not, verdicts[name]?.alsoNot].flat();
  const weaker = promises.flatMap(({ property, still, signsOfLoss = [] }) => {
    if (still === undefined || !ruledOut(property).includes(still.model)) return [];
    const anomalies: readonly unknown[] = [verdicts[property]?.anomalies].flat();
    return [{ property, under: signsOfLoss.some((sign) => anomalies.includes(sign)) ? [] : still.under }];
  });
  const limits =
    violated.length > 0 && violated.every((name) => isStatedLimit([...promises, ...weaker], name, happened));
  return limits ? 'limit' : null;
}
