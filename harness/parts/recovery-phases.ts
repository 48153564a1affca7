/** The end of a run, after the heal: probes, a wait for convergence, and final reads. */

import type { Checker } from '../../checkers/checker.ts';
import { recovery } from '../../checkers/properties/recovery.ts';
import { type PastLoad, type RecoveryLimits, recoveryLimits } from '../../checkers/properties/recovery-limits.ts';
import * as gen from '../generators/combinators.ts';
import type { Generator } from '../generators/generator.ts';
import {
  type BacklogLimits,
  keepingEvents,
  untilConverged,
  untilRoundsAgree,
  whileBacklogShrinks,
} from '../generators/settling.ts';
import { specOptions } from '../options/spec-options.ts';
import { capabilitiesOf } from '../spec/capabilities.ts';
import { beginsFault, faultDescriptors } from '../spec/fault.ts';
import { nodeIdsOf, type TestSpec } from '../spec/spec.ts';
import { recoveryMsOf } from '../systems/server-definition.ts';
import type { RegisteredSystem, TestedSystem } from '../systems/target-kind.ts';
import type { Probe, WorkloadParts } from './test-parts.ts';

const probeIntervalMs = 200;
const unsettledPauseMs = 5000;

/** The pause before the first early round of final reads. */
const firstPausesMs = { withoutFaults: 500, afterFaults: 3000 };

/** An early end needs a further check of the history, which costs a larger run more than it saves. */
const earlyEndOpsMax = 10_000;

/**
 * Returns the number of clients that perform full scans in real time. It is limited to two per node, because scans by
 * hundreds of clients would overload a healthy system.
 */
export const scannersOf = (spec: TestSpec): number => Math.min(spec.concurrency, 2 * nodeIdsOf(spec).length);

/** Whether the time limits are independent of the run. Simulated state machines have neither TCP nor slow scans. */
const hasFixedLimits = ({ runtime }: TestSpec, { kind }: RegisteredSystem): boolean =>
  kind === 'state-machine' && capabilitiesOf(runtime).virtualTime;

const limitsAfter = (spec: TestSpec, system: RegisteredSystem) => (load: PastLoad) =>
  recoveryLimits(
    // The reference systems reconnect instead of waiting for TCP.
    { recoveryMs: recoveryMsOf(system), opTimeoutMs: spec.opTimeoutMs, hasTcpBackoff: system.kind !== 'state-machine' },
    load,
  );

/** Creates the checker for the phases of `withRecovery`. */
export function recoveryChecker(spec: TestSpec, system: RegisteredSystem, probes: readonly Probe[]): Checker {
  const common = { concurrency: spec.concurrency, fs: probes.map(({ f }) => f) };
  if (hasFixedLimits(spec, system)) return recovery({ ...common, recoveryMs: recoveryMsOf(system) });
  const scans = { fs: probes.filter(({ isScan }) => isScan).map(({ f }) => f), threads: scannersOf(spec) };
  return recovery({ ...common, scans, limitsAfter: limitsAfter(spec, system) });
}

/** Appends the recovery phase and the final reads to the phases in `before`. */
export function withRecovery(
  before: readonly Generator[],
  spec: TestSpec,
  system: RegisteredSystem,
  workload: WorkloadParts,
): Generator {
  const ending = (limits: RecoveryLimits, shortMs?: number) => recoveryPhases(spec, system, workload, limits, shortMs);
  if (!hasFixedLimits(spec, system)) {
    const run = afterLoad(gen.phases(...before, gen.phase('recovery')), (load) => {
      const limits = limitsAfter(spec, system)(load);
      return gen.phases(...ending(limits, mayEndEarly(spec, system) ? firstPauseMs(spec, load, limits) : undefined));
    });
    return mayEndEarly(spec, system) ? keepingEvents(run) : run;
  }
  // Simulated time does not depend on the size of the data.
  const [recoveryMs, timeoutMs] = [recoveryMsOf(system), spec.opTimeoutMs];
  const timeouts = { probeTimeoutMs: timeoutMs, scanTimeoutMs: timeoutMs };
  return gen.phases(
    ...before,
    gen.phase('recovery'),
    ...ending({ backoffMs: 0, recoveryMs, scanRecoveryMs: recoveryMs, ...timeouts }),
  );
}

function recoveryPhases(
  spec: TestSpec,
  system: RegisteredSystem,
  { probes, finalReads, backlog, checkers, finalCheckers = checkers }: WorkloadParts,
  { recoveryMs, scanRecoveryMs, probeTimeoutMs, scanTimeoutMs }: RecoveryLimits,
  shortMs: number | undefined,
): readonly Generator[] {
  const pauseMs = pauseBetweenRoundsMs(spec, system);
  const haste = shortMs === undefined ? undefined : { pauseMs: shortMs, checkers: finalCheckers };
  // Three rounds must fit, because the first often precedes the end of the system's work.
  const settleWithinMs = specOptions(spec).settleTimeoutMs ?? Math.max(scanRecoveryMs, 2 * (pauseMs ?? 0));
  const withTimeout = (timeoutMs: number, generator: Generator): Generator =>
    timeoutMs === spec.opTimeoutMs ? generator : gen.map((op) => ({ ...op, timeoutMs }), generator);
  // Probes that retry in lockstep keep conflicting, so only one succeeds in each round. The simulated histories of other targets must not change.
  const followsLeader = system.kind === 'server' && system.followsLeader === true;
  const spaced = capabilitiesOf(spec.runtime).virtualTime && !followsLeader ? gen.delay : gen.stagger;
  const retryUntilOk = ({ generator, isScan }: Probe): Generator =>
    gen.untilOk(spaced(probeIntervalMs, withTimeout(isScan ? scanTimeoutMs : probeTimeoutMs, generator)));
  const probeInOrder = (selected: readonly Probe[]): Generator =>
    gen.eachThread(gen.sequence(...selected.map(retryUntilOk)));
  const cheap = probes.filter(({ isScan }) => !isScan);
  const hasScans = cheap.length < probes.length && !hasFixedLimits(spec, system);
  const probing = hasScans
    ? gen.reserve([scannersOf(spec), probeInOrder(probes)], probeInOrder(cheap))
    : probeInOrder(probes);
  const finalReadsPhase = (withinMs: number, betweenRoundsMs: number | undefined): Generator => {
    if (finalReads === undefined) return gen.nothing;
    const round = gen.timeLimit(scanRecoveryMs + probeTimeoutMs, gen.clients(withTimeout(scanTimeoutMs, finalReads)));
    if (backlog !== undefined)
      return gen.sequence(gen.phase('final-reads'), whileBacklogShrinks(round, backlog, backlogLimitsOf(spec, system)));
    const rounds = betweenRoundsMs === undefined ? round : untilRoundsAgree(round, withinMs, betweenRoundsMs, haste);
    return gen.sequence(gen.phase('final-reads'), rounds);
  };
  const probePhase = gen.timeLimit((hasScans ? scanRecoveryMs : recoveryMs) + probeTimeoutMs, gen.clients(probing));
  const settling =
    system.kind === 'state-machine' && system.convergesWithinMs !== undefined && hasFixedLimits(spec, system)
      ? gen.nemesis(gen.sleep(system.convergesWithinMs))
      : untilConverged(settleWithinMs);
  if (system.kind === 'state-machine' || pauseMs !== undefined)
    return [probePhase, settling, finalReadsPhase(settleWithinMs, pauseMs)];
  // If the system has not settled, a second round shows whether it is still working through a backlog.
  const finalReadsAfter = ({ faults }: PastLoad): Generator =>
    finalReadsPhase(unsettledPauseMs, faults.some(({ error }) => error !== undefined) ? unsettledPauseMs : undefined);
  return [probePhase, afterLoad(gen.phases(settling, gen.nothing), finalReadsAfter)];
}

/** By default, a stall may last a minute, because queues commonly redeliver a task after 30 s. */
export function backlogLimitsOf(spec: TestSpec, system: TestedSystem): BacklogLimits {
  const { settleMs = recoveryMsOf(system) / 2, settleTimeoutMs = 600_000 } = specOptions(spec);
  return { quietMs: settleMs, stallMs: 4 * settleMs, withinMs: settleTimeoutMs };
}

/** Returns the pause between rounds of final reads, or undefined if the run needs only one round. */
export function pauseBetweenRoundsMs(spec: TestSpec, system: TestedSystem): number | undefined {
  if (system.kind === 'program' || reportsConvergence(spec, system)) return undefined;
  return specOptions(spec).settleMs ?? recoveryMsOf(system) / 2;
}

/**
 * Whether the final reads have early rounds. Other checks than the workload's need the full wait. So does a schedule without a failover
 * time, because it may reproduce a violation that appears late.
 */
function mayEndEarly(spec: TestSpec, system: RegisteredSystem): boolean {
  const { failoverMs, settleMs, settleTimeoutMs, audit, values } = specOptions(spec);
  const { digests, stack, clusterFile } = system.kind === 'server' ? system : {};
  // The images of a stack may have test commands that check it at the end.
  const hasOtherChecks = (audit ?? digests) !== undefined || (stack !== undefined && clusterFile === undefined);
  if (hasOtherChecks || settleMs !== undefined || pauseBetweenRoundsMs(spec, system) === undefined) return false;
  if (failoverMs !== undefined) return true;
  const isCheap = (spec.rate * spec.timeLimitMs) / 1000 <= earlyEndOpsMax && values !== 'small';
  return system.kind !== 'state-machine' && isCheap && spec.schedule === undefined && settleTimeoutMs === undefined;
}

/** The pause outlasts an election and TCP's backoff, because a node that returns only then may still overwrite data. */
function firstPauseMs(spec: TestSpec, { faults }: PastLoad, { backoffMs }: RecoveryLimits): number {
  const { failoverMs } = specOptions(spec);
  // A search in real time cannot afford the backoff, and leaves it to its runs without a failover time.
  if (failoverMs !== undefined && !capabilitiesOf(spec.runtime).virtualTime) return 2 * failoverMs;
  if (!faults.some(({ f }) => faultDescriptors.has(f) && beginsFault(f))) return firstPausesMs.withoutFaults;
  return Math.max(backoffMs, failoverMs === undefined ? firstPausesMs.afterFaults : 2 * failoverMs);
}

/**
 * Whether the run knows when the system has converged. Otherwise only repeated reads can show it. A reference system's
 * `convergesWithinMs` holds only in the simulator, because a real machine may be busy.
 */
const reportsConvergence = ({ runtime }: TestSpec, system: RegisteredSystem): boolean =>
  system.kind !== 'state-machine'
    ? system.settled !== undefined
    : system.convergesWithinMs === undefined || capabilitiesOf(runtime).virtualTime;

/** Runs `first`, and then the generator that `next` builds from a summary of its events. */
function afterLoad(
  first: Generator,
  next: (load: PastLoad) => Generator,
  load: PastLoad = { time: 0, index: 0, faults: [] },
): Generator {
  return {
    quietUntil: first.quietUntil,
    op(context) {
      const emission = first.op(context);
      return emission === null ? next(load).op(context) : gen.rewrap(emission, (rest) => afterLoad(rest, next, load));
    },
    update(context, event) {
      const { process, time, index } = event;
      // The last event of `first` is the nemesis line that starts the recovery phase.
      const updatedLoad = process === 'nemesis' ? { time, index, faults: [...load.faults, event] } : load;
      return afterLoad(first.update(context, event), next, updatedLoad);
    },
  };
}
