/** The checkers that apply to a run whatever its workload is. */

import type { Checker, Verdict } from '../../checkers/checker.ts';
import { availability } from '../../checkers/properties/availability.ts';
import { type Aim, episodes } from '../../checkers/properties/episodes.ts';
import { faultsHappened, type RequestedNemesis } from '../../checkers/properties/faults.ts';
import { recovery } from '../../checkers/properties/recovery.ts';
import { thresholds } from '../../checkers/properties/thresholds.ts';
import { capitalize } from '../../history/display.ts';
import type { History } from '../../history/history.ts';
import { specOptions } from '../options/spec-options.ts';
import { recoveryChecker } from '../parts/recovery-phases.ts';
import type { Nemesis, NemesisParts, Probe } from '../parts/test-parts.ts';
import { episodeFaultsOf, type FaultEntry } from '../schedule/episodes/episode-syntax.ts';
import { capabilitiesOf } from '../spec/capabilities.ts';
import { countedNodesOf, hasFaults, nodeIdsOf, type RuntimeName, type TestSpec } from '../spec/spec.ts';
import { programRecoveryMs } from '../systems/program-system.ts';
import { peerGroupsOf } from '../systems/roles.ts';
import type { TestedSystem } from '../systems/target-kind.ts';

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
  const { maxOutageMs, availability: share } = specOptions(spec);
  const quorum =
    spec.roles === undefined
      ? countedNodesOf(spec)
      : peerGroupsOf(spec.roles).find(({ hasQuorum }) => hasQuorum)?.nodes;
  return availability({
    ...(quorum === undefined ? {} : { nodeIds: quorum }),
    majority:
      system?.kind === 'state-machine' && capabilitiesOf(spec.runtime).virtualTime ? system.servesMajority : undefined,
    ...(share === undefined ? {} : { atLeast: share === 'total' ? 1 : share }),
    ...(maxOutageMs === undefined ? {} : { outageMsMax: maxOutageMs }),
  });
}

/** Returns the checker for `--min-ok` and `--max-latency`, if either is set. */
export function thresholdsOf(spec: TestSpec): readonly Checker[] {
  const { minOk, maxLatency } = specOptions(spec);
  if (minOk === undefined && maxLatency === undefined) return [];
  return [thresholds({ latencies: maxLatency ?? [], ...(minOk === undefined ? {} : { okPercentMin: minOk }) })];
}

export const requestedNemesis = (
  { name, faults }: Nemesis,
  { triggers = [], onlyAtTriggers = false }: NemesisParts,
): RequestedNemesis => ({
  name,
  faults,
  triggers: onlyAtTriggers ? triggers.map((trigger) => trigger.name) : [],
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

/** The history does not show the trigger of a fault that names no nodes. */
function aimsOf({ fault, trigger }: FaultEntry): readonly Aim[] {
  if ('call' in fault) return [{ f: fault.f, place: fault.call }];
  return trigger !== undefined && 'nodes' in fault ? [{ f: fault.f, place: trigger }] : [];
}

export function episodeCheckers(spec: TestSpec): readonly Checker[] {
  const count = spec.schedule?.episodes?.length;
  return count === undefined ? [] : [episodes({ count, aims: episodeFaultsOf(spec).flatMap(aimsOf) })];
}

/** Turns an unknown verdict into a warning. A scenario often ends before a fault is due, or before it has hit anything. */
export const asWarning = ({ name, check }: Checker): Checker => ({
  name,
  check(history) {
    const { valid, reason = '', ...fields } = check(history);
    return valid === true ? { ...fields, valid } : { ...fields, valid: true, warning: capitalize(reason) };
  },
});

/** The time to inject and verify one fault on an idle machine. */
const faultMs: Readonly<Record<RuntimeName, number>> = {
  sim: 0,
  process: 20,
  docker: 250,
  namespace: 100,
  external: 250,
};

/** Predicts, before a run starts, why requested faults may not be injected. Returns one clause for each obstacle. */
export function faultObstacles(spec: TestSpec, nemeses: readonly Nemesis[]): readonly string[] {
  const { runtime, timeLimitMs } = spec;
  const withTooFewNodes = nemeses.filter((nemesis) => !hasNodesFor(nemesis, spec));
  const sizeObstacles = withTooFewNodes.map(
    ({ name, nodesMin }) => `${name} needs at least ${nodesMin} nodes, but the cluster has ${nodeIdsOf(spec).length}`,
  );
  // The nemeses inject their first faults one after another, within the first half of the run.
  const neededMs = 2 * nemeses.length * faultMs[runtime];
  if (timeLimitMs >= neededMs) return sizeObstacles;
  const names = nemeses.map(({ name }) => name).join(', ');
  return [
    ...sizeObstacles,
    `injecting one fault per nemesis (${names}) takes about ${neededMs / 1000} s in the ${runtime} runtime, but the time limit is ${timeLimitMs / 1000} s`,
  ];
}

export const hasNodesFor = ({ nodesMin = 1 }: Nemesis, spec: TestSpec): boolean => nodeIdsOf(spec).length >= nodesMin;
