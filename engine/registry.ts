/** The registry of all targets, services, workloads, nemeses, runtimes, and drivers. */

import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Test } from '../harness/parts/test.ts';
import { type CustomParts, withCustomParts } from '../harness/run/custom-parts.ts';
import type { Announce } from '../harness/run/interfaces.ts';
import type { Registry } from '../harness/run/resolved-test.ts';
import { maskSecrets } from '../harness/secrets/secrets.ts';
import type { TestSpec } from '../harness/spec/spec.ts';
import { indexTargets, type RegisteredSystem } from '../harness/systems/target-kind.ts';
import { nemeses } from '../nemesis/index.ts';
import { services } from '../node-contract/services/index.ts';
import type { DrivenTest } from '../runtime/sim/hosting/servers/simulation-driver.ts';
import { realSystems } from '../targets/real/index.ts';
import { targets } from '../targets/reference/index.ts';
import { workloads } from '../workloads/index.ts';
import { maelstromWorkloads } from '../workloads/maelstrom/index.ts';
import { builtFile } from './built-file.ts';

const cliPath = (name: string): string => fileURLToPath(builtFile(`cli/${name}`));

const nodeProgram = cliPath('node.js');

/** Starts a detached cleanup process, because containers outlive an immediate exit after a second Ctrl-C. */
function cleanUpDetached(run: string): void {
  spawn(process.execPath, [cliPath('main.js'), 'clean', '--run', run], { detached: true, stdio: 'ignore' }).unref();
}

/** Tells a node process which config file defines its custom target. */
const configArguments = ({ config }: TestSpec): readonly string[] =>
  config === undefined ? [] : [`--config=${config}`];

const announceOnStderr: Announce = (text) => void process.stderr.write(maskSecrets(text));

const targetAliases: ReadonlyMap<string, string> = new Map([
  ['2pc', 'two-phase-commit'],
  ['3pc', 'three-phase-commit'],
]);

export const fullTargetName = (name: string): string => targetAliases.get(name) ?? name;

export const builtInTargets: ReadonlyMap<string, RegisteredSystem> = indexTargets([
  ...targets.values(),
  ...realSystems.values(),
]);

interface RegistryOptions {
  readonly keep?: boolean;
  readonly custom?: CustomParts;
  /** Whether some of `custom` was passed by value, so that other threads cannot load it. */
  readonly isLocal?: boolean;
  /** Whether the target is a Maelstrom program, for which Maelstrom's workloads take precedence. */
  readonly isProgram?: boolean;
}

/**
 * Creates a registry of the built-in and the custom parts. Runtimes are loaded on first use. With `keep`, containers
 * are not removed after a run.
 */
export function createRegistry({
  keep = false,
  custom = {},
  isLocal = false,
  isProgram,
}: RegistryOptions = {}): Registry {
  const builtIn = { targets: builtInTargets, services, nemeses, runtimes: runtimesOf(keep, isLocal) };
  const others = [...workloads].filter(([name]) => !maelstromWorkloads.has(name));
  return withCustomParts(
    { ...builtIn, workloads: isProgram ? new Map([...maelstromWorkloads, ...others]) : workloads },
    custom,
  );
}

/** Gives a test the driver that its spec asks for, if any. */
export async function withDriver(test: Test): Promise<Test> {
  const { trial } = test.spec;
  if (trial === undefined) return test;
  const { TrialDriver } = await import('../races/driver.ts');
  const driven: DrivenTest = { ...test, driver: new TrialDriver(trial, test) };
  return driven;
}

const runtimesOf = (keep: boolean, isLocal: boolean): Registry['runtimes'] =>
  new Map([
    ['sim', async () => (await import('./simulator/runtime.ts')).createSimRuntime(isLocal)],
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
          { announce: (line) => announceOnStderr(`${line}\n`) },
        );
      },
    ],
    [
      'docker',
      async (announce = announceOnStderr) =>
        (await import('../runtime/real/docker/runtime.ts')).dockerRuntime({
          program: nodeProgram,
          proxyProgram: cliPath('proxy.js'),
          diskProgram: cliPath('disks.js'),
          abandon: cleanUpDetached,
          prepareStack: async (...args) =>
            (await import('../runtime/real/compose/docker-stack.ts')).prepareStack(...args),
          kept: keep ? announce : undefined,
          announce,
        }),
    ],
    [
      'namespace',
      async (announce = announceOnStderr) =>
        (await import('../runtime/real/namespace/runtime.ts')).namespaceRuntime({
          program: nodeProgram,
          argumentsOf: ({ spec }) => configArguments(spec),
          proxyProgram: cliPath('proxy.js'),
          diskProgram: cliPath('disks.js'),
          abandon: cleanUpDetached,
          announce,
        }),
    ],
    [
      'external',
      async (announce = announceOnStderr) =>
        (await import('../runtime/real/external/runtime.ts')).externalRuntime({ abandon: cleanUpDetached, announce }),
    ],
  ]);
