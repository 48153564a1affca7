/**
 * Evaluates a config file again inside the simulation. Client libraries keep connection pools and counters in module
 * state, which would otherwise carry over from one run to the next.
 */
import { resolve } from 'node:path';
import type { Test } from '../../../../harness/parts/test.ts';
import type { Workload } from '../../../../harness/parts/test-parts.ts';
import type { ServerDefinition } from '../../../../harness/systems/server-definition.ts';
import { withKind } from '../../../../harness/systems/target-kind.ts';
import { escapeRule } from '../../machine/escapes.ts';
import { runAs } from '../../machine/running.ts';
import type { World } from '../../machine/world.ts';
import { loadBuiltin } from '../../nodejs/programs/builtins.ts';
import { Modules } from '../../nodejs/programs/modules.ts';

/**
 * Returns the test's target and scenario, as far as the file defines them. Returns neither if the file needs something that is not simulated while it
 * loads, such as a native addon for another target.
 *
 * @param ftest The module that imports of 'ftest' yield.
 */
export async function freshTarget(
  { harness, observer }: World,
  config: string,
  { system: { name }, spec }: Test,
  ftest: unknown,
): Promise<{ readonly system?: ServerDefinition; readonly scenario?: Test['scenario'] }> {
  // A program may share a module with the config file.
  runAs(undefined, () => observer.loadingModules?.());
  const modules = new Modules(harness, (id) => (id === 'ftest' ? ftest : loadBuiltin(id)), { name: 'jiti' });
  const rule = harness.stateOf(escapeRule);
  rule.isTolerated = true;
  try {
    const file = resolve(config);
    const { targets = [], workloads = [] } = (await modules.importModule(file, file, undefined, false)).default;
    const system = targets.map(withKind).findLast((each: ServerDefinition) => each.name === name);
    const scenario = workloads.find((each: Workload) => each.name === spec.workload)?.scenario;
    return rule.hasEscaped ? {} : { system, scenario };
  } catch {
    return {};
  } finally {
    rule.isTolerated = false;
  }
}

/** Gives a fresh target what has been added to the loaded one: its images, or the services of its stack. */
export function withResolvedParts(fresh: ServerDefinition, loaded: ServerDefinition): ServerDefinition {
  if (loaded.stack === undefined) return { ...fresh, ...(loaded.images && { images: loaded.images }) };
  const { plan, clientPorts, peerPorts, stack } = loaded;
  return { ...loaded, ...fresh, plan, clientPorts, peerPorts, stack };
}
