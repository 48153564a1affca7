/** Targets, workloads, and nemeses, which a program may pass by name or by value. */

import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { shellWord } from '../../harness/diagnostics/shell-word.ts';
import { type OptionValues, specOptions, withOptions } from '../../harness/options/spec-options.ts';
import type { Nemesis, Workload } from '../../harness/parts/test-parts.ts';
import type { CustomParts } from '../../harness/run/custom-parts.ts';
import type { Registry } from '../../harness/run/resolved-test.ts';
import { checkUnmasked } from '../../harness/secrets/spec-secrets.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { ExternalCluster } from '../../harness/systems/external-cluster.ts';
import type { AnySystem, ServerDefinition } from '../../harness/systems/server-definition.ts';
import { withKind } from '../../harness/systems/target-kind.ts';
import { completeCluster } from '../../harness/systems/validate-cluster.ts';
import { checkSystem } from '../../harness/systems/validate-target.ts';
import type { Body } from '../../node-contract/message.ts';
import type { Description } from '../../node-contract/node.ts';
import type { NodeSystem } from '../../node-contract/system.ts';
import { type RecordedRun, readRun } from '../../reports/store/recorded-run.ts';
import { findConfig, registryOf, withInputs } from '../config/config.ts';
import { createRegistry } from '../registry.ts';

export interface Parts<State = unknown, Config = unknown, B extends Body = Body, D extends Description = Description> {
  /**
   * The name of a target, or a target by value: a state machine, the result of defineTarget, or the result of
   * defineCluster. A state machine that is passed by value runs only in the simulator.
   */
  readonly target?: string | NodeSystem<State, Config, B, D> | ServerDefinition | ExternalCluster | undefined;
  /** The name of a workload, or the result of defineWorkload or defineScenario. */
  readonly workload?: string | Workload | undefined;
  /** Names of nemeses, and results of defineNemesis. */
  readonly nemesis?: readonly (string | Nemesis)[] | undefined;
}

/** The input of a command that works on a stored run. If the run had parts that were passed by value, pass them again. */
export interface StoredRunInput<State, Config, B extends Body, D extends Description>
  extends Parts<State, Config, B, D> {
  /** The folder of a stored run, such as `store/latest`. */
  readonly run: string;
  /** The config file that the target comes from. Default: the one that the run names. */
  readonly config?: string | undefined;
}

/** A test that is ready to run. */
export interface Subject {
  readonly spec: TestSpec;
  readonly registry: Registry;
  /** Whether some part was passed by value. Such a test cannot be sent to a worker, so it runs in this thread. */
  readonly isLocal: boolean;
}

interface SplitParts {
  readonly names: { readonly target: string | undefined; readonly workload: unknown; readonly nemesis: unknown };
  /** Undefined if every part was passed by name. */
  readonly byValue: Required<CustomParts> | undefined;
}

const isNamedObject = (part: unknown): part is { readonly name: string } =>
  typeof part === 'object' && part !== null && 'name' in part;

const nameOf = (part: unknown): unknown => (isNamedObject(part) ? part.name : part);

/** Replaces the parts that were passed by value with their names. Throws a SpecError for a malformed target. */
export function splitParts({ target, workload, nemesis }: Parts): SplitParts {
  const name = nameOf(target);
  if (name !== undefined && typeof name !== 'string') {
    throw SpecError.invalidValue('target must be the name of a target, or a target with a name');
  }
  const byValue = {
    targets: [target].filter(isNamedObject) as AnySystem[],
    workloads: [workload].filter(isNamedObject) as Workload[],
    nemeses: [nemesis].flat().filter(isNamedObject) as Nemesis[],
  };
  for (const system of byValue.targets.map(withKind)) {
    if (system.kind === 'existing-cluster') {
      const { kind: _, ...definition } = system;
      completeCluster(definition);
    } else if (system.kind !== 'state-machine') checkSystem(system);
    else if (typeof system.step !== 'function') {
      throw SpecError.invalidDefinition(`the target ${system.name} must define either step or clients`);
    }
  }
  return {
    names: {
      target: name,
      workload: nameOf(workload),
      nemesis: Array.isArray(nemesis) ? nemesis.map(nameOf) : nemesis,
    },
    byValue: Object.values(byValue).some((parts) => parts.length > 0) ? byValue : undefined,
  };
}

export const mergeParts = (config: CustomParts = {}, byValue: CustomParts = {}): CustomParts => ({
  targets: [...(config.targets ?? []), ...(byValue.targets ?? [])],
  workloads: [...(config.workloads ?? []), ...(byValue.workloads ?? [])],
  nemeses: [...(config.nemeses ?? []), ...(byValue.nemeses ?? [])],
});

/**
 * Opens a stored run. Its custom parts come from `parts` if any are passed by value, and otherwise from `config` or the
 * config file that the run names. `check` can refuse the run before any config file is loaded.
 */
export async function openRun(
  path: string,
  config: string | undefined,
  parts: Parts,
  check: (path: string, run: RecordedRun) => void,
): Promise<Subject & { readonly run: RecordedRun }> {
  const run = readRun(requiredPath(path));
  check(path, run);
  const spec = config === undefined ? run.spec : { ...run.spec, config };
  // The search for images would call a masked option invalid. The caller may still give the commands again.
  if (spec.simulator !== undefined) checkUnmasked(withOptions(spec, { client: undefined, test: undefined }));
  const { byValue } = splitParts(parts);
  // A scenario that is passed by value may test a target from the config file.
  const needsConfig = byValue?.targets.length === 0 && spec.config !== undefined;
  const custom = mergeParts(needsConfig ? await findConfig(spec.config) : undefined, byValue);
  const registry =
    byValue === undefined
      ? await registryOf(spec)
      : await withInputs(createRegistry({ custom, isLocal: true }), spec, 'fresh');
  return { run, spec, registry, isLocal: byValue !== undefined };
}

/** A stored run or a schedule may come from someone else, so its client or test command runs only if the caller gives it again. */
export function withGivenCommand(spec: TestSpec, given: Pick<OptionValues, 'client' | 'test'>): TestSpec {
  let checked = spec;
  for (const field of ['client', 'test'] as const) {
    const stored = specOptions(spec)[field];
    if (stored === undefined) continue;
    if (given[field] === undefined) {
      throw SpecError.missingValue(
        `the stored ${field} command runs only if you give it: add --${field} ${shellWord(stored)}`,
      );
    }
    checked = withOptions(checked, { [field]: given[field] });
  }
  return checked;
}

export function requiredPath(run: unknown): string {
  if (typeof run === 'string') return run;
  throw SpecError.invalidValue("run must be the path of a stored run, such as 'store/latest'");
}
