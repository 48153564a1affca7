/** The `define` functions for targets, which validate names against the known workloads, checkers, and faults. */

import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import type { Workload } from '../../harness/parts/test-parts.ts';
import { faultNames } from '../../harness/spec/fault.ts';
import { type Defined, targetWithBothNames } from '../../harness/spec/former-names.ts';
import { defaultSpec, nodeIdsOf, scenarioService } from '../../harness/spec/spec.ts';
import type { ExternalCluster, FaultDefinitions } from '../../harness/systems/external-cluster.ts';
import type { ServerDefinition } from '../../harness/systems/server-definition.ts';
import { completeStack, type StackDefinition } from '../../harness/systems/stack.ts';
import { type ClusterDefinition, completeCluster } from '../../harness/systems/validate-cluster.ts';
import type { Body } from '../../node-contract/message.ts';
import type { Description } from '../../node-contract/node.ts';
import type { NodeSystem, Target } from '../../node-contract/system.ts';
import { workloads } from '../../workloads/index.ts';
import { maelstromWorkloads } from '../../workloads/maelstrom/index.ts';

/**
 * Defines a Docker Compose stack as a target. The Compose files are resolved when a test starts. Throws a SpecError if
 * the definition is invalid.
 */
export const defineStack = (definition: StackDefinition): Defined<ServerDefinition> => completeStack(definition);

type OptionalPart = 'summary' | 'sources' | 'bugs' | 'invariants' | 'configure' | 'describe';

/** The argument of `defineStateMachine`: a `NodeSystem` in which the parts that have defaults are optional. */
export type StateMachineDefinition<
  State,
  B extends Body,
  D extends Description = Description,
  Config extends object = object,
> = Omit<NodeSystem<State, Config, B, D>, OptionalPart> & Partial<Pick<NodeSystem<State, Config, B, D>, OptionalPart>>;

/**
 * Defines a target whose nodes are state machines, which can run in the deterministic simulator. Only `name`,
 * `services`, `defaultWorkload`, `create`, and `step` are required. The type parameters are the node's state, its
 * message bodies, the result of `describe`, and the result of `configure`. If you specify one of the last two, you must
 * also define its function.
 */
export const defineStateMachine = <
  State,
  B extends Body = Body,
  D extends Description = Description,
  Config extends object = object,
>(
  definition: StateMachineDefinition<State, B, D, Config>,
): Defined<NodeSystem<State, Config, B, D>> => ({
  summary: '',
  sources: [],
  bugs: [],
  invariants: [],
  configure: () => ({}) as Config,
  describe: () => ({ role: 'node', primary: false, term: 0 }) as D,
  ...targetWithBothNames(definition),
});

/**
 * Defines an existing cluster as a target, by its addresses, its clients, and the functions that inject faults. Throws
 * a SpecError if the definition is invalid.
 */
export function defineCluster(definition: ClusterDefinition<FaultDefinitions>): Defined<ExternalCluster> {
  const cluster = completeCluster(definition);
  checkDefaultWorkload(cluster);
  checkGuarantees(cluster);
  return cluster;
}

/**
 * Throws a SpecError if one of the target's workloads is unknown or needs a service that the target lacks. `custom` is
 * undefined while the custom workloads are not known yet, and a workload that is named like one of the target's services
 * is then accepted.
 */
export function checkDefaultWorkload(target: Target, custom?: readonly Workload[]): void {
  if (typeof target.defaultWorkload !== 'string') {
    throw SpecError.invalidDefinition(
      `the target ${target.name} must have a defaultWorkload, the name of a workload such as register`,
    );
  }
  checkWorkload(target, target.defaultWorkload, custom);
  if (custom !== undefined) for (const name of target.workloads ?? []) checkWorkload(target, name, custom);
}

function checkWorkload(
  { name, defaultWorkload, services }: Target,
  selected: string,
  custom?: readonly Workload[],
): void {
  const workload = custom?.find((each) => each.name === selected) ?? workloads.get(selected);
  if (workload === undefined) {
    if (custom === undefined && services.includes(selected)) return;
    if (services.includes(scenarioService) && (custom === undefined || selected === scenarioService)) return;
    const known = [...workloads.keys(), ...(custom ?? []).map((each) => each.name)];
    throw SpecError.invalidDefinition(`the target ${name}: ${unknownName('workload', selected, known)}`);
  }
  if (services.includes(workload.service) || workload.scenario !== undefined) return;
  // A target without clients can get them from `--client`.
  if (services.length === 1 && services[0] === scenarioService) return;
  throw SpecError.invalidDefinition(
    `the target ${name}: its ${selected === defaultWorkload ? 'default ' : ''}workload ${selected} needs the service ${workload.service}, but it offers only ${services.join(', ')}`,
  );
}

/** The checkers that do not depend on the workload. */
const generalCheckers = ['recovery', 'convergence', 'invariants', 'nodes', 'availability', 'assertions'];

/** Returns the names of all checkers that a run can have. */
function checkerNames(custom: readonly Workload[]): readonly string[] {
  const names = [...workloads.values(), ...maelstromWorkloads.values(), ...custom].flatMap(({ name, create }) => {
    const spec = defaultSpec('', name, 0);
    return create({ spec, nodeIds: nodeIdsOf(spec) }).checkers.map((checker) => checker.name);
  });
  return [...new Set([...generalCheckers, ...names])];
}

/**
 * Throws a SpecError if a guarantee names an unknown checker or fault. A misspelt name would otherwise make a real
 * violation look like a known limitation.
 */
export function checkGuarantees({ name, services, guarantees = [] }: Target, custom?: readonly Workload[]): void {
  if (guarantees.length === 0) return;
  // A workload that defines its own service has a checker of the same name.
  const checkers = [...checkerNames(custom ?? []), ...(custom === undefined ? services : [])];
  for (const { property, under } of guarantees) {
    if (!checkers.includes(property)) {
      throw SpecError.invalidDefinition(
        `the target ${name} guarantees an ${unknownName('property', property, checkers)}`,
      );
    }
    const unknown = typeof under === 'string' ? undefined : under.find((fault) => !faultNames.includes(fault));
    if (unknown !== undefined) {
      throw SpecError.invalidDefinition(
        `the target ${name} guarantees ${property} under an ${unknownName('fault', unknown, faultNames)}`,
      );
    }
  }
}
