/** The playground's registry: the simulator, plus the built-in and custom targets, workloads, and nemeses. */

import { definitionWithBothNames } from '../harness/former-names.ts';
import type { Registry } from '../harness/resolved-test.ts';
import { indexTargets } from '../harness/systems/target-kind.ts';
import { nemeses } from '../nemesis/index.ts';
import { services } from '../node-contract/services/index.ts';
import { withAnyOrder } from '../runtime/sim/any-order/any-order.ts';
import { simRuntime } from '../runtime/sim/timed/runtime.ts';
import { targets } from '../targets/reference/index.ts';
import { workloads } from '../workloads/index.ts';
import { loadCustomParts } from './custom-parts.ts';

export const simulator = withAnyOrder(simRuntime());

const custom = loadCustomParts();

const withCustom = <Part extends { readonly name: string }, Name extends string>(
  builtInParts: ReadonlyMap<Name, Part>,
  customParts: readonly Part[] = [],
): ReadonlyMap<Name, Part> =>
  new Map([...builtInParts, ...customParts.map((part) => [part.name as Name, part] as const)]);

export const registry: Registry = {
  targets: indexTargets([...targets.values(), ...(custom.targets ?? [])]),
  services: withCustom(
    services,
    custom.workloads?.flatMap(({ ownService }) => ownService ?? []),
  ),
  workloads: withCustom(workloads, custom.workloads?.map(definitionWithBothNames)),
  nemeses: withCustom(nemeses, custom.nemeses?.map(definitionWithBothNames)),
  runtimes: new Map([['sim', async () => simulator]]),
};
