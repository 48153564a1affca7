/**
 * The process runtime: runs state machines or any Maelstrom program as processes, in real time. Third-party servers are
 * delegated to loopback/.
 */

import { existsSync } from 'node:fs';
import type { Execution } from '../../../harness/results/execution.ts';
import type { Runtime, Session } from '../../../harness/run/interfaces.ts';
import { triggerRefusal } from '../../cluster/node-faults.ts';
import { withReaper } from '../../os/reaper.ts';
import { undeclaredRefusal } from '../../refusals.ts';
import type { ClusterOptions, NodeCommand } from '../../stdio-cluster/cluster.ts';
import { runCluster } from '../../stdio-cluster/run.ts';
import { executeOnLoopback, loopbackRefusalOf } from '../loopback/run.ts';
import { nodeArguments, nodeCommand } from '../real-time/command-line.ts';
import { localPlatform, programRefusals, refusals } from './local-platform.ts';

/** @param command Returns the command that starts a node. */
export function processRuntime(command: NodeCommand, options: Omit<ClusterOptions, 'command'> = {}): Promise<Runtime> {
  return Promise.resolve({
    name: 'process',
    refuses: (fault, system) =>
      system?.kind === 'server'
        ? loopbackRefusalOf(fault, system)
        : (undeclaredRefusal(fault, system) ??
          refusals[fault] ??
          (system?.kind === 'program' ? programRefusals[fault] : undefined)),
    refusesTriggers: triggerRefusal,
    execute: (session) =>
      session.test.system.kind === 'server'
        ? executeOnLoopback(session, session.test.system)
        : execute(session, { ...options, command }),
  });
}

export { programCommand } from '../../stdio-cluster/program.ts';

/** Returns the command for state-machine nodes. `program` must use `parseNodeArguments` and `hostNode`. */
export function hostedBy(program: string): NodeCommand {
  return (test, directory) => {
    if (!existsSync(program)) throw new Error(`the nodes' program ${program} is missing: run npm run build`);
    return nodeCommand(program, nodeArguments(test, directory));
  };
}

function execute(session: Session, options: ClusterOptions): Promise<Execution> {
  const isProgram = session.test.system.kind === 'program';
  return withReaper((directory, reaper) => runCluster(session, options, localPlatform(directory, reaper, isProgram)));
}
