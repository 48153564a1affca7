/** Runs a test on a cluster of pods. */

import { readAudit } from '../../../application/sql/audit-file.ts';
import type { Execution } from '../../../harness/results/execution.ts';
import type { Announce, Session } from '../../../harness/run/interfaces.ts';
import { driveRealTime } from '../../../harness/run/real-time-driver.ts';
import { startFailureOf } from '../../../harness/run/start-up.ts';
import { machineNs, type Observer } from '../../cluster/observer.ts';
import { unlessAborted } from '../../interruption.ts';
import type { PodCluster } from '../../pods/cluster.ts';
import type { Hosting } from '../../pods/hosting.ts';
import { withAudit } from '../../scenarios/audit.ts';
import { EventLoopWatch } from '../real-time/event-loop-stalls.ts';

/** The options that Docker and namespaces share. */
export interface PodRuntimeOptions {
  /** The path of a JavaScript program that hosts a node, using `parseNodeArguments` and `hostNodeOnTcp`. */
  readonly program: string;
  /** The path of a bundle of cli/proxy.ts. Required to delay the traffic of third-party nodes. */
  readonly proxyProgram?: string;
  /** The path of a bundle of cli/disks.ts. Required for disk faults on third-party nodes. */
  readonly diskProgram?: string;
  /** Called if this process exits during a run. It should start another process that removes the run's resources. */
  readonly abandon?: (run: string) => void;
  /** Receives progress on slow steps, such as pulling an image, and warnings about failed cleanup. */
  readonly announce?: Announce;
}

/**
 * Starts the cluster and drives the test. The caller must stop the cluster. Rejects with the signal's reason if it is
 * aborted before all nodes are ready.
 */
export async function runOn(
  cluster: PodCluster,
  session: Session,
  hosting: Hosting,
  observer: Observer,
): Promise<Execution> {
  const { test, journal, signal, begin } = session;
  const audit = readAudit(test.spec);
  try {
    await unlessAborted(cluster.start({ without: session.startsWithout }), signal);
  } catch (error) {
    return { duration: 0, ...observer.observed(), startFailure: startFailureOf(error, session) };
  }
  if (session.startsWithout !== undefined) return { duration: 0, ...observer.observed() };
  const { exits } = hosting;
  // Only third-party clients run custom code in this process, which could block the event loop.
  const watch = exits === undefined ? undefined : new EventLoopWatch();
  const driven = await withAudit(session, audit, hosting.namedNodes ?? [], observer, () => {
    observer.begin();
    return driveRealTime({
      decider: begin(cluster),
      journal,
      signal,
      clock: machineNs,
      triggers: cluster.triggers,
      invoke: (op) => cluster.invoke(op, signal),
    });
  });
  const remarks = watch?.end() ?? [];
  const holds = hosting.holds?.conclude();
  const extra = await hosting.observed?.();
  cluster.check();
  return {
    ...driven,
    ...observer.observed(),
    ...extra,
    ...holds,
    remarks: [...remarks, ...(extra?.remarks ?? [])],
    servers: hosting.servers ?? [],
    thrownErrors: hosting.thrownErrors ?? [],
    ...(exits === undefined ? {} : { exits }),
  };
}
