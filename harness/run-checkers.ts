/** The checkers that apply to a run whatever its workload is. */

import type { Checker, Verdict } from '../checkers/checker.ts';
import { availability } from '../checkers/properties/availability.ts';
import { faultsHappened, type RequestedNemesis } from '../checkers/properties/faults.ts';
import { recovery } from '../checkers/properties/recovery.ts';
import { type LatencyLimit, thresholds } from '../checkers/properties/thresholds.ts';
import type { History } from '../history/history.ts';
import { capabilitiesOf } from './capabilities.ts';
import { recoveryChecker } from './recovery-phases.ts';
import { countedNodesOf, hasFaults, SpecError, type TestSpec } from './spec.ts';
import { programRecoveryMs } from './systems/program-system.ts';
import { peerGroupsOf } from './systems/roles.ts';
import type { TestedSystem } from './systems/target-kind.ts';
import type { Nemesis, NemesisParts, Probe } from './test-parts.ts';

/**
 * Returns the recovery checker. A Maelstrom program must serve only one client again, and only if there were faults.
 */
export function recoveryOf(spec: TestSpec, system: TestedSystem, probes: readonly Probe[]): readonly Checker[] {
  const { concurrency } = spec;
  if (system.kind !== 'program') return [recoveryChecker(spec, system, probes)];
  return hasFaults(spec) ? [recovery({ concurrency, recoveryMs: programRecoveryMs, ofOne: true })] : [];
}

/**
 * Returns the availability checker. A target's availability guarantee is enforced only in virtual time, because a busy
 * machine can delay replies. In real time, outages are only reported.
 */
export function availabilityOf(spec: TestSpec, system: TestedSystem | undefined): Checker {
  const { 'max-outage': outage, availability: share } = spec.options;
  const quorum =
    spec.roles === undefined
      ? countedNodesOf(spec)
      : peerGroupsOf(spec.roles).find(({ hasQuorum }) => hasQuorum)?.nodes;
  return availability({
    ...(quorum === undefined ? {} : { nodeIds: quorum }),
    majority:
      system?.kind === 'state-machine' && capabilitiesOf(spec.runtime).virtualTime ? system.servesMajority : undefined,
    ...(share === undefined ? {} : { atLeast: share === 'total' ? 1 : Number(share) }),
    ...(outage === undefined ? {} : { outageMsMax: Number(outage) * 1000 }),
  });
}

/** Returns the checker for `--min-ok` and `--max-latency`, if either is set. */
export function thresholdsOf({ options }: TestSpec): readonly Checker[] {
  const { 'min-ok': ok, 'max-latency': limits } = options;
  if (ok === undefined && limits === undefined) return [];
  const latencies = (limits?.split(',') ?? []).map((limit): LatencyLimit => {
    const [, name = '', ms] = /^(\w+(?:\.\d+)?)=(\d+)ms$/.exec(limit) ?? [];
    return { percentile: name === 'max' ? 100 : Number(name.slice(1)), msMax: Number(ms) };
  });
  const invalid = latencies.find(({ percentile, msMax }) => !(percentile > 0 && percentile <= 100 && msMax > 0));
  if (invalid !== undefined || (ok !== undefined && !(Number(ok) > 0 && Number(ok) <= 100))) {
    throw new SpecError(
      `min-ok must be a percentage and max-latency a list of limits such as p99=200ms, got ${ok ?? limits}`,
      { code: 'invalid-value' },
    );
  }
  return [thresholds({ latencies, ...(ok === undefined ? {} : { okPercentMin: Number(ok) }) })];
}

export const requestedNemesis = (
  { name, faults }: Nemesis,
  { moments = [], onlyAtMoments = false }: NemesisParts,
): RequestedNemesis => ({
  name,
  faults,
  moments: onlyAtMoments ? moments.map((moment) => moment.name) : [],
});

/** Returns a checker that requires every requested nemesis to inject a fault. Otherwise a pass would be vacuous. */
export function faultCheckers(
  nemeses: readonly RequestedNemesis[],
  faultObstacles: readonly string[],
): readonly Checker[] {
  if (nemeses.length === 0) return [];
  const check = (history: History): Verdict => {
    const verdict = faultsHappened(history, nemeses);
    return verdict.valid === true || faultObstacles.length === 0
      ? verdict
      : { ...verdict, reason: [verdict.reason, ...faultObstacles].join(': ') };
  };
  return [{ name: 'faults', check }];
}
