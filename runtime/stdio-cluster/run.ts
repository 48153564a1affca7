/** Runs a test on a cluster of processes, which may be real or simulated. */

import type { Execution } from '../../harness/results/execution.ts';
import type { Session } from '../../harness/run/interfaces.ts';
import { driveRealTime } from '../../harness/run/real-time-driver.ts';
import { Observer } from '../cluster/observer.ts';
import { unlessAborted } from '../interruption.ts';
import { type ClusterOptions, PipeCluster } from './cluster.ts';
import type { Platform } from './platform.ts';

/** @param warmUp Awaited between the start of the nodes and the load. */
export async function runCluster(
  session: Session,
  options: ClusterOptions,
  platform: Platform,
  warmUp?: () => Promise<void>,
): Promise<Execution> {
  const { test, journal, signal } = session;
  const observer = new Observer(journal);
  const cluster = new PipeCluster(test, options, platform, observer);
  let execution: Execution;
  try {
    await unlessAborted(cluster.start(), signal);
    if (warmUp !== undefined) await warmUp();
    observer.begin();
    const decider = session.begin(cluster);
    cluster.begin();
    const duration = await driveRealTime({
      decider,
      journal,
      signal: anyOf(signal, cluster.ended),
      ...platform.time,
      invoke: (op) => cluster.invoke(op),
    });
    cluster.check();
    execution = { duration, ...observer.observed(), ...cluster.observed() };
  } catch (error) {
    execution = observer.interrupted(error, signal);
  } finally {
    await cluster.stop();
  }
  // An assertion is written to stderr, which may be read later than the last reply.
  return { ...execution, ...observer.asserted() };
}

const anyOf = (...signals: readonly (AbortSignal | undefined)[]): AbortSignal =>
  AbortSignal.any(signals.filter((signal) => signal !== undefined));
