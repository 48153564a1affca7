/** Executes a test of ordinary Node.js programs on this thread. */

import { specOptions } from '../../../harness/options/spec-options.ts';
import type { Execution } from '../../../harness/results/execution.ts';
import type { Session } from '../../../harness/run/interfaces.ts';
import { isClusterFile } from '../../../harness/spec/cluster-file-name.ts';
import { withImageFolder } from '../linux/checkpoint/image-folder.ts';
import type { SharedBoot } from '../linux/checkpoint/shared-boot.ts';
import type { FunctionTracker } from '../linux/functions/function-tracker.ts';
import { kernelsOf } from '../linux/kernel.ts';
import { runAs } from '../machine/running.ts';
import { runMaelstromProgram } from './maelstrom/run.ts';
import { fromCheckpoint } from './servers/checkpoints.ts';
import { freshTarget, withResolvedParts } from './servers/fresh-target.ts';
import { runServers } from './servers/run.ts';
import type { DrivenTest } from './servers/simulation-driver.ts';
import { checkSnapshotsAgain, SnapshotMissing } from './servers/snapshots.ts';
import { type Supervision, simulateSession } from './simulate.ts';

export interface ExecuteOptions extends Supervision {
  /** The module that a config file gets for 'ftest'. If absent, the target is used as the caller has loaded it. */
  readonly ftest?: unknown;
  /** Receives the output of `--log-stderr`, `--log-net-send`, and `--log-net-recv`. */
  readonly announce?: (line: string) => void;
  /** The folder with the checkpoints of the command. Without it, a run with a boot seed makes one for itself. */
  readonly imageFolder?: string | undefined;
  /** Receives the functions that the nodes' native programs reach. */
  readonly functionTracker?: FunctionTracker | undefined;
}

export async function executePrograms(session: Session, options: ExecuteOptions = {}): Promise<Execution> {
  const { driver }: DrivenTest = session.test;
  await driver?.load();
  checkSnapshotsAgain(driver && options.imageFolder);
  for (;;) {
    try {
      return await executeFromBoot(session, options);
    } catch (error) {
      if (!(error instanceof SnapshotMissing)) throw error;
      await error.prepare(options, session.journal.announce);
    }
  }
}

function executeFromBoot(session: Session, options: ExecuteOptions): Promise<Execution> {
  const isOnlyStart = session.startsWithout !== undefined || session.tracesStart;
  if (specOptions(session.test.spec).bootSeed === undefined || isOnlyStart) return executeOnce(session, options);
  const executeIn = (imageFolder: string | undefined): Promise<Execution> =>
    imageFolder === undefined
      ? executeOnce(session, options)
      : fromCheckpoint(session, imageFolder, (boot) => executeOnce(session, { ...options, imageFolder }, boot));
  return options.imageFolder === undefined ? withImageFolder(executeIn) : executeIn(options.imageFolder);
}

function executeOnce(outer: Session, options: ExecuteOptions, sharedBoot?: SharedBoot): Promise<Execution> {
  const { ftest, announce, imageFolder, functionTracker, ...supervision } = options;
  return simulateSession(
    outer,
    async (session, world) => {
      const { system, spec, driver }: DrivenTest = session.test;
      Object.assign(world.stateOf(kernelsOf), { imageFolder, sharedBoot });
      world.stateOf(kernelsOf).functionTrackerOf = ({ id }) =>
        session.test.nodeIds.includes(id) ? functionTracker : undefined;
      // Scenarios and drivers watch the requests of their code.
      world.hasLeanHttp = spec.isScenario !== true && driver === undefined;
      driver?.enter(world);
      if (system.kind === 'program') {
        return runMaelstromProgram(session, world, announce && ((line) => runAs(undefined, () => announce(line))));
      }
      if (system.kind !== 'server') throw new Error(`${system.name} is not a Node.js program`);
      const { config } = spec;
      const fresh =
        config === undefined || isClusterFile(config) || !ftest
          ? {}
          : await freshTarget(world, config, session.test, ftest);
      const test = { ...session.test, ...(fresh.scenario && { scenario: fresh.scenario }) };
      return runServers(
        { ...session, test },
        fresh.system === undefined ? system : withResolvedParts(fresh.system, system),
        world,
      );
    },
    supervision,
  );
}
