/** Resolves the Compose stack of a test, which `--compose` or `defineStack` names. */

import { firstFlagSet } from '../../harness/options/spec-options.ts';
import type { Registry } from '../../harness/spec/resolved-test.ts';
import { SpecError, type TestSpec } from '../../harness/spec/spec.ts';
import { completeStack, stackSettingsIn, unnamedStack } from '../../harness/systems/stack.ts';
import { withKind } from '../../harness/systems/target-kind.ts';

interface StackTest extends Pick<TestSpec, 'target' | 'options'> {
  /** Default: the replicas in the Compose file. */
  readonly nodes?: number | undefined;
}

/**
 * Returns a registry in which the test's target, if it is a stack, has its nodes and ports. Stacks are resolved only
 * when they are tested, so that a config file can be loaded without Compose.
 */
export async function withStack(registry: Registry, { target, options, nodes }: StackTest): Promise<Registry> {
  const { compose, ...overrides } = stackSettingsIn(options);
  const known = registry.targets.get(target);
  const system =
    known === undefined && target === unnamedStack && compose !== undefined
      ? { ...completeStack({ name: target, compose }), kind: 'server' as const }
      : known;
  if (system?.kind !== 'server' || system.stack === undefined) {
    const option = firstFlagSet({ options }, 'compose', 'service', 'profile', 'variables', 'allowNetwork');
    if (option === undefined) return registry;
    throw SpecError.conflict(
      `--${option} applies to Compose stacks, not to ${target}: replace the target with --compose FILE`,
    );
  }
  const { resolveStack, withResolvedStack } = await import('../../runtime/real/compose/stack.ts');
  const stack = { ...system.stack, ...overrides, ...(compose && { compose }) };
  const resolved = withResolvedStack({ ...system, stack }, await resolveStack(stack, nodes));
  return { ...registry, targets: new Map([...registry.targets, [target, withKind(resolved)]]) };
}
