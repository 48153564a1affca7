/**
 * Tells a race between starting copies of an application from a target that is set up wrongly. The node that failed starts
 * once more, without the other copies. Only if that works is the failure a violation.
 */
import type { Verdict } from '../../checkers/checker.ts';
import { displayList } from '../../history/display.ts';
import { NodeNotReady, RuntimeFailed } from '../diagnostics/failures.ts';
import type { Test } from '../parts/test.ts';
import type { Execution, StartFailure } from '../results/execution.ts';
import { quoteLog } from '../results/log-tail.ts';
import type { Runtime, Session } from './interfaces.ts';
import { unrecorded } from './memory-journal.ts';

/** The checker of a run whose nodes did not start. */
export const startUpChecker = 'start-up';

/** Returns the other nodes that run the same application. The members of a cluster are not copies, because they need each other. */
function copiesOf(test: Test, node: string): readonly string[] {
  const { system, roles, nodeIds } = test;
  if (system.kind !== 'server' || system.stack !== undefined || isClusterMember(test, node)) return [];
  return (roles?.find(({ nodes }) => nodes.includes(node))?.nodes ?? nodeIds).filter((id) => id !== node);
}

/** Whether a node may need its peers in order to start, unlike an application, a database, or a service of a stack. */
export function isClusterMember({ system, scenario, roles }: Test, node: string): boolean {
  if (system.kind !== 'server' || system.stack !== undefined) return false;
  const role = roles?.find(({ nodes }) => nodes.includes(node));
  if (system.watcherOf?.(role?.role) !== undefined) return false;
  return system.retriesStarts === true || role?.hasQuorum === true || !(system.databases ?? scenario);
}

/** Describes an error of the first start, if another copy may have caused it. Otherwise throws the error. */
export function startFailureOf(error: unknown, { test, startsWithout }: Session): StartFailure {
  if (!(error instanceof NodeNotReady) || startsWithout !== undefined) throw error;
  const { node, symptom, log, message } = error;
  // Plain processes share this machine's ports, unlike deployed copies.
  const lacksPort = test.spec.runtime === 'process' && log.some((line) => /EADDRINUSE|already in use/i.test(line));
  const copies = copiesOf(test, node);
  if (copies.length === 0 || lacksPort) throw error;
  return { node, copies, symptom, log, message };
}

/** Executes a session. Throws a RuntimeFailed if a node does not start, unless it does start without its copies. */
export async function executeConfirmingStart(runtime: Runtime, session: Session): Promise<Execution> {
  const execution = await runtime.execute(session);
  const { startFailure } = execution;
  if (startFailure === undefined) return execution;
  const startsAlone = await runtime
    .execute({ ...session, journal: unrecorded, startsWithout: startFailure.copies })
    .then(
      () => !session.signal?.aborted,
      (error: unknown) => (error instanceof RuntimeFailed ? false : Promise.reject(error)),
    );
  if (!startsAlone) throw new RuntimeFailed(startFailure.message);
  const { programSteps } = session.journal;
  if (programSteps === undefined || session.test.spec.simulator === undefined) return execution;
  const traced = await runtime.execute({ ...session, journal: { ...unrecorded, programSteps }, tracesStart: true });
  return traced.startFailure === undefined ? execution : traced;
}

export const checkStart = ({ node, copies, symptom, log }: StartFailure): Verdict => ({
  valid: false,
  reason: `${node} ${symptom} when it started together with ${displayList(copies)}, although it starts alone. ${quoteLog(log)}`,
  node,
  log,
});
