/**
 * Runs a third-party system as plain local processes, on Linux or macOS, without root. If ftest is killed, the reaper
 * kills the nodes and removes their files.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Execution, Session } from '../../../harness/run/interfaces.ts';
import { type FaultName, faultsWhere } from '../../../harness/spec/fault.ts';
import type { ContainerSystem } from '../../../harness/systems/container-system.ts';
import type { OfKind } from '../../../harness/systems/target-kind.ts';
import { Observer } from '../../cluster/observer.ts';
import { diskFaults } from '../../disk/node-disk.ts';
import { Reaper } from '../../os/reaper.ts';
import { PodCluster } from '../../pods/cluster.ts';
import { type Refusals, refusing, undeclaredRefusal } from '../../refusals.ts';
import { SystemNodes } from '../../servers/system-nodes.ts';
import { impossibleFaults } from '../kernel-pods/impossible-faults.ts';
import { runOn } from '../kernel-pods/run.ts';
import { LoopbackMachine } from './machine.ts';

export async function executeOnLoopback(session: Session, system: ContainerSystem): Promise<Execution> {
  const { test, signal } = session;
  const { nodeIds } = test;
  const folder = await mkdtemp(join(tmpdir(), 'ftest-'));
  const reaper = new Reaper(folder);
  const observer = new Observer(session.journal);
  const fail = (error: Error): void => cluster.fail(error);
  const machine = new LoopbackMachine({ system, nodeIds, folder, reaper, fail });
  const hosting = new SystemNodes(system, test, machine);
  const cluster: PodCluster = new PodCluster(test, machine, hosting, observer);
  try {
    return await runOn(cluster, session, hosting, observer);
  } catch (error) {
    return observer.interrupted(error, signal);
  } finally {
    cluster.stop();
    await machine.close();
    await cluster.startEnded;
    await rm(folder, { recursive: true, force: true });
    reaper.dismiss();
  }
}

const advice = 'use --runtime namespace or docker';
const sharedNetwork = `plain processes share this machine's network: ${advice}`;
const sharedClock = `plain processes share this machine's clock: ${advice}`;

const refusals: Refusals = {
  ...impossibleFaults,
  rate: sharedNetwork,
  ...refusing(
    faultsWhere(({ family }) => family === 'clock'),
    sharedClock,
  ),
};

/** Returns the reason why a fault cannot be injected, or undefined if it can. */
export function loopbackRefusalOf(fault: FaultName, system: OfKind<'server'>): string | undefined {
  if (diskFaults.has(fault)) return `plain processes share this machine's disk: ${advice}`;
  return refusals[fault] ?? undeclaredRefusal(fault, system);
}
