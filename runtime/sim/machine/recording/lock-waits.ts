/** Notes which statements wait for a lock. It only looks, because asking the server would change the run. */

import { controlsOf } from '../../../../application/statements/transaction-control.ts';
import { getOrInsert } from '../../../../checkers/group-by.ts';
import type { SqlProtocol } from '../../../../harness/recording/database-protocol.ts';
import { isSqlProtocol } from '../../../../harness/systems/databases.ts';
import { nsPerMs } from '../../../../history/time-units.ts';
import type { Conversation, OpenStep } from '../../../protocols/conversation.ts';
import type { Incarnation, ProcessTable } from '../incarnation.ts';

/** Returns a check of one session, which returns false once that has ended. */
type CheckerOf = (processes: ProcessTable, conversation: Conversation, nowNs: () => number) => () => boolean;

const checkers: Readonly<Record<SqlProtocol, CheckerOf>> = {
  postgres: (processes, conversation, nowNs) => () => checkProcessTitle(processes, conversation, nowNs),
  mysql: (processes, conversation, nowNs) =>
    getOrInsert(mysqlServers, processes, () => new MysqlLockWaits()).checkerOf(conversation, nowNs),
};

/** Checks the session after each step of its server, so a wait that begins and ends within one step goes unnoticed. */
export function watchLockWaits(server: Incarnation, conversation: Conversation, nowNs: () => number): void {
  const { processes } = server;
  if (processes === undefined || !isSqlProtocol(conversation.protocol)) return;
  const check = checkers[conversation.protocol](processes, conversation, nowNs);
  const afterStep = (): void => {
    if (!server.isAlive || !check()) processes.afterStep.delete(afterStep);
  };
  processes.afterStep.add(afterStep);
}

/** A server may hold back its responses to a pipeline, so it is unknown which of several statements is running. */
const runningIn = ({ unanswered }: Conversation): OpenStep | undefined =>
  unanswered.length === 1 ? unanswered[0] : undefined;

/** PostgreSQL shows a wait in the title of the session's process. Returns false once the session has ended. */
function checkProcessTitle(processes: ProcessTable, conversation: Conversation, nowNs: () => number): boolean {
  const [step, { serverProcess }] = [runningIn(conversation), conversation];
  // A step before the trace has no text. Reading a title for it would make the boot differ from one without a trace.
  if (serverProcess === undefined || step?.text === undefined || step.lockWaitNs !== undefined) return true;
  try {
    if (/^postgres: .* waiting[ \0]*$/.test(processes.titleOf(serverProcess))) step.lockWaitNs = nowNs();
    return true;
  } catch {
    return false;
  }
}

/** Computing takes almost no time, and the supervisor stalls a thread for at most 8 ms. */
const promptNs = 25 * nsPerMs;

const unlocking = /^unlock\s+tables?\b|\brelease_(?:all_)?locks?\s*\(/i;

const sqlOf = ({ decoded }: OpenStep): string => (decoded && 'sql' in decoded ? decoded.sql : '');

const releasesLocks = (step: OpenStep): boolean =>
  step.result?.isRolledBack ||
  controlsOf(step.decoded).some(({ action }) => action !== 'begin') ||
  unlocking.test(sqlOf(step));

/** A statement with the times at which the server had read it and had answered it. */
interface Execution {
  readonly step: OpenStep;
  readonly fromNs: number;
  readonly toNs: number;
}

const mysqlServers = new WeakMap<ProcessTable, MysqlLockWaits>();

/**
 * MySQL shows a wait nowhere. A statement has waited if its error says so, or if it was slow and ended together with a prompt
 * release of locks in another session. A slow disk or a pause would have delayed that release too.
 */
class MysqlLockWaits {
  #slow: readonly Execution[] = [];
  #release: Execution | undefined;

  checkerOf(conversation: Conversation, nowNs: () => number): () => boolean {
    let running: Omit<Execution, 'toNs'> | undefined;
    let seen: OpenStep | undefined;
    return () => {
      const { lastAnswered } = conversation;
      if (lastAnswered?.response !== undefined && lastAnswered !== seen) {
        const toNs = lastAnswered.response.sentNs;
        this.#add({ step: lastAnswered, fromNs: running?.step === lastAnswered ? running.fromNs : toNs, toNs });
        seen = lastAnswered;
      }
      const step = runningIn(conversation);
      if (step !== undefined && step !== running?.step && conversation.isCaughtUp) running = { step, fromNs: nowNs() };
      return true;
    };
  }

  #add(execution: Execution): void {
    const { step, fromNs, toNs } = execution;
    const error = step.result?.error?.kind;
    const [isSlow, hasDeadlock] = [toNs - fromNs > promptNs, error === 'conflict'];
    if (isSlow && (hasDeadlock || error === 'lock-timeout')) step.lockWaitNs = fromNs;
    else if (isSlow && !releasesLocks(step) && !/\bsleep\s*\(/i.test(sqlOf(step)))
      this.#slow = [...this.#slow, execution];
    if (hasDeadlock || (!isSlow && releasesLocks(step))) this.#release = execution;
    this.#slow = this.#slow.filter((each) => toNs - each.toNs <= promptNs);
    const release = this.#release;
    if (release === undefined || toNs - release.toNs > promptNs) return;
    for (const each of this.#slow)
      if (each.fromNs + promptNs < release.toNs && release.step.sentNs <= each.toNs) each.step.lockWaitNs = each.fromNs;
  }
}
