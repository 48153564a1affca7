/**
 * A search combines any workload with any fault, so one weak guarantee excludes a fault for all of them. A store whose reads may be
 * stale in a partition must still keep its writes, however. Some runs therefore use only the workloads that tolerate the most faults.
 */

import { isKnownLimitation } from '../../harness/parts/guarantees.ts';
import type { Nemesis, Setting, Workload } from '../../harness/parts/test-parts.ts';
import { versionOf } from '../../harness/parts/versions.ts';
import { type TestSpec, unlessRejected } from '../../harness/spec/spec.ts';
import type { TestedSystem } from '../../harness/systems/target-kind.ts';
import type { SearchSpace } from './settings.ts';
import { tolerates } from './tolerance.ts';

/** A workload, and the nemeses under which the guarantees that it checks hold. */
export interface WorkloadTolerance extends Pick<SearchSpace, 'nemeses' | 'defaultNemeses'> {
  readonly workload: string;
}

/** Omits a workload unless the target guarantees everything that it checks. */
export function tolerancesOf(
  system: TestedSystem,
  workloads: readonly Workload[],
  nemeses: readonly Nemesis[],
  setting: Setting,
): readonly WorkloadTolerance[] {
  const checkers = workloads.map(
    (each) => unlessRejected(() => each.create(setting))?.checkers.map(({ name }) => name) ?? [],
  );
  return workloads.flatMap(({ name: workload, service }, index) => {
    const own = checkers[index]!;
    const { guarantees } = versionOf(system, setting.spec, service);
    const declared = guarantees.map(({ property }) => property);
    const isGuaranteed = (name: string): boolean => declared.includes(name) && !isKnownLimitation(guarantees, name, []);
    if (own.length === 0 || !own.every(isGuaranteed)) return [];
    const properties = declared.filter((name) => own.includes(name) || !checkers.flat().includes(name));
    const tolerated = nemeses.filter((each) => !each.alone && tolerates({ system, guarantees }, [each], properties));
    return {
      workload,
      nemeses: tolerated.map(({ name }) => name),
      defaultNemeses: tolerated.filter(({ isStandard }) => isStandard).map(({ name }) => name),
    };
  });
}

/** Returns the part of a space whose workloads tolerate the most faults, or the space itself if none tolerates more than it does. */
export function withMostFaults(space: SearchSpace): SearchSpace {
  const { base, fixed, tolerances = [] } = space;
  const usable = fixed.has('workload') ? [base.workload] : space.workloads;
  const candidates = tolerances.filter(({ workload }) => usable.includes(workload));
  const [best] = candidates.toSorted((a, b) => b.nemeses.length - a.nemeses.length);
  if (best === undefined || best.nemeses.length <= space.nemeses.length || fixed.has('nemesis')) return space;
  const { nemeses, defaultNemeses } = best;
  const workloads = candidates.filter((each) => `${each.nemeses}` === `${nemeses}`).map(({ workload }) => workload);
  const services = space.services.map((names) => names.filter((name) => workloads.includes(name)));
  return {
    ...space,
    base: { ...base, workload: workloads.includes('set') ? 'set' : best.workload },
    workloads,
    services: services.filter(({ length }) => length > 0),
    nemeses,
    defaultNemeses,
  };
}

/** Returns the space of a rotation of presets or a series of situations, counted from 0. Every third one has all workloads. */
export const spaceOfTurn = (space: SearchSpace, turn: number): SearchSpace =>
  turn % 3 === 0 ? space : withMostFaults(space);

/** Whether a run that combines the settings of two others has a nemesis that only the other one's workload tolerates. */
export function exceedsTolerance(
  { fixed, nemeses, tolerances }: SearchSpace,
  { workload, nemesis }: TestSpec,
): boolean {
  if (tolerances === undefined || fixed.has('nemesis')) return false;
  const own = tolerances.find((each) => each.workload === workload)?.nemeses ?? [];
  return nemesis.some((name) => !nemeses.includes(name) && !own.includes(name));
}
