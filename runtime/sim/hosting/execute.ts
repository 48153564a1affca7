/** Executes a test of ordinary Node.js programs on this thread. */

import type { Execution, Session } from '../../../harness/run/interfaces.ts';
import { runAs } from '../machine/running.ts';
import { runMaelstromProgram } from './maelstrom/run.ts';
import { freshTarget } from './servers/fresh-target.ts';
import { runServers } from './servers/run.ts';
import { checkSnapshotsAgain, SnapshotMissing } from './servers/snapshots.ts';
import { type Supervision, simulateSession } from './simulate.ts';

export interface ExecuteOptions extends Supervision {
  /** The module that a config file gets for 'ftest'. If absent, the target is used as the caller has loaded it. */
  readonly ftest?: unknown;
  /** Receives the output of `--log-stderr`, `--log-net-send`, and `--log-net-recv`. */
  readonly announce?: (line: string) => void;
}

export async function executePrograms(session: Session, options: ExecuteOptions = {}): Promise<Execution> {
  checkSnapshotsAgain();
  for (;;) {
    try {
      return await executeOnce(session, options);
    } catch (error) {
      if (!(error instanceof SnapshotMissing)) throw error;
      await error.prepare(options, session.journal.announce);
    }
  }
}

function executeOnce(outer: Session, { ftest, announce, ...supervision }: ExecuteOptions): Promise<Execution> {
  return simulateSession(
    outer,
    async (session, world) => {
      const { system, spec } = session.test;
      if (system.kind === 'program') {
        return runMaelstromProgram(session, world, announce && ((line) => runAs(undefined, () => announce(line))));
      }
      if (system.kind !== 'server') throw new Error(`${system.name} is not a Node.js program`);
      const { config } = spec;
      const fresh = config === undefined || !ftest ? {} : await freshTarget(world, config, session.test, ftest);
      const test = { ...session.test, ...(fresh.scenario && { scenario: fresh.scenario }) };
      return runServers({ ...session, test }, fresh.system ?? system, world);
    },
    supervision,
  );
}
