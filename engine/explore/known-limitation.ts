/** Names the known limitation that a run of a search has hit. */

import type { InconclusiveRun } from '../../explore/runs/job.ts';
import { specOptions } from '../../harness/options/spec-options.ts';
import { guaranteesOf } from '../../harness/parts/guarantees.ts';
import { versionOf } from '../../harness/parts/versions.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import type { TestedSystem } from '../../harness/systems/target-kind.ts';

/** Returns the exception that the target documents for the violated guarantee under the run's options, if there is one. */
export function limitationOf(
  { kind, checker, spec }: InconclusiveRun,
  system: TestedSystem,
  { workloads }: Registry,
): string | undefined {
  // After an upgrade, the limitation may be that of another version.
  if (kind !== 'limit' || specOptions(spec).upgradeTo !== undefined) return undefined;
  const { guarantees } = versionOf(system, spec, workloads.get(spec.workload)?.service ?? '');
  const exceptions = new Set(guaranteesOf(guarantees, checker).flatMap(({ except }) => except ?? []));
  return exceptions.size === 0 ? undefined : [...exceptions].join('; ');
}
