import { SpecError } from '../diagnostics/bad-input.ts';
import * as gen from '../generators/combinators.ts';
import type { Generator } from '../generators/generator.ts';
import { specOptions } from '../options/spec-options.ts';
import { withRecovery } from '../parts/recovery-phases.ts';
import type { Test } from '../parts/test.ts';
import type { NemesisParts, WorkloadParts } from '../parts/test-parts.ts';
import { episodeGenerator } from '../schedule/episodes/episode-generator.ts';
import { episodesOf } from '../schedule/episodes/episode-syntax.ts';
import { addedOps } from '../schedule/op-syntax.ts';
import { isAskStep } from '../schedule/step-syntax.ts';
import { hasFaults, type TestSpec } from '../spec/spec.ts';
import { programRecoveryMs } from '../systems/program-system.ts';
import { recoveryMsOf } from '../systems/server-definition.ts';

export function wholeRun(
  test: Pick<Test, 'spec' | 'system' | 'service'>,
  workload: WorkloadParts,
  faultSources: readonly NemesisParts[],
  heal: Generator,
): Generator {
  const { spec, system } = test;
  const load =
    spec.schedule?.episodes === undefined ? gen.clients(loadOf(spec, workload)) : episodeLoadOf(test, workload);
  const faults = faultSources.map(({ generator }) => gen.nemesis(generator));
  if (workload.wholeRun !== undefined) return workload.wholeRun(faults, heal);
  // Episodes take as long as the system needs for its recoveries.
  const loadWithFaults =
    spec.schedule?.episodes === undefined
      ? gen.timeLimit(spec.timeLimitMs, gen.anyInOrder(load, ...faults))
      : gen.anyInOrder(gen.timeLimit(spec.timeLimitMs, gen.anyInOrder(...faults)), load);
  if (system.kind === 'program') return programRun(spec, loadWithFaults, heal, workload);
  return withRecovery([gen.phase('faults'), loadWithFaults, heal], spec, system, workload);
}

function episodeLoadOf(
  { spec, system, service }: Pick<Test, 'spec' | 'system' | 'service'>,
  workload: WorkloadParts,
): Generator {
  if (workload.wholeRun !== undefined)
    throw SpecError.unsupported(
      `the ${spec.workload} workload makes its own load: remove the episodes from the schedule`,
    );
  const isRead = (f: string): boolean => service.isRead(f);
  const setting = {
    episodes: episodesOf(spec),
    recoveryMs: recoveryMsOf(system),
    isRead,
    needsEveryOp: workload.needsEveryOp,
  };
  return episodeGenerator(setting, gen.clients(workload.generator));
}

function loadOf(spec: TestSpec, { generator }: WorkloadParts): Generator {
  const { burstAt = [], loadUntilMs } = specOptions(spec);
  const atRate =
    spec.rate === 0 ? gen.sleep(spec.timeLimitMs) : gen.staggerWithBursts(1000 / spec.rate, burstAt, generator);
  const steady = hasTurns(spec) ? gen.inTurn(generator) : atRate;
  const generated =
    loadUntilMs === undefined ? steady : gen.sequence(gen.timeLimit(loadUntilMs, steady), gen.sleep(spec.timeLimitMs));
  const added = addedOps(spec);
  return added === undefined ? generated : gen.anyInOrder(added, generated);
}

/**
 * Whether steps, instead of the rate, decide when clients send ops. That is so in any-order runs and their schedules.
 */
const hasTurns = ({ nemesis, schedule }: TestSpec): boolean =>
  nemesis.includes('any-order') ||
  (schedule?.steps?.some(isAskStep) === true && schedule.faults.some((text) => text.endsWith(' any-order')));

/** The run of a schedule with explicit ops. It has no probes and no final reads. */
export const scheduledRun = (ops: Generator, faultSources: readonly NemesisParts[], heal: Generator): Generator =>
  gen.phases(
    gen.phase('faults'),
    gen.anyInOrder(gen.clients(ops), ...faultSources.map(({ generator }) => gen.nemesis(generator))),
    heal,
  );

/** Undoes the faults of each nemesis, in order. */
export const healPhase = (faultSources: readonly NemesisParts[]): Generator =>
  gen.nemesis(gen.sequence(gen.phase('heal'), ...faultSources.map(({ heal }) => heal)));

const probeIntervalMs = 200;

/**
 * The phases of a run of a Maelstrom program. As in Maelstrom, load and faults are followed by the heal and, if the
 * workload has final reads, by a quiet settling period before them. Unlike in Maelstrom, at least one client must also
 * be served after the faults.
 */
function programRun(spec: TestSpec, loadWithFaults: Generator, heal: Generator, workload: WorkloadParts): Generator {
  const { probes, untilShown, finalReads } = workload;
  const recoveryProbes = gen.sequence(
    ...probes.map(({ generator }) => gen.untilOk(gen.delay(probeIntervalMs, generator))),
  );
  const { settleMs = programRecoveryMs } = specOptions(spec);
  const settling =
    untilShown === undefined ? gen.nemesis(gen.sleep(settleMs)) : gen.timeLimit(settleMs, gen.clients(untilShown));
  // A longer run leaves more data to read.
  const finalReadsMs = programRecoveryMs + spec.timeLimitMs;
  return gen.phases(
    gen.phase('faults'),
    loadWithFaults,
    heal,
    hasFaults(spec)
      ? gen.sequence(gen.phase('recovery'), gen.timeLimit(programRecoveryMs, gen.clients(recoveryProbes)))
      : gen.nothing,
    ...(finalReads === undefined
      ? []
      : [
          gen.sequence(gen.phase('settling'), settling),
          gen.sequence(gen.phase('final-reads'), gen.timeLimit(finalReadsMs, gen.clients(finalReads))),
        ]),
  );
}
