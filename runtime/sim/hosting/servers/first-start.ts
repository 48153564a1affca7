/** Runs the first start of a database's container, in which its entry script creates the data, and stops it cleanly. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodePlan } from '../../../../harness/systems/server-definition.ts';
import { initializeTimeoutMs } from '../../../servers/initial-data.ts';
import { withTimeout } from '../../../with-timeout.ts';
import type { NativeDisk } from '../../linux/files/disk.ts';
import { isAtOrBelow } from '../../linux/files/resolve-path.ts';
import { openPortsOf } from './port-hints.ts';
import { SimulatedSandbox } from './sandbox.ts';

const pollMs = 100;

/** A server may not handle signals yet when it opens its port. */
const stopDelayMs = 1000;

/** A second start does not depend on logs, histories, and the files with which processes find each other. */
const transientFile = /(?:\.(?:log|err|pid|lock)|_history)$/;

/** Returns whether the volumes now have all that the start has left. If not, each run must repeat it, and reports any failure. */
export async function runFirstStart(disk: NativeDisk, plan: NodePlan, port: number): Promise<boolean> {
  const sandbox = new SimulatedSandbox(disk, plan);
  await sandbox.create();
  await sandbox.attach(() => {});
  await sandbox.start();
  const before = disk.fileVersions();
  for (let waitedMs = 0; !openPortsOf(disk.machine).includes(port); waitedMs += pollMs) {
    if (waitedMs >= initializeTimeoutMs || !(await sandbox.state()).running) return false;
    await sleep(pollMs);
  }
  await sleep(stopDelayMs);
  await sandbox.terminate();
  const code = await withTimeout(initializeTimeoutMs, () => sandbox.wait()).catch(() => undefined);

  const isKept = (path: string): boolean => (plan.volumes ?? []).some((folder) => isAtOrBelow(path, folder));
  const changed = [...disk.fileVersions()].filter(([path, version]) => before.get(path) !== version);
  return code === 0 && changed.every(([path]) => isKept(path) || transientFile.test(path));
}
