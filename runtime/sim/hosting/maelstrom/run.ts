/** Runs a Maelstrom program in the simulation. The harness drives it exactly as it drives real processes. */
import { setTimeout as sleep } from 'node:timers/promises';
import { specOptions } from '../../../../harness/options/spec-options.ts';
import type { Execution } from '../../../../harness/results/execution.ts';
import type { Session } from '../../../../harness/run/interfaces.ts';
import type { ProgramSpec } from '../../../../harness/spec/spec.ts';
import type { ClusterOptions, NodeCommand } from '../../../stdio-cluster/cluster.ts';
import { programCommand } from '../../../stdio-cluster/program.ts';
import { runCluster } from '../../../stdio-cluster/run.ts';
import type { World } from '../../machine/world.ts';
import { simulatedPlatform } from './platform.ts';

const command: NodeCommand = ({ spec }) => programCommand(spec.program as ProgramSpec);

export async function runMaelstromProgram(
  session: Session,
  world: World,
  announce: ClusterOptions['announce'],
): Promise<Execution> {
  const { messagesFromMs } = session.journal;
  // Most simulated runs have no diagram. Their messages are only counted.
  const options = { command, announce, messagesFromMs: messagesFromMs ?? Number.POSITIVE_INFINITY };
  const { warmUpMs } = specOptions(session.test.spec);
  const warmUp = warmUpMs === undefined ? undefined : () => sleep(warmUpMs);
  const { messages, ...execution } = await runCluster(session, options, simulatedPlatform(world, session.test), warmUp);
  return messagesFromMs === undefined || messages === undefined ? execution : { ...execution, messages };
}
