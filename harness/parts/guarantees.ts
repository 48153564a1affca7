/** Compares a target's guarantees with the faults that a run injected, to recognize known limitations. */
import type { Verdict } from '../../checkers/checker.ts';
import type { History } from '../../history/history.ts';
import type { Guarantee, NodeSystem } from '../../node-contract/system.ts';
import { budgetOf } from '../options/spec-options.ts';
import { scheduledFaults } from '../schedule/scheduled-faults.ts';
import { durabilityFaults, faultDescriptors, faultOpsOf, faultsWhere } from '../spec/fault.ts';
import type { TestSpec } from '../spec/spec.ts';

/** A guarantee of a system that may lose an unacknowledged transaction after others have read it. */
export interface LossyGuarantee extends Guarantee {
  /** Anomalies that such a loss causes. If one appears in a run with faults, `still` does not apply. */
  readonly signsOfLoss?: readonly string[];
}

/** All faults except the damage that nodes cannot detect. */
const detectableFaults = faultsWhere(({ loses }) => loses !== 'synced-silently');

/**
 * The guarantees for a property. `tasks` and `durable` look for losses as `set` does, and so have its guarantees by default. Without
 * those, writes are durable wherever they are linearizable. A store that is never linearizable must still keep its data.
 */
export function guaranteesOf(guarantees: readonly Guarantee[], property: string): readonly Guarantee[] {
  const own = guarantees.filter((guarantee) => guarantee.property === property);
  if (own.length > 0 || !['tasks', 'durable'].includes(property)) return own;
  const ofSet = guaranteesOf(guarantees, 'set');
  if (ofSet.length > 0 || property === 'tasks') return ofSet;
  return guaranteesOf(guarantees, 'linearizable').filter(({ under }) => under !== 'never');
}

function isCovered(under: 'all' | readonly string[], fault: string): boolean {
  if (under === 'all') return !durabilityFaults.has(fault);
  if (under.includes(fault === 'upgrade' ? 'kill' : fault)) return true;
  const coveredBy = faultDescriptors.get(fault)?.coveredBy ?? [];
  return coveredBy.length > 0 && coveredBy.every((broader) => under.includes(broader));
}

/**
 * Whether a violation of `property` is a known limitation: the target has guarantees for the property, but none of them
 * covers every injected fault. A property without any guarantee has no known limitations.
 */
export function isKnownLimitation(
  guarantees: readonly Guarantee[],
  property: string,
  faults: Iterable<string>,
): boolean {
  const relevant = guaranteesOf(guarantees, property);
  const injected = [...faults];
  const covers = ({ under }: Guarantee): boolean =>
    under !== 'never' && injected.every((fault) => isCovered(under, fault));
  return relevant.length > 0 && !relevant.some(covers);
}

/**
 * Returns a system's guarantees for the given options and spec. If the system tolerates disk damage and the damage
 * stays within the budget, guarantees with `under: 'all'` extend to detectable damage.
 */
export function guaranteesFor(
  system: NodeSystem,
  options: Readonly<Record<string, string>>,
  spec: TestSpec,
): readonly Guarantee[] {
  const guarantees = system.guaranteesWith?.(options) ?? system.guarantees ?? [];
  if (!system.toleratesDiskDamage || budgetOf(spec) === 'none' || !damagesOnlyMinority(spec)) return guarantees;
  return guarantees.map((guarantee) =>
    guarantee.under === 'all' ? { ...guarantee, under: detectableFaults } : guarantee,
  );
}

/**
 * Whether damage is confined to a minority of the nodes. Two nodes have no such minority, and nemeses that run
 * alongside a schedule might damage other nodes than it does.
 */
function damagesOnlyMinority(spec: TestSpec): boolean {
  const damagedNodesMax = scheduledFaults(spec)?.damagedMax ?? 0;
  return damagedNodesMax === 0 ? spec.nodes > 2 : spec.nemesis.length === 0 && damagedNodesMax * 2 < spec.nodes;
}

/** Extends guarantees to `drift` if the run's clock drift stayed within their `driftPpmMax`. */
export function guaranteesUnderDrift(guarantees: readonly Guarantee[], history: History): readonly Guarantee[] {
  if (guarantees.every(({ driftPpmMax }) => driftPpmMax === undefined)) return guarantees;
  let [slowest, fastest] = [0, 0];
  for (const { value: fault } of faultOpsOf(history)) {
    if (fault.f !== 'drift') continue;
    const rates = Object.values(fault.partsPerMillion);
    [slowest, fastest] = [Math.min(slowest, ...rates), Math.max(fastest, ...rates)];
  }
  return guarantees.map((guarantee) => {
    const { under, driftPpmMax = -1 } = guarantee;
    return typeof under === 'string' || fastest - slowest > driftPpmMax
      ? guarantee
      : { ...guarantee, under: [...under, 'drift'] };
  });
}

/** Returns, for each option value such as `acks=1`, the guarantees that differ from the default ones. */
export function guaranteesByOption({
  options = [],
  guarantees = [],
  guaranteesWith,
}: NodeSystem): ReadonlyMap<string, readonly Guarantee[]> {
  const defaults = new Set(guarantees.map((guarantee) => JSON.stringify(guarantee)));
  const differing = (name: string, value: string): readonly Guarantee[] =>
    guaranteesWith?.({ [name]: value }).filter((guarantee) => !defaults.has(JSON.stringify(guarantee))) ?? [];
  const all = options.flatMap(({ name, values }) =>
    values.map((value) => [`${name}=${value}`, differing(name, value)] as const),
  );
  return new Map(all.filter(([, changed]) => changed.length > 0));
}

/** Returns the documented reasons for the violated properties that the target never guarantees. */
export const reasonsNeverGuaranteed = (
  guarantees: readonly Guarantee[],
  verdicts: Readonly<Record<string, Verdict>>,
): readonly string[] => [
  ...new Set(
    guarantees.flatMap(({ property, under, except }) =>
      under === 'never' && except !== undefined && verdicts[property]?.valid === false ? [except] : [],
    ),
  ),
];

/** Returns `bug` if a bug is enabled, `limit` if every violation is a known limitation, and otherwise null. */
export function expectedOutcome(
  bug: string | null,
  guarantees: readonly LossyGuarantee[],
  verdicts: Readonly<Record<string, Verdict>>,
  faults: Iterable<string>,
): 'bug' | 'limit' | null {
  if (bug !== null) return 'bug';
  const violated = Object.keys(verdicts).filter((name) => verdicts[name]?.valid === false);
  const injected = [...faults];
  const ruledOut = (name: string): readonly unknown[] => [verdicts[name]?.not, verdicts[name]?.alsoNot].flat();
  const weaker = guarantees.flatMap(({ property, still, signsOfLoss = [] }) => {
    if (still === undefined || !ruledOut(property).includes(still.model)) return [];
    const anomalies: readonly unknown[] = [verdicts[property]?.anomalies].flat();
    return [{ property, under: signsOfLoss.some((anomaly) => anomalies.includes(anomaly)) ? [] : still.under }];
  });
  const areKnownLimitations =
    violated.length > 0 && violated.every((name) => isKnownLimitation([...guarantees, ...weaker], name, injected));
  return areKnownLimitations ? 'limit' : null;
}
