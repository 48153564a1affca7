/** Defines and validates the contents of ftest.config.ts. */

import type { Model } from '../../checkers/models/model.ts';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { asJson, isRecord, namePattern } from '../../harness/diagnostics/definition-checks.ts';
import { orList, unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import type { Nemesis, Workload } from '../../harness/parts/test-parts.ts';
import type { SecretNames } from '../../harness/secrets/credential-names.ts';
import { targetWithBothNames } from '../../harness/spec/former-names.ts';
import { replaceableParts } from '../../harness/spec/replaceable-parts.ts';
import type { AnySystem } from '../../harness/systems/server-definition.ts';
import type { ClusterDefinition } from '../../harness/systems/validate-cluster.ts';
import type { TargetDefinition } from '../../harness/systems/validate-target.ts';
import { checkableWorkloads } from '../../history-check/workloads.ts';
import { reservedNemesisNames } from '../../nemesis/index.ts';
import { services } from '../../node-contract/services/index.ts';
import type { NodeSystem } from '../../node-contract/system.ts';
import { workloads as knownWorkloads } from '../../workloads/index.ts';
import { fullTargetName } from '../registry.ts';
import { defineTarget } from './define-server.ts';
import { checkDefaultWorkload, checkGuarantees, defineCluster } from './define-target.ts';

/** The contents of a config file. Names must be unique within each list. */
export interface Config {
  /** Results of `defineTarget`, `defineStack`, `defineCluster`, or `defineStateMachine`. */
  readonly targets?: readonly AnySystem[];
  /** Results of `defineWorkload` and `defineScenario`, for `--workload` in runs and in `ftest check`. */
  readonly workloads?: readonly Workload[];
  /** Results of `defineNemesis`, for `--nemesis`. */
  readonly nemeses?: readonly Nemesis[];
  /** Results of `defineModel`, for `ftest check --workload`. */
  readonly models?: readonly Model[];
  /** Further names whose values are masked in output, and names whose values are shown. */
  readonly secrets?: SecretNames;
}

const invalid = (message: string): SpecError => SpecError.invalidDefinition(message);

const parts = ['targets', 'workloads', 'nemeses', 'models'] as const;
const fields = [...parts, 'secrets'];

/**
 * Validates a project's configuration. Use it in ftest.config.ts as `export default defineConfig({ targets: [ … ] })`.
 * Throws a SpecError if a part is invalid.
 */
export function defineConfig(config: Config): Required<Omit<Config, 'secrets'>> & Config {
  const input: unknown = config;
  if (!isRecord(input)) throw invalid(`the config must be an object with targets, got ${describeValue(input)}`);
  const unknownField = Object.keys(input).find((key) => !fields.includes(key));
  if (unknownField !== undefined) throw invalid(unknownName('config field', unknownField, fields));
  if (fields.every((field) => input[field] === undefined)) {
    throw invalid(`the config is empty: expected ${orList(parts)}`);
  }
  for (const part of parts) {
    if (input[part] === undefined || Array.isArray(input[part])) continue;
    throw invalid(`${part} must be an array, got ${describeValue(input[part])}`);
  }
  const { workloads = [], nemeses = [], models = [] } = config;
  checkParts('workload', 'defineWorkload', 'create', workloads, [
    ...knownWorkloads.keys(),
    ...checkableWorkloads.keys(),
  ]);
  checkParts('nemesis', 'defineNemesis', 'create', nemeses, reservedNemesisNames);
  checkParts('model', 'defineModel', 'compile', models, [
    ...checkableWorkloads.keys(),
    ...workloads.map(({ name }) => name),
  ]);
  const targets = (config.targets ?? []).map((target, index) => checkTarget(target, index, workloads));
  checkNames(targets.map(({ name }) => name));
  return {
    targets,
    workloads,
    nemeses,
    models,
    ...(config.secrets !== undefined && { secrets: checkSecrets(config.secrets) }),
  };
}

function checkSecrets(secrets: unknown): SecretNames {
  const lists = ['mask', 'show'];
  if (!isRecord(secrets)) throw invalid(`secrets must be an object with mask or show, got ${describeValue(secrets)}`);
  for (const [list, names = []] of Object.entries(secrets)) {
    if (!lists.includes(list)) throw invalid(unknownName('field of secrets', list, lists));
    if (!Array.isArray(names) || !names.every((name) => typeof name === 'string' && name !== ''))
      throw invalid(`secrets.${list} must be an array of names, such as ['pin', '*_code'], got ${asJson(names)}`);
  }
  return secrets;
}

const plurals = { workload: 'workloads', nemesis: 'nemeses', model: 'models' } as const;

/** Validates custom workloads, nemeses, or models. `takenNames` lists the names that are already in use. */
function checkParts(
  kind: keyof typeof plurals,
  factoryName: string,
  method: string,
  input: readonly unknown[],
  takenNames: readonly string[],
): void {
  const reservedNames = takenNames.filter((name) => !replaceableParts.includes(name));
  const names: string[] = [...reservedNames];
  for (const part of input) {
    if (!isRecord(part) || typeof part[method] !== 'function' || typeof part.name !== 'string') {
      throw invalid(`a ${kind} must be the result of ${factoryName}, got ${describeValue(part)}`);
    }
    if (reservedNames.includes(part.name)) {
      throw invalid(`the ${kind} name ${part.name} is already taken: choose another`);
    }
    if (names.includes(part.name)) throw invalid(`two ${plurals[kind]} are named ${part.name}: rename one`);
    names.push(part.name);
  }
}

function checkTarget(target: unknown, index: number, workloads: readonly Workload[]): AnySystem {
  const system = systemOf(target, index, workloads);
  checkDefaultWorkload(system, workloads);
  checkGuarantees(system, workloads);
  return system;
}

function systemOf(target: unknown, index: number, workloads: readonly Workload[]): AnySystem {
  if (isRecord(target) && 'clients' in target && 'nodes' in target) {
    return defineCluster(target as unknown as ClusterDefinition);
  }
  if (isRecord(target) && 'clients' in target) return defineTarget(target as unknown as TargetDefinition);
  if (isRecord(target) && typeof target.step === 'function')
    return checkNodeSystem(targetWithBothNames(target), workloads);
  throw invalid(
    `targets[${index}] must be the result of defineTarget, defineCluster, or defineStateMachine, got ${describeValue(target)}`,
  );
}

const requiredFunctions = ['configure', 'create', 'step', 'describe'];
const requiredLists = ['sources', 'services', 'bugs', 'invariants', 'guarantees'];

function checkNodeSystem(target: Readonly<Record<string, unknown>>, workloads: readonly Workload[]): NodeSystem {
  const { name, summary, coveragePoints } = target;
  if (typeof name !== 'string' || !namePattern.test(name)) {
    throw invalid(
      `a target's name must start with a letter and contain only a-z, 0-9, and -, got ${describeValue(name)}`,
    );
  }
  const check = (part: string, isValid: boolean, expected: string): void => {
    if (!isValid) throw invalid(`the target ${name}: ${part} must be ${expected}, got ${describeValue(target[part])}`);
  };
  for (const part of requiredFunctions) check(part, typeof target[part] === 'function', 'a function');
  for (const part of requiredLists) check(part, Array.isArray(target[part]), 'an array');
  check('summary', typeof summary === 'string', 'a string');
  check('coveragePoints', isRecord(coveragePoints), 'an object');
  const system = target as unknown as NodeSystem;
  const known = [...services.keys(), ...workloads.flatMap(({ ownService }) => ownService?.name ?? [])];
  const unknown = system.services.find((service) => !known.includes(service));
  if (unknown !== undefined) {
    throw invalid(`the target ${name}: ${unknownName('service', String(unknown), known)}`);
  }
  return system;
}

/**
 * The names that were reserved in the first release. Later names cannot be reserved without breaking existing configs,
 * so a custom target replaces a newer built-in one, and `ftest test NAME` runs a target that is named like a newer
 * command.
 */
const reservedCommands: readonly string[] = ['test', 'check', 'replay', 'report', 'list', 'doctor', 'clean', 'help'];
const reservedTargets: readonly string[] =
  'raft paxos single-decree-paxos two-phase-commit three-phase-commit echo etcd'.split(' ');

function checkNames(names: readonly string[]): void {
  for (const [index, name] of names.entries()) {
    if (reservedCommands.includes(name)) throw invalid(`the target name ${name} is a command: choose another`);
    if (reservedTargets.includes(fullTargetName(name))) {
      throw invalid(`the target name ${name} is already taken: choose another`);
    }
    if (names.indexOf(name) !== index) throw invalid(`two targets are named ${name}: rename one`);
  }
}

/** Describes a value briefly for an error message. */
function describeValue(value: unknown): string {
  if (Array.isArray(value)) return 'an array';
  if (typeof value === 'function') return 'a function';
  if (isRecord(value)) {
    const keys = Object.keys(value);
    return keys.length === 0 ? 'an empty object' : `an object with ${keys.slice(0, 5).join(', ')}`;
  }
  return asJson(value);
}
