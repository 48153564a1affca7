/**
 * Notices when a statement waits for a lock. PostgreSQL appends "waiting" to the title of a session's process for as long as
 * it waits for a lock that `pg_locks` lists. Unlike a query, reading the title from outside cannot change the run.
 */
import { readFileSync } from 'node:fs';
import type { Conversation } from '../../../protocols/conversation.ts';
import type { Incarnation } from '../incarnation.ts';
import type { NativeProgram } from '../native/program.ts';

/** Checks the session after each step of its server, so a wait that begins and ends within one step goes unnoticed. */
export function watchLockWaits(server: Incarnation, conversation: Conversation, nowNs: () => number): void {
  const { kernel } = server as Partial<NativeProgram>;
  const stop = (): unknown => kernel?.afterStep.delete(check);
  const check = (): void => {
    const { serverProcess, unanswered } = conversation;
    // The server holds back its responses to a pipeline, so it is unknown which of several statements is running.
    const step = unanswered.length === 1 ? unanswered[0] : undefined;
    if (!server.isAlive) stop();
    else if (serverProcess !== undefined && step !== undefined && step.lockWaitNs === undefined) {
      try {
        const title = readFileSync(`${kernel!.root.path}/proc/${serverProcess}/cmdline`, 'latin1');
        if (/^postgres: .* waiting[ \0]*$/.test(title)) step.lockWaitNs = nowNs();
      } catch {
        // The session has ended.
        stop();
      }
    }
  };
  kernel?.afterStep.add(check);
}
