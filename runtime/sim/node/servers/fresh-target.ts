/**
 * Evaluates a config file again inside the simulation. Client libraries keep connection pools and counters in module
 * state, which would otherwise carry over from one run to the next.
 */
import { resolve } from 'node:path';
import type { ContainerSystem } from '../../../../harness/systems/container-system.ts';
import { withKind } from '../../../../harness/systems/target-kind.ts';
import { escapeRule } from '../escapes.ts';
import { loadBuiltin } from '../programs/builtins.ts';
import { Modules } from '../programs/modules.ts';
import type { World } from '../world.ts';

/**
 * Returns the target as the file defines it. Returns undefined if the file needs something that is not simulated while it
 * loads, such as a native addon for another target.
 *
 * @param ftest The module that imports of 'ftest' yield.
 */
export async function freshTarget(
  { harness }: World,
  config: string,
  name: string,
  ftest: unknown,
): Promise<ContainerSystem | undefined> {
  const modules = new Modules(harness, (id) => (id === 'ftest' ? ftest : loadBuiltin(id)), { name: 'jiti' });
  const rule = harness.stateOf(escapeRule);
  rule.isTolerated = true;
  try {
    const file = resolve(config);
    const { targets = [] } = (await modules.importModule(file, file, undefined, false)).default;
    const system = targets.map(withKind).findLast((each: ContainerSystem) => each.name === name);
    return rule.hasEscaped ? undefined : system;
  } catch {
    return undefined;
  } finally {
    rule.isTolerated = false;
  }
}
