/**
 * Runs a third-party system as plain local processes, on Linux or macOS, without root. If ftest is killed, the reaper
 * kills the nodes and removes their files.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Execution } from '../../../harness/results/execution.ts';
import type { Session } from '../../../harness/run/interfaces.ts';
import { type FaultName, faultsWhere, isClockFault } from '../../../harness/spec/fault.ts';
import type { ServerDefinition } from '../../../harness/systems/server-definition.ts';
import type { OfKind } from '../../../harness/systems/target-kind.ts';
import { Observer } from '../../cluster/observer.ts';
import { diskFaults } from '../../disk/node-disk.ts';
import { Reaper } from '../../os/reaper.ts';
import { PodCluster } from '../../pods/cluster.ts';
import { impossibleFaults, undeclaredRefusal } from '../../refusals.ts';
import { SystemNodes } from '../../servers/system-nodes.ts';
import { runOn } from '../kernel-pods/run.ts';
import { fixedPortsRefusal } from './fixed-ports.ts';
import { LoopbackMachine } from './machine.ts';

export async function executeOnLoopback(session: Session, system: ServerDefinition): Promise<Execution> {
  const { test, signal } = session;
  const { nodeIds } = test;
  const folder = await mkdtemp(join(tmpdir(), 'ftest-'));
  const reaper = new Reaper(folder);
  const observer = new Observer(session.journal);
  const fail = (error: Error): void => cluster.fail(error);
  const machine = new LoopbackMachine({
    system,
    nodeIds,
    folder,
    reaper,
    fail,
    announce: (notice) => observer.announce(notice),
  });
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

const networkFaults: readonly FaultName[] = faultsWhere(({ family }) => family === 'partition' || family === 'packet');

/** Returns the reason why a fault cannot be injected, or undefined if it can. */
export function loopbackRefusalOf(fault: FaultName, system: OfKind<'server'>): string | undefined {
  if (system.fixedPorts && networkFaults.includes(fault)) return fixedPortsRefusal;
  const advice = system.fixedPorts ? 'use --runtime sim' : 'use --runtime namespace or docker';
  if (diskFaults.has(fault)) return `plain processes share this machine's disk: ${advice}`;
  if (fault === 'rate') return `plain processes share this machine's network: ${advice}`;
  if (isClockFault(fault)) return `plain processes share this machine's clock: ${advice}`;
  return impossibleFaults[fault] ?? undeclaredRefusal(fault, system);
}
