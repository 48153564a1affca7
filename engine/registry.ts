/** The registry of all targets, services, workloads, nemeses, and runtimes. */

import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { definitionWithBothNames } from '../harness/former-names.ts';
import type { Announce } from '../harness/ports.ts';
import type { Registry } from '../harness/resolved-test.ts';
import { maskSecrets } from '../harness/secrets.ts';
import type { TestSpec } from '../harness/spec.ts';
import type { AnySystem } from '../harness/systems/container-system.ts';
import type { RegisteredSystem } from '../harness/systems/target-kind.ts';
import { registered, withKind } from '../harness/systems/target-kind.ts';
import type { Nemesis, Workload } from '../harness/test-parts.ts';
import { nemeses } from '../nemesis/index.ts';
import { services } from '../node-contract/services/index.ts';
import { realSystems } from '../targets/real/index.ts';
import { targets } from '../targets/reference/index.ts';
import { workloads } from '../workloads/index.ts';
import { maelstromWorkloads } from '../workloads/maelstrom/index.ts';
import { builtFile } from './built-file.ts';

const built = (name: string): string => fileURLToPath(builtFile(`cli/${name}`));

const nodeProgram = built('node.js');

/** Starts a detached cleanup process, because containers outlive an immediate exit after a second Ctrl-C. */
function abandon(run: string): void {
  spawn(process.execPath, [built('main.js'), 'clean', '--run', run], { detached: true, stdio: 'ignore' }).unref();
}

/** Tells a node process which config file defines its custom target. */
const configArguments = ({ config }: TestSpec): readonly string[] =>
  config === undefined ? [] : [`--config=${config}`];

const say: Announce = (words) => void process.stderr.write(maskSecrets(words));

/** Aliases of target names. */
const shortNames: ReadonlyMap<string, string> = new Map([
  ['2pc', 'two-phase-commit'],
  ['3pc', 'three-phase-commit'],
]);

/** Resolves a target alias to its registered name. */
export const fullTargetName = (name: string): string => shortNames.get(name) ?? name;

/** The built-in targets. */
export const builtInTargets: ReadonlyMap<string, RegisteredSystem> = registered([
  ...targets.values(),
  ...realSystems.values(),
]);

/** The standard workloads whose names are not in `known`. */
const others = (known: ReadonlyMap<string, Workload>) => [...workloads].filter(([name]) => !known.has(name));

interface RegistryOptions {
  readonly keep?: boolean;
  readonly own?: CustomParts;
  /** Whether some of `own` was passed by value, so that other threads cannot load it. */
  readonly isLocal?: boolean;
  /** Whether the target is a Maelstrom program, for which Maelstrom's workloads take precedence. */
  readonly ofProgram?: boolean;
}

/** The custom parts that a config file adds. */
export interface CustomParts {
  readonly targets?: readonly AnySystem[];
  readonly workloads?: readonly Workload[];
  readonly nemeses?: readonly Nemesis[];
}

const withCustom = <Part extends { readonly name: string }>(
  known: ReadonlyMap<string, Part>,
  own: readonly Part[] = [],
): ReadonlyMap<string, Part> =>
  own.length === 0 ? known : new Map([...known, ...own.map((part) => [part.name, part] as const)]);

/**
 * Creates a registry of the built-in and the custom parts. Runtimes are loaded on first use. With `keep`, containers
 * are not removed after a run.
 */
export const createRegistry = ({
  keep = false,
  own = {},
  isLocal = false,
  ofProgram = false,
}: RegistryOptions = {}): Registry => ({
  targets: withCustom(builtInTargets, own.targets?.map(withKind)),
  services: withCustom(
    services,
    [...workloads.values(), ...(own.workloads ?? [])].flatMap(({ ownService }) => ownService ?? []),
  ),
  workloads: withCustom(
    ofProgram ? new Map([...maelstromWorkloads, ...others(maelstromWorkloads)]) : workloads,
    own.workloads?.map(definitionWithBothNames),
  ),
  nemeses: withCustom(nemeses, own.nemeses?.map(definitionWithBothNames)),
  runtimes: new Map([
    ['sim', async () => (await import('./simulator/runtime.ts')).simulators(isLocal)],
    [
      'process',
      async () => {
        const { hostedBy, processRuntime, programCommand } = await import('../runtime/real/process/runtime.ts');
        const hosted = hostedBy(nodeProgram);
        return processRuntime(
          (test, directory) =>
            test.spec.program === undefined
              ? [...hosted(test, directory), ...configArguments(test.spec)]
              : programCommand(test.spec.program),
          { announce: (line) => say(`${line}\n`) },
        );
      },
    ],
    [
      'docker',
      async (announce = say) =>
        (await import('../runtime/real/docker/runtime.ts')).dockerRuntime({
          program: nodeProgram,
          proxyProgram: built('proxy.js'),
          diskProgram: built('disks.js'),
          abandon,
          prepareStack: async (...args) =>
            (await import('../runtime/real/compose/stack-nodes.ts')).prepareStack(...args),
          kept: keep ? announce : undefined,
          announce,
        }),
    ],
    [
      'namespace',
      async (announce = say) =>
        (await import('../runtime/real/namespace/runtime.ts')).namespaceRuntime({
          program: nodeProgram,
          argumentsOf: ({ spec }) => configArguments(spec),
          proxyProgram: built('proxy.js'),
          diskProgram: built('disks.js'),
          abandon,
          announce,
        }),
    ],
    [
      'external',
      async (announce = say) =>
        (await import('../runtime/real/external/runtime.ts')).externalRuntime({ abandon, announce }),
    ],
  ]),
});
