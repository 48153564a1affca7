/** The external runtime: tests an existing cluster through the target's clients and fault callbacks. */
import { resolve } from 'node:path';
import { readAudit } from '../../../application/sql/audit-file.ts';
import { asTyped } from '../../../harness/diagnostics/as-typed.ts';
import type { Execution } from '../../../harness/results/execution.ts';
import type { Runtime, Session } from '../../../harness/run/interfaces.ts';
import { driveRealTime } from '../../../harness/run/real-time-driver.ts';
import type { FaultName } from '../../../harness/spec/fault.ts';
import { canBeInjected, type ExternalCluster } from '../../../harness/systems/external-cluster.ts';
import type { TestedSystem } from '../../../harness/systems/target-kind.ts';
import { triggerRefusal } from '../../cluster/node-faults.ts';
import { machineNs, Observer } from '../../cluster/observer.ts';
import { unlessAborted } from '../../interruption.ts';
import { newRunLabels, runLabel } from '../../os/labels.ts';
import { onExit } from '../../os/signals.ts';
import { withAudit } from '../../scenarios/audit.ts';
import { ServerVersion, serversOf } from '../../servers/server-versions.ts';
import { setUp } from '../../servers/system-answers.ts';
import { EventLoopWatch } from '../real-time/event-loop-stalls.ts';
import { ExistingCluster } from './cluster.ts';
import { ControlledFaults } from './faults.ts';
import { undoEarlierRuns, undoRun } from './leftovers.ts';
import { type RunRecord, writeRecord } from './record.ts';

export interface ExternalOptions {
  /** Called if this process exits during a run. It should start another process that undoes the run's changes. */
  readonly abandon?: (run: string) => void;
  readonly announce?: (text: string) => void;
}

export const externalRuntime = (options: ExternalOptions = {}): Runtime => ({
  name: 'external',
  refuses: refusalOf,
  refusesTriggers: triggerRefusal,
  execute: (session) => execute(session, options),
});

function refusalOf(fault: FaultName, system?: TestedSystem): string | undefined {
  if (!canBeInjected(fault)) return 'existing clusters do not support this fault';
  if (system?.kind !== 'existing-cluster' || canBeInjected(fault, system.faults)) return undefined;
  return `${system.name} does not define it: add ${fault} to its faults`;
}

async function execute({ test, journal, signal, begin }: Session, options: ExternalOptions): Promise<Execution> {
  const { abandon = () => {}, announce = () => {} } = options;
  const cluster = test.system as ExternalCluster;
  await undoEarlierRuns(cluster, announce);
  const labels = newRunLabels();
  const run = labels[runLabel];
  let record: RunRecord = {
    format: 1,
    run,
    labels,
    target: cluster.name,
    config: test.spec.config === undefined ? null : resolve(test.spec.config),
    folder: process.cwd(),
    nodes: cluster.nodes,
    faults: [],
  };
  const observer = new Observer(journal);
  const faults = new ControlledFaults(cluster, {
    nodes: cluster.nodes,
    persist(active) {
      record = { ...record, faults: active };
      writeRecord(record);
    },
    log: (node, text) => observer.log(node, text),
  });
  const existing = new ExistingCluster(cluster, test, run, faults, observer);
  writeRecord(record);
  const release = onExit(() => abandon(run));
  try {
    await unlessAborted(existing.ready(signal), signal);
    await unlessAborted(setUp(cluster, cluster.nodes, test), signal);
    const versions = cluster.nodes.map(({ node }) => new ServerVersion(node, undefined));
    await Promise.all(cluster.nodes.map((endpoint, i) => versions[i]?.query(cluster, endpoint)));
    const watch = new EventLoopWatch();
    const invoke = (op: Parameters<ExistingCluster['invoke']>[0]) => existing.invoke(op, signal);
    const driven = await withAudit({ test, signal }, readAudit(test.spec), cluster.nodes, observer, () => {
      observer.begin();
      existing.watch();
      return driveRealTime({ decider: begin(existing), journal, signal, clock: machineNs, invoke });
    });
    return {
      ...driven,
      ...observer.observed(),
      remarks: watch.end(),
      thrownErrors: existing.thrownErrors,
      servers: serversOf(versions),
    };
  } catch (error) {
    return observer.interrupted(error, signal);
  } finally {
    // Wait for the fault in flight. Otherwise it could take effect after the undo and remain unnoticed.
    await existing.close();
    await undoRun(record, cluster).catch((error: Error) =>
      announce(`could not undo all changes: run ${asTyped('ftest clean')} to retry (${error.message})\n`),
    );
    release();
  }
}
