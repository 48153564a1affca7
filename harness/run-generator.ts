import {
  anyInOrder,
  clients,
  delay,
  inTurn,
  nemesis,
  nothing,
  phase,
  phases,
  sequence,
  sleep,
  staggerWithBursts,
  timeLimit,
  untilOk,
} from './generators/combinators.ts';
import type { Generator } from './generators/generator.ts';
import { specOptions } from './options/spec-options.ts';
import { withRecovery } from './recovery-phases.ts';
import { addedOps } from './schedule/op-syntax.ts';
import { isAskStep } from './schedule/step-syntax.ts';
import { hasFaults, type TestSpec } from './spec.ts';
import { programRecoveryMs } from './systems/program-system.ts';
import type { TestedSystem } from './systems/target-kind.ts';
import type { NemesisParts, WorkloadParts } from './test-parts.ts';

export function wholeRun(
  spec: TestSpec,
  system: TestedSystem,
  workload: WorkloadParts,
  faultSources: readonly NemesisParts[],
  heal: Generator,
): Generator {
  const load = clients(loadOf(spec, workload));
  const faults = faultSources.map(({ generator }) => nemesis(generator));
  if (workload.wholeRun !== undefined) return workload.wholeRun(faults, heal);
  const loadWithFaults = timeLimit(spec.timeLimitMs, anyInOrder(load, ...faults));
  if (system.kind === 'program') return programRun(spec, loadWithFaults, heal, workload);
  return withRecovery([phase('faults'), loadWithFaults, heal], spec, system, workload);
}

function loadOf(spec: TestSpec, { generator }: WorkloadParts): Generator {
  const { burstAt = [] } = specOptions(spec);
  const atRate = spec.rate === 0 ? sleep(spec.timeLimitMs) : staggerWithBursts(1000 / spec.rate, burstAt, generator);
  const generated = hasTurns(spec) ? inTurn(generator) : atRate;
  const added = addedOps(spec);
  return added === undefined ? generated : anyInOrder(added, generated);
}

/**
 * Whether steps, instead of the rate, decide when clients send ops. That is so in any-order runs and their schedules.
 */
const hasTurns = ({ nemesis, schedule }: TestSpec): boolean =>
  nemesis.includes('any-order') ||
  (schedule?.steps?.some(isAskStep) === true && schedule.faults.some((text) => text.endsWith(' any-order')));

/** The run of a schedule with explicit ops. It has no probes and no final reads. */
export const scheduledRun = (ops: Generator, faultSources: readonly NemesisParts[], heal: Generator): Generator =>
  phases(phase('faults'), anyInOrder(clients(ops), ...faultSources.map(({ generator }) => nemesis(generator))), heal);

/** Undoes the faults of each nemesis, in order. */
export const healPhase = (faultSources: readonly NemesisParts[]): Generator =>
  nemesis(sequence(phase('heal'), ...faultSources.map(({ heal }) => heal)));

const probeIntervalMs = 200;

/**
 * The phases of a run of a Maelstrom program. As in Maelstrom, load and faults are followed by the heal and, if the
 * workload has final reads, by a quiet settling period before them. Unlike in Maelstrom, at least one client must also
 * be served after the faults.
 */
function programRun(spec: TestSpec, loadWithFaults: Generator, heal: Generator, workload: WorkloadParts): Generator {
  const { probes, untilShown, finalReads } = workload;
  const recoveryProbes = sequence(...probes.map(({ generator }) => untilOk(delay(probeIntervalMs, generator))));
  const { settleMs = programRecoveryMs } = specOptions(spec);
  const settling = untilShown === undefined ? nemesis(sleep(settleMs)) : timeLimit(settleMs, clients(untilShown));
  // A longer run leaves more data to read.
  const finalReadsMs = programRecoveryMs + spec.timeLimitMs;
  return phases(
    phase('faults'),
    loadWithFaults,
    heal,
    hasFaults(spec) ? sequence(phase('recovery'), timeLimit(programRecoveryMs, clients(recoveryProbes))) : nothing,
    ...(finalReads === undefined
      ? []
      : [
          sequence(phase('settling'), settling),
          sequence(phase('final-reads'), timeLimit(finalReadsMs, clients(finalReads))),
        ]),
  );
}
