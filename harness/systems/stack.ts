/** The definition of a Compose stack as a target. runtime/compose resolves and runs it. */

import { displayList } from '../../history/display.ts';
import type { ServiceName } from '../../node-contract/service.ts';
import { SpecError } from '../diagnostics/bad-input.ts';
import { asJson, checkName, type Fields } from '../diagnostics/definition-checks.ts';
import { balanceOf, firstFlagSet, specOptions } from '../options/spec-options.ts';
import { type Defined, targetWithBothNames } from '../spec/former-names.ts';
import type { TestSpec } from '../spec/spec.ts';
import type { ServerDefinition, ThirdPartySystem } from './server-definition.ts';
import { checkCommonFields, checkFields, checkStartTime, defaultsFor, thirdPartyFields } from './validate-target.ts';

/** Selects a Compose stack, and the services that clients call. */
export interface StackSettings {
  /** The Compose files, in the order in which they are merged, or one folder in which Compose finds them. */
  readonly compose: string | readonly string[];
  /**
   * The services that clients call, each as `name` or `name:port`. The default port is the first one in the service's
   * `ports` or `expose`, or else the lowest one that its image exposes.
   */
  readonly service?: string | readonly string[] | undefined;
  /** The Compose profiles to enable. */
  readonly profile?: string | readonly string[] | undefined;
  /**
   * The services whose replicas need a majority to make progress. Listed services with one replica each form a quorum
   * together. Default: none.
   */
  readonly quorums?: readonly string[] | undefined;
  /** Lets the containers connect to addresses outside the stack. Default: false. */
  readonly allowNetwork?: boolean | undefined;
}

/** The argument of `defineStack`. Without `clients`, the stack runs its test commands, or takes `--client`. */
export interface StackDefinition
  extends StackSettings,
    Partial<Omit<ThirdPartySystem, 'name'>>,
    Pick<ServerDefinition, 'standIns' | 'startTime' | 'webhooks' | 'notifications' | 'isRefusal'>,
    Pick<ServerDefinition, 'followsLeader' | 'canDelete' | 'operations'> {
  /** The target's name. */
  readonly name: string;
}

/** The name of the target that `--compose` defines. */
export const unnamedStack = 'stack';

/** The workload, and its service, that runs the test commands in a stack's containers. */
export const testCommands = 'test-commands';

/** The key under which `fromCompose` gives a target a sentence to append to its startup errors. */
export const startAdvice = Symbol.for('ftest.startAdvice');

const stackFields: Fields<StackDefinition> = {
  ...thirdPartyFields,
  compose: true,
  service: true,
  profile: true,
  quorums: true,
  allowNetwork: true,
  standIns: true,
  startTime: true,
  webhooks: true,
  notifications: true,
  isRefusal: true,
  followsLeader: true,
  canDelete: true,
  operations: 'an array',
};

/** Returns a target without nodes or ports. They are added when a test resolves the Compose files. */
export function completeStack(definition: StackDefinition): Defined<ServerDefinition> {
  const { compose, service, profile, quorums, allowNetwork, clients = {}, ...rest } = definition;
  checkName('target', rest.name);
  checkFields({ ...definition, clients }, stackFields);
  const stack = { compose, service, profile, quorums, allowNetwork };
  for (const field of ['compose', 'service', 'profile', 'quorums'] as const) {
    const values = [stack[field] ?? []].flat();
    if (values.every((value) => typeof value === 'string') && (values.length > 0 || field !== 'compose')) continue;
    throw SpecError.invalidDefinition(
      `the target ${rest.name} has an invalid ${field}: expected one or more strings, got ${asJson(stack[field])}`,
    );
  }
  const services = Object.keys(clients) as ServiceName[];
  const system: Defined<ServerDefinition> = {
    ...defaultsFor(clients),
    summary: `The Compose stack in ${[compose].flat().join(', ')}.`,
    defaultWorkload: services[0] ?? testCommands,
    ...targetWithBothNames(rest),
    services: [...new Set([...services, testCommands])],
    clients,
    clientPorts: [],
    peerPorts: [],
    plan: () => ({ image: { image: '' }, restart: 'always' }),
    stack,
  };
  if (services.length > 0) checkCommonFields({ ...system, services });
  checkStartTime(system);
  return system;
}

/** Returns the settings that a test's options give or override. */
export function stackSettingsIn(options: TestSpec['options']): Partial<StackSettings> {
  const { compose, service, profile, allowNetwork } = specOptions({ options });
  return {
    ...(compose && { compose }),
    ...(service && { service }),
    ...(profile && { profile }),
    ...(allowNetwork && { allowNetwork }),
  };
}

/** The variables that a stack's Compose files use, by name. The value is undefined if the variable is not defined. */
export type Variables = Readonly<Record<string, string | undefined>>;

const variablesOf = (system: object | undefined): Variables =>
  (system as { readonly resolved?: { readonly variables: Variables } } | undefined)?.resolved?.variables ?? {};

/** Returns the option that records the names of the variables that are set, or nothing if there are none. */
export function recordedVariables(system: object | undefined): { readonly variables?: string } {
  const names = Object.entries(variablesOf(system)).flatMap(([name, value]) => (value ? name : []));
  return names.length === 0 ? {} : { variables: names.join(',') };
}

/** Describes the variables that the test records and that the Compose files still use, but that are not defined now. */
export function describeMissingVariables(system: object | undefined, spec: TestSpec): string | undefined {
  const variables = variablesOf(system);
  const missing =
    specOptions(spec).variables?.filter((name) => name in variables && variables[name] === undefined) ?? [];
  if (missing.length === 0) return undefined;
  return `the test was recorded with a value for ${displayList(missing)}, but there is none now: set it again, or set an empty value, as in ${missing[0]}=, to run without it`;
}

/** Throws a `SpecError` if a test's options do not fit its resolved stack. */
export function checkStack({ name, clients, stack, roles = {} }: ServerDefinition, spec: TestSpec): void {
  const { workload } = spec;
  const option = firstFlagSet(spec, 'image', 'dockerfile', 'upgradeTo');
  if (option !== undefined || balanceOf(spec) === 'haproxy') {
    throw SpecError.conflict(
      `--${option ?? 'balance haproxy'} does not apply to a stack: change the Compose file instead`,
    );
  }
  if (workload === testCommands) return;
  if (!spec.isScenario && specOptions(spec).client === undefined && Object.keys(clients).length === 0) {
    throw SpecError.missingValue(`the ${workload} workload needs a client for ${name}: add --client COMMAND`);
  }
  if ([stack?.service ?? []].flat().length > 0) return;
  throw SpecError.missingValue(
    `clients need a service to call: add --service with one of ${Object.keys(roles).join(', ')}`,
  );
}
