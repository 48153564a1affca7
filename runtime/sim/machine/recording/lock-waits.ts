import type { Conversation } from '../../../protocols/conversation.ts';
import type { Incarnation } from '../incarnation.ts';

/** Checks the session after each step of its server, so a wait that begins and ends within one step goes unnoticed. */
export function watchLockWaits(server: Incarnation, conversation: Conversation, nowNs: () => number): void {
  const { processes } = server;
  if (processes === undefined) return;
  const stop = (): unknown => processes.afterStep.delete(check);
  const check = (): void => {
    const { serverProcess, unanswered } = conversation;
    // The server holds back its responses to a pipeline, so it is unknown which of several statements is running.
    const step = unanswered.length === 1 ? unanswered[0] : undefined;
    if (!server.isAlive) stop();
    else if (serverProcess !== undefined && step !== undefined && step.lockWaitNs === undefined) {
      try {
        const title = processes.titleOf(serverProcess);
        if (/^postgres: .* waiting[ \0]*$/.test(title)) step.lockWaitNs = nowNs();
      } catch {
        // The session has ended.
        stop();
      }
    }
  };
  processes.afterStep.add(check);
}
