/**
 * The phases of a run of a Maelstrom program. As in Maelstrom, load and faults are followed by the heal and, if the
 * workload has final reads, by a quiet settling period before them. Unlike in Maelstrom, at least one client must also
 * be served after the faults.
 */

import {
  anyInOrder,
  clients,
  delay,
  nemesis,
  nothing,
  phase,
  phases,
  sequence,
  sleep,
  timeLimit,
  untilOk,
} from './generators/combinators.ts';
import type { Generator } from './generators/generator.ts';
import { specOptions } from './options/spec-options.ts';
import type { TestSpec } from './spec.ts';
import { programRecoveryMs } from './systems/program-system.ts';
import type { WorkloadParts } from './test-parts.ts';

interface ProgramRun {
  readonly spec: TestSpec;
  readonly load: Generator;
  readonly faults: readonly Generator[];
  readonly heal: Generator;
  readonly workload: WorkloadParts;
  readonly hasFaults: boolean;
}

const probeIntervalMs = 200;

export function programRun({ spec, load, faults, heal, workload, hasFaults }: ProgramRun): Generator {
  const { probes, untilShown, finalReads } = workload;
  const recoveryProbes = sequence(...probes.map(({ generator }) => untilOk(delay(probeIntervalMs, generator))));
  const { settleMs = programRecoveryMs } = specOptions(spec);
  const settling = untilShown === undefined ? nemesis(sleep(settleMs)) : timeLimit(settleMs, clients(untilShown));
  // A longer run leaves more data to read.
  const finalReadsMs = programRecoveryMs + spec.timeLimitMs;
  return phases(
    phase('faults'),
    timeLimit(spec.timeLimitMs, anyInOrder(load, ...faults)),
    heal,
    hasFaults ? sequence(phase('recovery'), timeLimit(programRecoveryMs, clients(recoveryProbes))) : nothing,
    ...(finalReads === undefined
      ? []
      : [
          sequence(phase('settling'), settling),
          sequence(phase('final-reads'), timeLimit(finalReadsMs, clients(finalReads))),
        ]),
  );
}
