/** Builds the TestSpec of a test from its options. Every front end uses this. */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { BadInput, SpecError } from '../../harness/diagnostics/bad-input.ts';
import { orList, unknownName } from '../../harness/diagnostics/did-you-mean.ts';
import { specOptionTypes, withOptions } from '../../harness/options/spec-options.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import {
  defaultNemesisIntervalMs,
  defaultSpec,
  type ProgramSpec,
  type RuntimeName,
  scenarioService,
  type TestSpec,
} from '../../harness/spec/spec.ts';
import { programDefaults, programSystem } from '../../harness/systems/program-system.ts';
import { withNodeNames } from '../../harness/systems/roles.ts';
import { defaultNodeCountOf } from '../../harness/systems/server-definition.ts';
import { testCommands } from '../../harness/systems/stack.ts';
import type { TestedSystem } from '../../harness/systems/target-kind.ts';
import { runtimesFor } from '../../harness/systems/validate-target.ts';
import { commandNames } from '../command-names.ts';
import type { Options } from '../options/table.ts';
import { defaultProgramWorkload } from '../options/test-options.ts';
import { fullTargetName } from '../registry.ts';
import { checkPrograms, defaultRuntimeOf, programNodesOf } from './program-spec.ts';

/** The options of `test` and of `test --bin`, with their defaults. */
export type SpecOptions = Omit<Options<'test'>, 'nodes'> & Partial<Options<'bin'>>;

export interface SpecSource {
  readonly target: string;
  /** The program, if the target is one. */
  readonly program?: ProgramSpec | undefined;
  readonly registry: Registry;
  readonly seed: number;
}

/** Throws a SpecError for an unknown target. `resolveTest` checks the other names. */
export async function createSpec(source: SpecSource, options: SpecOptions): Promise<TestSpec> {
  const { system, base } =
    source.program === undefined ? baseForTarget(source, options) : baseForProgram(source, source.program, options);
  const { concurrency, image, dockerfile } = options;
  if (image !== undefined && dockerfile !== undefined) {
    throw SpecError.conflict('--image and --dockerfile cannot be combined');
  }
  if (dockerfile !== undefined && (base.runtime === 'docker' || system.kind === 'server') && !existsSync(dockerfile)) {
    throw BadInput.fileAccess(`--dockerfile ${dockerfile} does not exist`);
  }
  const spec = {
    ...base,
    nemesis: await expandNemeses(options.nemesis ?? [], system, base.runtime, source.registry),
    concurrency: typeof concurrency === 'number' ? concurrency : Number.parseInt(concurrency, 10) * base.nodes,
    rate: options.rate,
    timeLimitMs: options.timeLimitMs,
    opTimeoutMs: options.opTimeoutMs ?? base.opTimeoutMs,
    nemesisIntervalMs: options.nemesisIntervalMs ?? defaultNemesisIntervalMs(options.timeLimitMs),
    bug: options.bug ?? null,
    // The path is absolute, so that a replay from another folder tests the same release.
    options: textOptionsOf({ ...options, programDir: options.programDir && resolve(options.programDir) }),
  };
  return withNodeNames(spec, system);
}

interface Base {
  readonly system: TestedSystem;
  /** The defaults, with the target, workload, runtime, nodes, and seed. */
  readonly base: TestSpec;
}

function baseForTarget(
  { target, registry, seed }: SpecSource,
  { workload, nodes, runtime, client }: SpecOptions,
): Base {
  const system = registry.targets.get(fullTargetName(target));
  if (system === undefined) {
    throw SpecError.unknownName(
      unknownName('target or command', target, [...registry.targets.keys(), ...commandNames]),
    );
  }
  const count = typeof nodes === 'number' ? nodes : defaultNodeCountOf(system);
  const base = defaultSpec(system.name, workload ?? defaultWorkloadOf(system, registry, client), seed, count);
  return { system, base: { ...base, runtime: runtime ?? runtimesFor(system)[0]! } };
}

/** A target without clients runs the only scenario that is defined. */
function defaultWorkloadOf(system: TestedSystem, { workloads }: Registry, client: string | undefined): string {
  const { name, defaultWorkload } = system;
  if (client !== undefined && [testCommands, scenarioService].includes(defaultWorkload)) return 'register';
  if (defaultWorkload !== scenarioService || workloads.has(defaultWorkload)) return defaultWorkload;
  const defined = [...workloads.values()].filter(({ scenario }) => scenario !== undefined).map((each) => each.name);
  const scenarios = system.workloads ?? defined;
  if (scenarios.length === 1 || system.workloads?.[0] !== undefined) return scenarios[0] as string;
  throw SpecError.missingValue(
    scenarios.length === 0
      ? `${name} has no clients, and there is no scenario: add a result of defineScenario to the config's workloads`
      : `${name} has no default workload: add --workload ${orList(scenarios)}`,
  );
}

function baseForProgram({ target, seed }: SpecSource, program: ProgramSpec, options: SpecOptions): Base {
  const { workload = defaultProgramWorkload, runtime = defaultRuntimeOf(program) } = options;
  checkPrograms(program, runtime, options.upgradeTo);
  const nodes = programNodesOf(options);
  const base = programDefaults({ target, workload, seed, nodes: nodes.nodes, options: textOptionsOf(options) });
  return { system: programSystem({ target, workload }, program, []), base: { ...base, runtime, program, ...nodes } };
}

/** The options that `TestSpec.options` holds, as text under the names of their flags. */
export function textOptionsOf(options: Readonly<Record<string, unknown>>): Record<string, string> {
  const fields = Object.keys(specOptionTypes).map((field) => [field, options[field]]);
  return withOptions({ options: {} }, Object.fromEntries(fields)).options;
}

/** Expands `none` to no nemesis, and `all` to each default nemesis whose faults the runtime can inject. */
export async function expandNemeses(
  names: readonly string[],
  system: TestedSystem,
  runtime: RuntimeName,
  registry: Registry,
): Promise<readonly string[]> {
  const keyword = ['none', 'all'].find((name) => names.includes(name));
  if (keyword === undefined) return names;
  if (names.length > 1)
    throw SpecError.conflict(
      `--nemesis ${names.join(',')} is invalid: ${keyword} cannot be combined with other nemeses`,
    );
  if (keyword === 'none') return [];
  const host = await registry.runtimes.get(runtime)?.();
  return [...registry.nemeses.values()]
    .filter(
      ({ isStandard, faults }) => isStandard && faults.every((fault) => host?.refuses(fault, system) === undefined),
    )
    .map(({ name }) => name);
}
