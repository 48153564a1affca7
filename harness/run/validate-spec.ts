import type { Target } from '../../node-contract/system.ts';
import { SpecError } from '../diagnostics/bad-input.ts';
import { orList } from '../diagnostics/did-you-mean.ts';
import { balanceOf, budgetOf, firstFlagSet, specOptions } from '../options/spec-options.ts';
import type { Nemesis, Workload } from '../parts/test-parts.ts';
import { commandWorkload } from '../scenarios/scenario.ts';
import { capabilitiesOf, runtimesHosting } from '../spec/capabilities.ts';
import { isDriven, type RuntimeName, type TestSpec } from '../spec/spec.ts';
import { checkHaproxy } from '../systems/haproxy.ts';
import { namedImage } from '../systems/server-definition.ts';
import { checkStack, testCommands } from '../systems/stack.ts';
import type { OfKind, TestedSystem } from '../systems/target-kind.ts';
import { runtimesFor } from '../systems/validate-target.ts';

interface Parts {
  readonly system: TestedSystem;
  readonly workload: Workload;
  readonly nemeses: readonly Nemesis[];
}

/**
 * Throws a `SpecError` unless the parts work with each other, with the runtime, and with the options.
 *
 * @param workloads all known workloads, from which an error suggests one.
 */
export function checkCombination(
  spec: TestSpec,
  { system, workload, nemeses }: Parts,
  workloads: Iterable<Workload>,
): void {
  checkImage(spec, system);
  checkTls(system, spec);
  const exclusive = nemeses.find((each) => each.alone);
  if (exclusive !== undefined && nemeses.length + (spec.schedule?.faults.length ?? 0) > 1) {
    throw SpecError.conflict(
      `the nemesis ${exclusive.name} cannot be combined with other faults: remove the other nemeses and scheduled faults`,
    );
  }
  if (system.kind === 'server' && system.stack !== undefined) checkStack(system, spec);
  checkBudget(system, spec, nemeses);
  checkBalance(spec, workload, exclusive);
  if (balanceOf(spec) === 'haproxy') checkHaproxy(system, spec);
  const { client, test } = specOptions(spec);
  if (test !== undefined) checkTestCommand(spec, system, test);
  if (client !== undefined) checkClientCommand(system, workload, client);
  else if (workload.scenario !== undefined) {
    if (system.kind !== 'server')
      throw SpecError.unsupported(
        `a scenario needs servers that ftest starts, but ${system.name} is not such a target`,
      );
  } else if (!system.services.includes(workload.service)) {
    throw SpecError.unsupported(
      `workload "${workload.name}" needs the ${workload.service} service, but ${system.name} offers ${system.services.join(', ')}: ${workloadsFor(system, workloads)}`,
    );
  }
  const { hosts, deterministic } = capabilitiesOf(spec.runtime);
  if (spec.simulator !== undefined) checkSimulatedProgram(spec);
  if (system.kind === 'server' || system.kind === 'existing-cluster') checkRuntimeAndSize(system, spec);
  else if (!hosts.includes(system.kind)) {
    const choices = orList(runtimesHosting(system.kind));
    throw SpecError.unsupported(`${system.name} cannot run in the ${spec.runtime} runtime: use --runtime ${choices}`);
  }
  if (spec.schedule?.episodes !== undefined && (!deterministic || system.kind !== 'server'))
    throw SpecError.unsupported('a schedule with episodes requires a server target and --runtime sim');
  if (spec.schedule?.episodes !== undefined && (spec.schedule.ops ?? spec.schedule.addedOps) !== undefined)
    throw SpecError.conflict('a schedule with episodes cannot also list ops');
  if (spec.schedule?.steps !== undefined && !deterministic) {
    throw SpecError.unsupported('a schedule with steps requires the simulator: remove the steps, or use --runtime sim');
  }
}

function workloadsFor(system: Target, workloads: Iterable<Workload>): string {
  const supported = [...workloads].filter(({ service }) => system.services.includes(service));
  if (supported.every(({ scenario }) => scenario !== undefined))
    return 'add a client for it to the target, or use --client';
  return `choose ${supported.map(({ name }) => name).join(' or ')}`;
}

function checkBalance(spec: TestSpec, { name, keepsToNode }: Workload, exclusive: Nemesis | undefined): void {
  const policy = balanceOf(spec);
  if (policy === 'own') return;
  if (keepsToNode) {
    throw SpecError.conflict(`clients of the ${name} workload must stay on one node: remove --balance ${policy}`);
  }
  if (exclusive !== undefined)
    throw SpecError.conflict(`the nemesis ${exclusive.name} chooses the node for each op: remove --balance ${policy}`);
}

/** Rejects nemeses that cause unrecoverable damage, unless the user lifted the budget. */
function checkBudget(system: TestedSystem, spec: TestSpec, nemeses: readonly Nemesis[]): void {
  if (budgetOf(spec) === 'none') return;
  const remedy = 'add --nemesis-budget none to inject it anyway';
  for (const { name: nemesis, damage } of nemeses) {
    if (damage === 'unnoticed')
      throw SpecError.unsupported(`nodes cannot detect the damage from ${nemesis}: ${remedy}`);
    if (damage === 'noticed' && !(system.kind === 'state-machine' && system.toleratesDiskDamage)) {
      throw SpecError.unsupported(`${system.name} does not tolerate the disk damage from ${nemesis}: ${remedy}`);
    }
  }
}

/** Rejects image options that would be ignored. */
function checkImage(spec: TestSpec, { kind }: TestedSystem): void {
  const { runtime } = spec;
  const option = firstFlagSet(spec, 'image', 'dockerfile');
  if (option === undefined || runtime === 'docker' || (runtime === 'sim' && kind === 'server')) return;
  throw SpecError.conflict(`--${option} has no effect in the ${runtime} runtime: remove it, or use --runtime docker`);
}

function checkTls(system: TestedSystem, spec: TestSpec): void {
  if (!specOptions(spec).tls) return;
  if (system.kind !== 'server') {
    throw SpecError.unsupported(
      `--tls applies only to third-party servers that ftest starts, not to ${system.name}: remove --tls`,
    );
  }
  if (!system.tls) {
    throw SpecError.unsupported(
      `the target ${system.name} does not support TLS: remove --tls, or add tls: true and a TLS setup to its definition`,
    );
  }
}

const runtimePhrases: Readonly<Record<RuntimeName, string>> = {
  sim: 'in the simulator',
  process: 'as processes',
  docker: 'in containers',
  namespace: 'as processes',
  external: 'as an existing cluster',
};

/** Throws if a third-party system does not support the runtime or the number of nodes. */
function checkRuntimeAndSize(system: OfKind<'server' | 'existing-cluster'>, spec: TestSpec): void {
  const { runtime, nodes, options } = spec;
  const { name } = system;
  const runtimes = runtimesFor(system, options);
  const sizes = system.kind === 'existing-cluster' ? [system.nodes.length] : system.sizes;
  if (runtime !== 'sim' && system.kind === 'server' && Object.keys(system.standIns ?? {}).length > 0) {
    throw SpecError.unsupported(
      `${name} has stand-ins, and would call the real services outside the simulator: use --runtime sim`,
    );
  }
  const hasImage = namedImage(spec) !== undefined;
  if (!runtimes.includes(runtime) && !(runtime === 'docker' && hasImage)) {
    const phrases = [...new Set(runtimes.map((each) => runtimePhrases[each]))];
    if (runtime === 'process' && runtimes.includes('namespace')) {
      throw SpecError.unsupported(
        `${name} cannot run in the process runtime, in which all nodes share one network: make its plan use the ports and folder of each placement, or add --runtime ${orList(runtimes)}`,
      );
    }
    throw SpecError.unsupported(
      `${name} runs only ${phrases.join(' or ')}, not in the ${runtime} runtime: add --runtime ${orList(runtimes)}`,
    );
  }
  if (sizes !== undefined && !sizes.includes(nodes)) {
    throw SpecError.unsupported(`${name} supports ${sizes.join(' or ')} nodes, not ${nodes}`);
  }
}

/** Rejects the options that need the node contract. */
function checkSimulatedProgram(spec: TestSpec): void {
  if (spec.schedule?.steps !== undefined || specOptions(spec).paranoid) {
    const what = spec.schedule?.steps === undefined ? '--paranoid' : 'a schedule with steps';
    throw SpecError.unsupported(`${what} applies only to state machines, and ${spec.target} is a program`);
  }
}

function checkTestCommand(spec: TestSpec, system: TestedSystem, command: string): void {
  if (system.kind !== 'server')
    throw SpecError.unsupported(`--test needs servers that ftest starts, but ${system.name} is not such a target`);
  if (command.trim() === '') throw SpecError.missingValue('--test needs a command');
  const other = spec.workload === commandWorkload ? firstFlagSet(spec, 'client', 'tls') : 'workload';
  if (other !== undefined) throw SpecError.conflict(`--test and --${other} cannot be combined`);
}

/** A `--client` can implement any service, but it needs a server to connect to. */
function checkClientCommand(system: TestedSystem, workload: Workload, command: string): void {
  if (system.kind !== 'server' && system.kind !== 'existing-cluster') {
    throw SpecError.unsupported(
      `--client applies to servers, stacks, and existing clusters, but ftest sends messages directly to the nodes of ${system.name}: remove --client`,
    );
  }
  if (command.trim() === '') throw SpecError.missingValue('--client needs a command');
  if (workload.service === testCommands || workload.scenario !== undefined) {
    throw SpecError.conflict(
      `the ${workload.name} workload has no clients: remove --client, or choose another --workload`,
    );
  }
}

export function checkNumbers(spec: TestSpec): void {
  checkInteger('nodes', spec.nodes, 1, spec.program === undefined ? 99 : 1000);
  checkInteger('concurrency', spec.concurrency, 1, 10_000);
  checkInteger('seed', spec.seed, 0, 0xffffffff);
  // Below this rate, the intervals exceed the range of `stagger`.
  if (spec.rate !== 0 || spec.program === undefined) {
    checkRange('rate', spec.rate, 0.0005, 1_000_000, 'ops per second');
  }
  checkRange('time limit', spec.timeLimitMs, 1, 86_400_000, 'ms');
  if (!isDriven(spec)) checkRange('op timeout', spec.opTimeoutMs, 1, 3_600_000, 'ms');
  checkRange('nemesis interval', spec.nemesisIntervalMs, 1, 3_600_000, 'ms');
}

function checkInteger(what: string, value: number, min: number, max: number): void {
  if (Number.isInteger(value) && value >= min && value <= max) return;
  throw SpecError.invalidValue(`${what} must be a whole number from ${min} to ${max}, not ${value}`);
}

function checkRange(what: string, value: number, min: number, max: number, unit: string): void {
  if (value >= min && value <= max) return;
  throw SpecError.invalidValue(`${what} must be from ${min} to ${max} ${unit}, not ${value}`);
}
