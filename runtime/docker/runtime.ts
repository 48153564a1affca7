/**
 * Runs a test in containers of this machine's Docker, in real time: ftest's own nodes or a third-party system, broken
 * by the kernel.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import type { Execution, Runtime, Session } from '../../harness/ports.ts';
import type { Test } from '../../harness/resolved-test.ts';
import { namedImage } from '../../harness/systems/container-system.ts';
import { type Disks, disksFor } from '../fuse-disk/disks.ts';
import { unlessAborted } from '../interruption.ts';
import { newRunLabels, runLabel } from '../os/labels.ts';
import { onFatalSignal } from '../os/signals.ts';
import type { Box } from '../pods/box.ts';
import { Cluster, type Hosting } from '../pods/cluster.ts';
import { dataFolder, nodePort } from '../pods/own-node.ts';
import { OwnNodes } from '../pods/own-nodes.ts';
import { refusalOf } from '../pods/refusals.ts';
import { runOn } from '../pods/run.ts';
import { nodeArguments, writeNodeArguments } from '../real-time/command-line.ts';
import { whyNoMoments } from '../real-time/node-faults.ts';
import { Observer } from '../real-time/observer.ts';
import { SystemNodes } from '../third-party/system-nodes.ts';
import { askKernel } from './ask-kernel.ts';
import { Containers } from './containers.ts';
import { answers, connectEngine, DockerFailed, type Engine, reasonOf } from './engine.ts';
import type { Announce } from './image-sources.ts';
import { ensureNodeImage, ensurePodImage, ensureProgramImage, nodeBinary, programInImage } from './images.ts';
import { ofRun, orphaned, remove } from './leftovers.ts';

export interface DockerOptions {
  /** A JavaScript file that hosts nodes, as `parseNodeArguments` and `hostNodeOnTcp` say. */
  readonly program: string;
  /** A JavaScript file that delays what third-party nodes send, as cli/proxy.ts does. Without it nothing is delayed. */
  readonly proxyProgram?: string;
  /** A JavaScript file that third-party nodes have their disks in, as cli/disks.ts does. Without it no disk fails. */
  readonly diskProgram?: string;
  /** Called when this process exits in mid run: has what the run of that name made removed by another. */
  readonly abandon?: (run: string) => void;
  /** Where given, everything is kept at the end, running, and this is called with how to look inside. */
  readonly kept?: ((words: string) => void) | undefined;
  /**
   * Called with what is being done when it may take minutes, as to pull an image, and with what could not be removed.
   */
  readonly announce?: Announce;
}

/** Throws a DockerFailed where no Docker answers. */
export async function dockerRuntime(options: DockerOptions): Promise<Runtime> {
  const engine = await connectEngine();
  const kernel = await askKernel(engine, await ensurePodImage(engine.docker));
  return {
    name: 'docker',
    refuses: (fault, system) => refusalOf(fault, kernel, system),
    refusesMoments: whyNoMoments,
    execute: (session) => execute(session, engine, options),
  };
}

async function execute(session: Session, engine: Engine, options: DockerOptions): Promise<Execution> {
  const { signal } = session;
  const { announce = () => {} } = options;
  const observer = new Observer(session.journal);
  await remove(engine.docker, orphaned).catch((error) =>
    announce(
      `what earlier runs left could not all be removed, and stays until ${asTyped('ftest clean')} can (${reasonOf(error)})\n`,
    ),
  );
  const labels = newRunLabels(options.kept !== undefined);
  const disks = await disksFor(session.test, options.diskProgram ?? '', labels);
  try {
    const prepared = await unlessAborted(prepare(session.test, engine, labels, observer, options, disks), signal);
    return await executeIn(prepared, labels[runLabel], session, engine, observer, options);
  } catch (error) {
    if (signal === undefined || error !== signal.reason) throw error;
    // Interrupted before it began.
    return { duration: 0, ...observer.observed() };
  } finally {
    await disks?.close();
  }
}

/** What a cluster is made of. */
interface Prepared {
  readonly containers: Containers;
  readonly hosting: Hosting;
}

/** Rejects with the signal's reason where that is aborted before all nodes serve. */
async function executeIn(
  { containers, hosting }: Prepared,
  run: string,
  session: Session,
  engine: Engine,
  observer: Observer,
  options: DockerOptions,
): Promise<Execution> {
  const { test, signal } = session;
  const cluster = new Cluster(test, containers, hosting, observer);
  const abandon = (): void => options.abandon?.(run);
  if (options.kept === undefined) process.on('exit', abandon);
  const release = options.kept === undefined ? onFatalSignal(abandon) : undefined;
  try {
    return await runOn(cluster, session, hosting, observer);
  } catch (error) {
    throw signal !== undefined && error === signal.reason ? error : await explain(engine, error);
  } finally {
    cluster.stop();
    // Where Docker is gone, the error says so, and the next run removes what is left.
    if (options.kept !== undefined) options.kept(howToLookInside(run, test));
    else if (await answers(engine)) await clear(cluster, run, engine, options);
    process.off('exit', abandon);
    release?.();
  }
}

/** A run that is over has its verdict, whether or not all of it can be removed. */
async function clear(
  cluster: Cluster,
  run: string,
  { docker }: Engine,
  { announce = () => {} }: DockerOptions,
): Promise<void> {
  if (!cluster.begun) {
    // What the start waits for ends with the containers, and what it was just making is there afterwards.
    await remove(docker, ofRun(run)).catch(() => {});
    await cluster.startEnded;
  }
  await remove(docker, ofRun(run)).catch((error) =>
    announce(
      `not all of this run could be removed: ${asTyped(`ftest clean --run ${run}`)} tries again (${reasonOf(error)})\n`,
    ),
  );
}

/** Makes the images that are not there yet. */
async function prepare(
  test: Test,
  { docker }: Engine,
  labels: ReturnType<typeof newRunLabels>,
  observer: Observer,
  { program, proxyProgram = '', announce = () => {} }: DockerOptions,
  disks: Disks | undefined,
): Promise<Prepared> {
  const { system } = test;
  const podImage = await ensurePodImage(docker);
  const containers = new Containers({ docker, podImage, labels, proxyProgram, announce, disks });
  if (system.kind === 'server') return { containers, hosting: new SystemNodes(system, test, containers) };
  const boxOf = async (id: string, each: Test): Promise<Box> => {
    const instead = namedImage(each.spec);
    const base = instead === undefined ? undefined : (await containers.ensureImage(instead)).name;
    const image = await ensureProgramImage(docker, program, base ?? (await ensureNodeImage(docker)));
    // An image that the user names has its own place for node.
    const node = base === undefined ? nodeBinary : 'node';
    const args = writeNodeArguments(nodeArguments(each, dataFolder, nodePort));
    return containers.ownBoxOf(id, image, [node, await programInImage(program), ...args]);
  };
  return { containers, hosting: new OwnNodes(test, boxOf, observer) };
}

function howToLookInside(run: string, { system, nodeIds }: Test): string {
  const node = `ftest-${run}-${nodeIds[0]}`;
  const program = system.kind === 'server' ? 'sh' : nodeBinary;
  const inside = system.kind === 'server' ? 'if its image has a shell' : `data in ${dataFolder}`;
  return `kept run ${run}. To look inside:
  docker ps --filter label=${runLabel}=${run}
  docker exec -it ${node}-pod bash    its network: nft list ruleset; tc qdisc
  docker exec -it ${node} ${program}    the node's own container, ${inside}
  ${asTyped(`ftest clean --run ${run}`)}
`;
}

/** A Docker that is stopped ends its containers first: whatever failed then, it was that. */
async function explain(engine: Engine, error: unknown): Promise<unknown> {
  for (let attempt = 0; attempt < 10; attempt++) {
    await sleep(250);
    if (await answers(engine)) continue;
    const reason = error instanceof Error ? error.message.split('\n')[0] : String(error);
    return new DockerFailed(
      `Docker has stopped answering in mid run (${reason}): start it, then ${asTyped('ftest clean')} removes what was left`,
    );
  }
  return error;
}
