/** Adds a user's targets, workloads, and nemeses to the built-in ones. */

import type { Nemesis, Workload } from '../parts/test-parts.ts';
import { definitionWithBothNames } from '../spec/former-names.ts';
import type { AnySystem } from '../systems/server-definition.ts';
import { withKind } from '../systems/target-kind.ts';
import type { Registry } from './resolved-test.ts';

export interface CustomParts {
  readonly targets?: readonly AnySystem[];
  readonly workloads?: readonly Workload[];
  readonly nemeses?: readonly Nemesis[];
}

const extended = <Part extends { readonly name: string }>(
  builtIn: ReadonlyMap<string, Part>,
  custom: readonly Part[] = [],
): ReadonlyMap<string, Part> =>
  custom.length === 0 ? builtIn : new Map([...builtIn, ...custom.map((part) => [part.name, part] as const)]);

/** A custom part replaces a built-in one of the same name. The services that workloads define are added too. */
export function withCustomParts(builtIn: Registry, custom: CustomParts): Registry {
  const allWorkloads = [...builtIn.workloads.values(), ...(custom.workloads ?? [])];
  const customServices = allWorkloads.flatMap(({ ownService }) => ownService ?? []);
  return {
    ...builtIn,
    targets: extended(builtIn.targets, custom.targets?.map(withKind)),
    services: extended(builtIn.services, customServices),
    workloads: extended(builtIn.workloads, custom.workloads?.map(definitionWithBothNames)),
    nemeses: extended(builtIn.nemeses, custom.nemeses?.map(definitionWithBothNames)),
  };
}
