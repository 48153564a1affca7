/**
 * The namespace runtime: runs state machines or a third-party system as local processes, in real time. Each node has a
 * network namespace, in which the kernel injects faults.
 */

import { existsSync } from 'node:fs';
import { asTyped } from '../../../harness/diagnostics/as-typed.ts';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import type { Test } from '../../../harness/parts/test.ts';
import type { Execution } from '../../../harness/results/execution.ts';
import type { Runtime, Session } from '../../../harness/run/interfaces.ts';
import type { FaultName } from '../../../harness/spec/fault.ts';
import type { TestedSystem } from '../../../harness/systems/target-kind.ts';
import { triggerRefusal } from '../../cluster/node-faults.ts';
import { Observer } from '../../cluster/observer.ts';
import { newRunLabels, runLabel } from '../../os/labels.ts';
import { type Command, isRoot, soleUser } from '../../os/root.ts';
import { onExit } from '../../os/signals.ts';
import { PodCluster } from '../../pods/cluster.ts';
import type { Hosting } from '../../pods/hosting.ts';
import { needsProxy } from '../../refusals.ts';
import { SystemNodes } from '../../servers/system-nodes.ts';
import { disksFor } from '../fuse-disk/disks.ts';
import { type Kernel, kernelScript, readKernel } from '../kernel-pods/kernel.ts';
import { checkSeparateNetworks, refusalOf } from '../kernel-pods/refusals.ts';
import { type PodRuntimeOptions, runOn } from '../kernel-pods/run.ts';
import { dataFolder, nodePort } from '../kernel-pods/state-machine-node.ts';
import { StateMachineNodes } from '../kernel-pods/state-machine-nodes.ts';
import { nodeArguments, nodeCommand } from '../real-time/command-line.ts';
import { removeOrphans, removeRun } from './leftovers.ts';
import { openNamespaces } from './namespaces.ts';
import { missingNamespacePrerequisite, namespaceAlternatives } from './prerequisites.ts';
import { Processes } from './processes.ts';

export interface NamespaceOptions extends PodRuntimeOptions {
  /** Returns extra arguments for `program`. */
  readonly argumentsOf?: (test: Test) => readonly string[];
}

/** Opens the namespace runtime. Throws a RuntimeFailed if this process cannot create namespaces. */
export async function namespaceRuntime(options: NamespaceOptions): Promise<Runtime> {
  const kernel = await probeKernel();
  return {
    name: 'namespace',
    refuses: (fault, system) => refusalOf(fault, kernel, system) ?? refusalWithoutRoot(fault, system),
    refusesTriggers: triggerRefusal,
    execute: (session) => execute(session, options),
  };
}

/** Proxies need real root, because a proxy's traffic is identified by its group and a user namespace has only one. */
const refusalWithoutRoot = (fault: FaultName, system: TestedSystem | undefined): string | undefined =>
  needsProxy(fault) && system?.kind === 'server' && (!isRoot() || soleUser() !== undefined)
    ? 'delay proxies must run under a separate group, which needs root (use sudo)'
    : undefined;

/** Probes the kernel's features. Throws a RuntimeFailed if this process cannot create namespaces. */
export async function probeKernel(): Promise<Kernel> {
  const missing = missingNamespacePrerequisite();
  if (missing !== undefined) throw new RuntimeFailed(`--runtime namespace needs ${missing}; ${namespaceAlternatives}`);
  const namespaces = await openNamespaces();
  try {
    return readKernel((await namespaces.shell.run(kernelScript)).split('\n'));
  } finally {
    await namespaces.close();
  }
}

async function execute(session: Session, options: NamespaceOptions): Promise<Execution> {
  checkSeparateNetworks(session.test);
  if (!isRoot())
    throw new RuntimeFailed(
      '--runtime namespace needs root: run this program with sudo, or under unshare --user --map-root-user --net',
    );
  const { test, signal } = session;
  const { abandon = () => {}, announce = () => {}, proxyProgram = '', diskProgram = '' } = options;
  const warnOfLeftovers = (error: Error): void =>
    announce(`could not remove all leftovers: run ${asTyped('ftest clean')} to retry (${error.message})\n`);
  await removeOrphans().catch(warnOfLeftovers);
  const labels = newRunLabels();
  const run = labels[runLabel];
  const observer = new Observer(session.journal);
  // Mount the disks first, because a namespace inherits only the mounts that exist when it is created.
  const disks = await disksFor(test, diskProgram, labels);
  const processes = new Processes({ labels, proxyProgram, disks });
  const hosting = hostingFor(test, processes, observer, options);
  const cluster = new PodCluster(test, processes, hosting, observer);
  const release = onExit(() => abandon(run));
  try {
    return await runOn(cluster, session, hosting, observer);
  } catch (error) {
    return observer.interrupted(error, signal);
  } finally {
    cluster.stop();
    await processes.close();
    await cluster.startEnded;
    await disks?.close();
    await removeRun(run).catch(warnOfLeftovers);
    release();
  }
}

function hostingFor(
  test: Test,
  processes: Processes,
  observer: Observer,
  { program, argumentsOf = () => [] }: NamespaceOptions,
): Hosting {
  if (test.system.kind === 'server') return new SystemNodes(test.system, test, processes);
  if (!existsSync(program)) throw new Error(`the nodes' program ${program} is missing: run npm run build`);
  const commandOf = (each: Test): Command => [
    ...nodeCommand(program, nodeArguments(each, dataFolder, nodePort)),
    ...argumentsOf(each),
  ];
  return new StateMachineNodes(test, (id, each) => processes.hostedSandboxFor(id, commandOf(each)), observer);
}
