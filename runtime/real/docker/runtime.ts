/**
 * The Docker runtime: runs state machines or a third-party system in local containers, in real time, and injects faults
 * through the kernel.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { asTyped } from '../../../harness/diagnostics/as-typed.ts';
import { RuntimeFailed } from '../../../harness/diagnostics/failures.ts';
import type { Test } from '../../../harness/parts/test.ts';
import type { Execution } from '../../../harness/results/execution.ts';
import type { Runtime, Session } from '../../../harness/run/interfaces.ts';
import { namedImage } from '../../../harness/systems/server-definition.ts';
import { startAdvice } from '../../../harness/systems/stack.ts';
import { triggerRefusal } from '../../cluster/node-faults.ts';
import { Observer } from '../../cluster/observer.ts';
import { unlessAborted } from '../../interruption.ts';
import { newRunLabels, runLabel } from '../../os/labels.ts';
import { onExit } from '../../os/signals.ts';
import { PodCluster } from '../../pods/cluster.ts';
import type { Hosting } from '../../pods/hosting.ts';
import type { Sandbox } from '../../pods/sandbox.ts';
import { SystemNodes } from '../../servers/system-nodes.ts';
import { type Disks, disksFor } from '../fuse-disk/disks.ts';
import { checkSeparateNetworks, refusalOf } from '../kernel-pods/refusals.ts';
import { type PodRuntimeOptions, runOn } from '../kernel-pods/run.ts';
import { dataFolder, nodePort } from '../kernel-pods/state-machine-node.ts';
import { StateMachineNodes } from '../kernel-pods/state-machine-nodes.ts';
import { nodeArguments, writeNodeArguments } from '../real-time/command-line.ts';
import { Containers, type ContainersOptions } from './containers.ts';
import { connectEngine, DockerFailed, type Engine, isResponsive, reasonOf } from './engine.ts';
import { ensureNodeImage, ensurePodImage, ensureProgramImage, nodeBinary, programInImage } from './images.ts';
import { belongsToRun, orphaned, remove } from './leftovers.ts';
import { probeKernel } from './pod.ts';

export interface DockerOptions extends PodRuntimeOptions {
  /** Prepares the nodes of a Compose stack. Required to test one. */
  readonly prepareStack?: (
    test: Test,
    options: ContainersOptions,
    observer: Observer,
    signal: AbortSignal,
  ) => Promise<Prepared>;
  /** If set, the containers keep running after the run, and this receives instructions for inspecting them. */
  readonly kept?: ((text: string) => void) | undefined;
}

/** Opens the Docker runtime. Throws a DockerFailed if Docker does not respond. */
export async function dockerRuntime(options: DockerOptions): Promise<Runtime> {
  const engine = await connectEngine();
  const kernel = await probeKernel(engine, await ensurePodImage(engine.docker, options.announce));
  return {
    name: 'docker',
    refuses: (fault, system) => refusalOf(fault, kernel, system),
    refusesTriggers: triggerRefusal,
    execute: (session) => execute(session, engine, options),
  };
}

async function execute(session: Session, engine: Engine, options: DockerOptions): Promise<Execution> {
  checkSeparateNetworks(session.test);
  const { test, signal } = session;
  const { announce = () => {} } = options;
  const observer = new Observer(session.journal);
  await remove(engine.docker, orphaned).catch((error) =>
    announce(
      `could not remove the leftovers of earlier runs: run ${asTyped('ftest clean')} to retry (${reasonOf(error)})\n`,
    ),
  );
  const labels = newRunLabels(options.kept !== undefined);
  const run = labels[runLabel];
  const disks = await disksFor(test, options.diskProgram ?? '', labels);
  const release = options.kept === undefined ? onExit(() => options.abandon?.(run)) : undefined;
  let cluster: PodCluster | undefined;
  try {
    const { containers, hosting } = await prepare(session, engine, labels, observer, options, disks);
    cluster = new PodCluster(test, containers, hosting, observer);
    return await runOn(cluster, session, hosting, observer);
  } catch (error) {
    const advice = (test.system as { readonly [startAdvice]?: string })[startAdvice];
    if (advice && cluster?.hasStarted === false && error instanceof RuntimeFailed) error.message += `\n${advice}`;
    if (signal === undefined || error !== signal.reason) throw await diagnose(engine, error);
    // The run was interrupted during startup.
    return { duration: 0, ...observer.observed() };
  } finally {
    cluster?.stop();
    // If Docker is down, the error reports that, and the next run removes the leftovers.
    if (options.kept !== undefined) options.kept(inspectionInstructions(run, test));
    else if (await isResponsive(engine)) await cleanUp(cluster, run, engine, options);
    release?.();
    await disks?.close();
  }
}

export interface Prepared {
  readonly containers: Containers;
  readonly hosting: Hosting;
}

/** Removes a run's resources. A failure is only a warning, so that the run keeps its verdict. */
async function cleanUp(
  cluster: PodCluster | undefined,
  run: string,
  { docker }: Engine,
  { announce = () => {} }: DockerOptions,
): Promise<void> {
  if (cluster?.hasStarted === false) {
    // Removing the containers unblocks the startup, which may still create more. The second pass removes those.
    await remove(docker, belongsToRun(run)).catch(() => {});
    await cluster.startEnded;
  }
  await remove(docker, belongsToRun(run)).catch((error) =>
    announce(
      `could not clean up after this run: run ${asTyped(`ftest clean --run ${run}`)} to retry (${reasonOf(error)})\n`,
    ),
  );
}

/** Builds any missing images and chooses how to host the nodes. */
async function prepare(
  { test, signal = new AbortController().signal }: Session,
  { docker }: Engine,
  labels: ReturnType<typeof newRunLabels>,
  observer: Observer,
  { program, proxyProgram = '', announce = () => {}, prepareStack }: DockerOptions,
  disks: Disks | undefined,
): Promise<Prepared> {
  const { system } = test;
  const podImage = await unlessAborted(ensurePodImage(docker), signal);
  const shared = { docker, podImage, labels, proxyProgram, announce, disks };
  if (system.kind === 'server' && system.stack && prepareStack) return prepareStack(test, shared, observer, signal);
  const containers = new Containers(shared);
  if (system.kind === 'server') return { containers, hosting: new SystemNodes(system, test, containers) };
  const nodeImage = await unlessAborted(ensureNodeImage(docker, announce), signal);
  const sandboxOf = async (id: string, each: Test): Promise<Sandbox> => {
    const customImage = namedImage(each.spec);
    const base = customImage === undefined ? undefined : (await containers.ensureImage(customImage)).name;
    const image = await ensureProgramImage(docker, program, base ?? nodeImage);
    // A custom image may keep node anywhere on its PATH.
    const node = base === undefined ? nodeBinary : 'node';
    const args = writeNodeArguments(nodeArguments(each, dataFolder, nodePort));
    return containers.hostedSandboxFor(id, image, [node, await programInImage(program), ...args]);
  };
  return { containers, hosting: new StateMachineNodes(test, sandboxOf, observer) };
}

function inspectionInstructions(run: string, { system, nodeIds }: Test): string {
  const node = `ftest-${run}-${nodeIds[0]}`;
  const container = system.kind === 'server' && system.stack ? `ftest-${run}_${nodeIds[0]}` : node;
  const program = system.kind === 'server' ? 'sh' : nodeBinary;
  const note = system.kind === 'server' ? 'if its image has a shell' : `data in ${dataFolder}`;
  return `kept run ${run}. To inspect it:
  docker ps --filter label=${runLabel}=${run}
  docker exec -it ${node}-pod bash    its network: nft list ruleset; tc qdisc
  docker exec -it ${container} ${program}    the node's container, ${note}
  ${asTyped(`ftest clean --run ${run}`)}
`;
}

/**
 * Replaces `error` if Docker stops responding shortly after it. A stopping daemon kills its containers first, so the
 * original error is only a symptom.
 */
async function diagnose(engine: Engine, error: unknown): Promise<unknown> {
  for (let attempt = 0; attempt < 10; attempt++) {
    await sleep(250);
    if (await isResponsive(engine)) continue;
    const reason = error instanceof Error ? error.message.split('\n')[0] : String(error);
    return new DockerFailed(
      `Docker stopped responding during the run (${reason}): start it, then run ${asTyped('ftest clean')} to remove the leftovers`,
    );
  }
  return error;
}
