/** Everything that can be named on the command line: the one place that knows every part. */
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Nemesis, Registry, Workload } from '../harness/resolved-test.ts';
import type { TestSpec } from '../harness/spec.ts';
import type { AnySystem } from '../harness/systems/container-system.ts';
import type { RegisteredSystem } from '../harness/systems/target-kind.ts';
import { registered, withKind } from '../harness/systems/target-kind.ts';
import { nemeses } from '../nemesis/index.ts';
import { services } from '../protocol/services/index.ts';
import { targets } from '../targets/index.ts';
import { realSystems } from '../targets/real/index.ts';
import { workloads } from '../workloads/index.ts';
import { maelstromWorkloads } from '../workloads/maelstrom/index.ts';
import { builtFile } from './built-file.ts';

const built = (name: string): string => fileURLToPath(builtFile(`cli/${name}`));

const nodeProgram = built('node.js');

/** Containers outlive a process that exits at once, by a second Ctrl-C: another one removes them. */
function abandon(run: string): void {
  spawn(process.execPath, [built('main.js'), 'clean', '--run', run], { detached: true, stdio: 'ignore' }).unref();
}

/** A node of a target that is somebody's own finds it by their configuration. */
const configArguments = ({ config }: TestSpec): readonly string[] =>
  config === undefined ? [] : [`--config=${config}`];

const say = (words: string): boolean => process.stderr.write(words);

/** What people call some targets. */
const shortNames: ReadonlyMap<string, string> = new Map([
  ['2pc', 'two-phase-commit'],
  ['3pc', 'three-phase-commit'],
]);

/** The name under which the registry has a target. */
export const fullTargetName = (name: string): string => shortNames.get(name) ?? name;

/** The targets that come with ftest. */
export const builtInTargets: ReadonlyMap<string, RegisteredSystem> = registered([
  ...targets.values(),
  ...realSystems.values(),
]);

/** Those of ftest that have no namesake. */
const others = (known: ReadonlyMap<string, Workload>) => [...workloads].filter(([name]) => !known.has(name));

interface RegistryOptions {
  readonly keep?: boolean;
  readonly own?: OwnParts;
  /** For a program of the user's own, which knows the workloads of Maelstrom by their names. */
  readonly ofProgram?: boolean;
}

/** What a configuration adds to the parts that come with ftest. */
export interface OwnParts {
  readonly targets?: readonly AnySystem[];
  readonly workloads?: readonly Workload[];
  readonly nemeses?: readonly Nemesis[];
}

const withOwn = <Part extends { readonly name: string }>(
  known: ReadonlyMap<string, Part>,
  own: readonly Part[] = [],
): ReadonlyMap<string, Part> =>
  own.length === 0 ? known : new Map([...known, ...own.map((part) => [part.name, part] as const)]);

/**
 * Runtimes are loaded when they are asked for.
 *
 * @param options.keep containers stay when a run has ended.
 * @param options.own parts of somebody's own.
 */
export const createRegistry = ({ keep = false, own = {}, ofProgram = false }: RegistryOptions = {}): Registry => ({
  targets: withOwn(builtInTargets, own.targets?.map(withKind)),
  services: withOwn(
    services,
    own.workloads?.flatMap(({ ownService }) => ownService ?? []),
  ),
  workloads: withOwn(
    ofProgram ? new Map([...maelstromWorkloads, ...others(maelstromWorkloads)]) : workloads,
    own.workloads,
  ),
  nemeses: withOwn(nemeses, own.nemeses),
  runtimes: new Map([
    [
      'sim',
      async () => {
        const [{ simRuntime }, { withAnyOrder }] = await Promise.all([
          import('../runtime/sim/runtime.ts'),
          import('../runtime/stepped/any-order.ts'),
        ]);
        return withAnyOrder(simRuntime());
      },
    ],
    [
      'process',
      async () => {
        const { hostedBy, processRuntime, programCommand } = await import('../runtime/process/runtime.ts');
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
      async () =>
        (await import('../runtime/docker/runtime.ts')).dockerRuntime({
          program: nodeProgram,
          proxyProgram: built('proxy.js'),
          diskProgram: built('disks.js'),
          abandon,
          kept: keep ? say : undefined,
          announce: say,
        }),
    ],
    [
      'namespace',
      async () =>
        (await import('../runtime/namespace/runtime.ts')).namespaceRuntime({
          program: nodeProgram,
          argumentsOf: ({ spec }) => configArguments(spec),
          proxyProgram: built('proxy.js'),
          diskProgram: built('disks.js'),
          abandon,
          announce: say,
        }),
    ],
    [
      'external',
      async () => (await import('../runtime/external/runtime.ts')).externalRuntime({ abandon, announce: say }),
    ],
  ]),
});
