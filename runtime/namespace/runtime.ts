/**
 * Runs a test on processes of this machine, in real time, each in a network of its own that the kernel breaks: ftest's
 * own nodes or a third-party system.
 */
import { existsSync } from 'node:fs';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import type { FaultName } from '../../harness/fault.ts';
import type { Execution, Runtime, Session } from '../../harness/ports.ts';
import type { Test } from '../../harness/resolved-test.ts';
import type { TestedSystem } from '../../harness/systems/target-kind.ts';
import { RuntimeFailed } from '../failure.ts';
import { disksFor } from '../fuse-disk/disks.ts';
import { newRunLabels, runLabel } from '../os/labels.ts';
import { type Command, isRoot, soleUser } from '../os/root.ts';
import { onFatalSignal } from '../os/signals.ts';
import { Cluster, type Hosting } from '../pods/cluster.ts';
import { type Kernel, kernelScript, readKernel } from '../pods/kernel.ts';
import { dataFolder, nodePort } from '../pods/own-node.ts';
import { OwnNodes } from '../pods/own-nodes.ts';
import { refusalOf } from '../pods/refusals.ts';
import { runOn } from '../pods/run.ts';
import { nodeArguments, writeNodeArguments } from '../real-time/command-line.ts';
import { whyNoMoments } from '../real-time/node-faults.ts';
import { Observer } from '../real-time/observer.ts';
import { SystemNodes } from '../third-party/system-nodes.ts';
import { removeOrphans, removeRun } from './leftovers.ts';
import { insteadOfNamespaces, lackOfNamespaces } from './missing.ts';
import { Processes } from './processes.ts';
import { Space } from './space.ts';

export interface NamespaceOptions {
  /** A JavaScript file that hosts nodes, as `parseNodeArguments` and `hostNodeOnTcp` say. */
  readonly program: string;
  /** What it is started with besides. */
  readonly argumentsOf?: (test: Test) => readonly string[];
  /** A JavaScript file that delays what third-party nodes send, as cli/proxy.ts does. */
  readonly proxyProgram?: string;
  /** A JavaScript file that third-party nodes have their disks in, as cli/disks.ts does. Without it no disk fails. */
  readonly diskProgram?: string;
  /** Called when this process exits in mid run: has what the run of that name made removed by another. */
  readonly abandon?: (run: string) => void;
  readonly announce?: (words: string) => void;
}

/** Throws a RuntimeFailed where this process cannot have namespaces of its own. */
export async function namespaceRuntime(options: NamespaceOptions): Promise<Runtime> {
  const kernel = await askKernel();
  return {
    name: 'namespace',
    refuses: (fault, system) => refusalOf(fault, kernel, system) ?? refusalWithoutRoot(fault, system),
    refusesMoments: whyNoMoments,
    execute: (session) => execute(session, options),
  };
}

/** A proxy is known by its group, and a user namespace has one group only. */
const refusalWithoutRoot = (fault: FaultName, system: TestedSystem | undefined): string | undefined =>
  fault === 'delay' && system?.kind === 'server' && (!isRoot() || soleUser() !== undefined)
    ? 'proxies delay what its nodes send, and to tell them from the nodes takes root, as by sudo'
    : undefined;

/** Throws as `namespaceRuntime` does. */
export async function askKernel(): Promise<Kernel> {
  const lack = lackOfNamespaces();
  if (lack !== undefined) throw new RuntimeFailed(`--runtime namespace needs ${lack}; ${insteadOfNamespaces}`);
  const space = await Space.open();
  try {
    return readKernel((await space.shell.run(kernelScript)).split('\n'));
  } finally {
    await space.close();
  }
}

async function execute(session: Session, options: NamespaceOptions): Promise<Execution> {
  if (!isRoot())
    throw new RuntimeFailed(
      '--runtime namespace needs root: run this program by sudo, or by unshare --user --map-root-user --net',
    );
  const { test, signal } = session;
  const { abandon = () => {}, announce = () => {}, proxyProgram = '', diskProgram = '' } = options;
  const complain = (error: Error): void =>
    announce(`not all that runs left could be removed: ${asTyped('ftest clean')} tries again (${error.message})\n`);
  await removeOrphans().catch(complain);
  const labels = newRunLabels();
  const run = labels[runLabel];
  const observer = new Observer(session.journal);
  // Before there are any namespaces: each has what is mounted when it is made.
  const disks = await disksFor(test, diskProgram, labels);
  const processes = new Processes({ labels, proxyProgram, disks });
  const hosting = host(test, processes, observer, options);
  const cluster = new Cluster(test, processes, hosting, observer);
  const leave = (): void => abandon(run);
  process.on('exit', leave);
  const release = onFatalSignal(leave);
  try {
    return await runOn(cluster, session, hosting, observer);
  } catch (error) {
    if (signal === undefined || error !== signal.reason) throw error;
    // Interrupted before it began.
    return { duration: 0, ...observer.observed() };
  } finally {
    cluster.stop();
    await processes.close();
    await cluster.startEnded;
    await disks?.close();
    await removeRun(run).catch(complain);
    process.off('exit', leave);
    release();
  }
}

function host(
  test: Test,
  processes: Processes,
  observer: Observer,
  { program, argumentsOf = () => [] }: NamespaceOptions,
): Hosting {
  if (test.system.kind === 'server') return new SystemNodes(test.system, test, processes);
  if (!existsSync(program)) throw new Error(`the nodes' program ${program} is missing: run npm run build`);
  const commandOf = (each: Test): Command => [
    process.execPath,
    program,
    ...writeNodeArguments(nodeArguments(each, dataFolder, nodePort)),
    ...argumentsOf(each),
  ];
  return new OwnNodes(test, (id, each) => processes.ownBoxOf(id, commandOf(each)), observer);
}
