/** Resolves the Compose stack of a test, which `--compose` or `defineStack` names. */

import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { firstFlagSet } from '../../harness/options/spec-options.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { ServerDefinition } from '../../harness/systems/server-definition.ts';
import { completeStack, stackSettingsIn, unnamedStack } from '../../harness/systems/stack.ts';
import { withKind } from '../../harness/systems/target-kind.ts';
import { type Freshness, sharedInput } from './shared-inputs.ts';

interface StackTest extends Pick<TestSpec, 'target' | 'options'> {
  /** Default: the replicas in the Compose file. */
  readonly nodes?: number | undefined;
  readonly runtime?: TestSpec['runtime'] | undefined;
  /** Whether the requests come from a test of an application, so that the service with a published port is the default. */
  readonly callsFront?: boolean;
}

/**
 * Returns a registry in which the test's target, if it is a stack, has its nodes and ports. Stacks are resolved only
 * when they are tested, so that a config file can be loaded without Compose.
 */
export async function withStack(
  registry: Registry,
  { target, options, nodes, runtime, callsFront }: StackTest,
  freshness: Freshness = 'fresh',
): Promise<Registry> {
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
  const { frontServiceOf, readStack, resolveStack, withResolvedStack } = await import('../../runtime/compose/stack.ts');
  const { registerSecretsOf } = await import('../../runtime/compose/variables.ts');
  const given = { ...system.stack, ...overrides, ...(compose && { compose }) };
  const files = await sharedInput([given.compose, given.profile], freshness, () => readStack(given));
  if (freshness === 'inherited') registerSecretsOf(files.project, files.variables);
  const stack = { ...given, service: given.service ?? (callsFront ? frontServiceOf(files.project) : undefined) };
  const isSimulated = runtime === 'sim' || system.standIns !== undefined;
  const resolved = await withStandIns(
    withResolvedStack({ ...system, stack }, resolveStack(files, stack, nodes, isSimulated)),
  );
  return { ...registry, targets: new Map([...registry.targets, [target, withKind(resolved)]]) };
}

/** Adds the roles of a resolved stack's stand-ins. Its databases are services, which need no such expansion. */
export async function withStandIns({ databases, ...system }: ServerDefinition): Promise<ServerDefinition> {
  const expanded =
    system.standIns && (await import('../../targets/real/databases/with-databases.ts')).withDatabases(system);
  return { ...(expanded ?? system), ...(databases && { databases }) };
}
