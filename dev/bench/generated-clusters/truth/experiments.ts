/** For each bug, an experiment that shows it without ftest. An experiment never looks at the design's `bug`. */

import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { BugName } from '../bugs.ts';
import type { Design } from '../design.ts';
import { correctTwinOf } from '../generate.ts';
import type { Command, Outcome } from '../server/state-machine.ts';
import { LocalCluster, waitFor } from './local-cluster.ts';

/** Resolves to the violation, if there is one. Rejects if the cluster does not serve when it should. */
type Experiment = (cluster: LocalCluster) => Promise<string | undefined>;

export interface Truth {
  readonly withBug: string | undefined;
  readonly inTwin: string | undefined;
}

export const isAsDesigned = ({ withBug, inTwin }: Truth): boolean => withBug !== undefined && inTwin === undefined;

/** Runs the experiment of a design's bug on the design and on its correct twin. */
export async function establishTruth(design: Design, folder: string): Promise<Truth> {
  async function run(subject: Design, name: string): Promise<string | undefined> {
    const cluster = new LocalCluster(subject, join(folder, name));
    try {
      await cluster.open();
      await execute(cluster, take(cluster));
      return await experiments[design.bug!](cluster);
    } finally {
      await cluster.close();
    }
  }
  return { withBug: await run(design, 'with-bug'), inTwin: await run(correctTwinOf(design), 'twin') };
}

const [first, second] = ['123456789', '987654321'];

const command = (op: Command['op'], value = '', expected = ''): Command => ({ op, key: 'k', value, expected });
const put = ({ design }: LocalCluster, value: string) => command(design.data === 'queue' ? 'enqueue' : 'write', value);
const take = ({ design }: LocalCluster) => command(design.data === 'queue' ? 'dequeue' : 'read');
const show = (outcome: Outcome): string => (outcome.kind === 'value' ? outcome.value : outcome.kind);

/** Repeats a command until the leader among these nodes executes it, and returns the value or the kind of outcome. */
function execute(cluster: LocalCluster, command: Command, among = cluster.nodes): Promise<string> {
  return waitFor(`a ${command.op} to succeed`, async () => {
    const outcome = await cluster.send(await cluster.leader(among), command);
    return outcome.kind === 'unavailable' ? undefined : show(outcome);
  });
}

/** Reads from one node for three seconds, and returns the results of the reads that it served. */
async function watch(cluster: LocalCluster, node: string): Promise<readonly string[]> {
  const results: string[] = [];
  for (const end = Date.now() + 3000; Date.now() < end; await sleep(200))
    results.push(show(await cluster.send(node, command('read'))));
  return results.filter((result) => result !== 'unavailable');
}

async function restart(cluster: LocalCluster, nodes: readonly string[]): Promise<void> {
  await cluster.kill(nodes);
  await cluster.start(nodes);
}

const aFollowerOf = async (cluster: LocalCluster): Promise<string> => cluster.others(await cluster.leader()).at(-1)!;

const restartReplica: Experiment = async (cluster) => {
  const replica = await aFollowerOf(cluster);
  await execute(cluster, put(cluster, first));
  const read = async () => show(await cluster.send(replica, command('read')));
  await waitFor('the replica to have the value', async () => (await read()) === first || undefined);
  await restart(cluster, [replica]);
  await waitFor('the replica to serve', async () => (await read()) !== 'unavailable' || undefined);
  const last = (await watch(cluster, replica)).at(-1);
  return last === first ? undefined : `${replica} had ${first}, but 3 s after its restart the key was ${last}`;
};

const writeToIsolatedLeader: Experiment = async (cluster) => {
  const leader = await cluster.leader();
  cluster.isolate(leader);
  const { kind } = await cluster.send(leader, put(cluster, first));
  const result = await execute(cluster, take(cluster), cluster.others(leader));
  return kind === 'ok' && result !== first ? `${leader} acknowledged ${first}, but the others lack it` : undefined;
};

async function readFromIsolated(cluster: LocalCluster, node: string): Promise<string | undefined> {
  await execute(cluster, put(cluster, first));
  await sleep(1000);
  cluster.isolate(node);
  await execute(cluster, put(cluster, second), cluster.others(node));
  const stale = (await watch(cluster, node)).find((result) => result !== second);
  return stale && `${node} returned ${stale} after ${second} was acknowledged`;
}

const readOften: Experiment = async (cluster) => {
  await execute(cluster, put(cluster, first));
  for (let reads = 0; reads < 2 * cluster.design.bugPeriod; reads++) {
    const result = await execute(cluster, take(cluster));
    if (result !== first) return `a read returned ${result} instead of ${first}`;
  }
  return undefined;
};

const awaitExitAfterRestart: Experiment = async (cluster) => {
  const node = cluster.nodes.at(-1)!;
  await execute(cluster, put(cluster, first));
  await restart(cluster, [node]);
  for (const end = Date.now() + cluster.design.bugDelayMs + 2000; Date.now() < end; await sleep(100))
    if (cluster.hasExited(node)) return `${node} exited after its restart`;
  return undefined;
};

const watchLinks: Experiment = async (cluster) => {
  await execute(cluster, put(cluster, first));
  await sleep(2000);
  const silent = cluster.nodes.slice(1).filter((node) => !cluster.hasExchangedData(node));
  return silent.length > 0 ? `${silent.join(', ')} never exchanged data with a peer` : undefined;
};

const readFromAnother: Experiment = async (cluster) => {
  const leader = await cluster.leader();
  const other = cluster.others(leader)[0]!;
  await execute(cluster, put(cluster, first), [leader]);
  const wrong = (await watch(cluster, other)).find((result) => result !== first);
  return wrong && `${leader} acknowledged ${first}, but on ${other} the key was ${wrong}`;
};

async function writeAndCrash(cluster: LocalCluster, crash: () => Promise<void>): Promise<string | undefined> {
  await execute(cluster, put(cluster, first));
  await crash();
  await cluster.start(cluster.nodes);
  const result = await execute(cluster, take(cluster));
  return result === first ? undefined : `${first} was acknowledged, but ${result} after the crash`;
}

const fillAndDrain: Experiment = async (cluster) => {
  const values = Array.from({ length: 2 * cluster.design.bugPeriod }, (_, index) => String(1000 + index));
  for (const value of values) await execute(cluster, put(cluster, value));
  const lost = new Set(values);
  for (const _ of values) lost.delete(await execute(cluster, take(cluster)));
  return lost.size > 0 ? `${lost.size} of ${values.length} elements were never delivered` : undefined;
};

const removeAndRestart: Experiment = async (cluster) => {
  await execute(cluster, put(cluster, first));
  await execute(cluster, command(cluster.design.data === 'queue' ? 'dequeue' : 'delete'));
  await restart(cluster, cluster.nodes);
  const result = await execute(cluster, take(cluster));
  return result === 'missing' ? undefined : `${result} was removed, but returned after a restart`;
};

const compareWithWrongValue: Experiment = async (cluster) => {
  await execute(cluster, put(cluster, first));
  const result = await execute(cluster, command('cas', second, '111111111'));
  return result === 'mismatch' ? undefined : 'a cas succeeded with a value that the key never had';
};

const experiments: Readonly<Record<BugName, Experiment>> = {
  'replica-loses-data': restartReplica,
  'early-acknowledgment': writeToIsolatedLeader,
  'early-acknowledgment-late-failover': writeToIsolatedLeader,
  'stale-fallback-read': async (cluster) => readFromIsolated(cluster, await aFollowerOf(cluster)),
  'stale-leader-read': async (cluster) => readFromIsolated(cluster, await cluster.leader()),
  'garbled-read': readOften,
  'crash-at-recovery': awaitExitAfterRestart,
  'late-assertion': awaitExitAfterRestart,
  'never-joins': watchLinks,
  'separate-clusters': readFromAnother,
  'no-fsync': (cluster) => writeAndCrash(cluster, () => cluster.failPower()),
  'buffered-log': (cluster) => writeAndCrash(cluster, () => cluster.kill(cluster.nodes)),
  'dropped-element': fillAndDrain,
  'forgotten-dequeue': removeAndRestart,
  'forgotten-delete': removeAndRestart,
  'unchecked-cas': compareWithWrongValue,
};
