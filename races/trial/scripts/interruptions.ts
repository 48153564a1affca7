/** The scripts that interrupt a single request or job. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Reply } from '../../../application/http/http-messages.ts';
import type { JobFault } from '../../model/jobs.ts';
import type { HoldPoint } from '../../model/results.ts';
import type { SeenStatement } from '../statement-watch.ts';
import { holdMsMax, type Participants } from './participants.ts';
import { runInOrder } from './serial.ts';

/** The time that a stand-in gets to execute a call whose response is then lost. */
const serviceMs = 100;
const restart = { attemptsMax: 60, pauseMs: 1000 };

/** In a serial run, the fault follows the job. */
export async function interruptJob(participants: Participants, fault: JobFault): Promise<void> {
  const { script } = participants.experiment;
  let held: SeenStatement | undefined;
  if (script.type === 'serial') await runInOrder(participants, script);
  else if ('holds' in script) {
    const call = participants.send(0);
    if (!(await participants.holdAt(call, script.holds[0], call.replied))) return;
    held = call.held;
  }
  await participants.stage!.interrupt(fault, held, participants.timeline);
}

export async function runBesideJob(participants: Participants, hold: HoldPoint | undefined): Promise<void> {
  const call = participants.send(0);
  if (await participants.holdAt(call, hold, call.replied)) await participants.settle(holdMsMax);
  participants.release(call);
  await call.replied;
}

/** The caller does not retry, so any repetition of the call is the application's own. */
export async function loseResponses(participants: Participants, holds: readonly HoldPoint[]): Promise<void> {
  const call = participants.send(0);
  for (const hold of holds) {
    await participants.holdAt(call, hold, participants.finished(call));
    const { held } = call;
    if (held === undefined) return;
    call.held = undefined;
    await sleep(serviceMs);
    participants.timeline?.add({ kind: 'fault', node: '', text: `the connection to ${held.gated.to} is reset` });
    participants.watch.finish(held, 'drop');
  }
  await call.replied;
}

/** The caller is assumed not to have received the first reply, even if there was one. */
export async function crashAndRetry(participants: Participants, hold: HoldPoint | undefined): Promise<void> {
  const { isPatient, background } = participants.experiment;
  const call = participants.send(0);
  await participants.watch.beforeWorkers(() => participants.holdAt(call, hold, participants.finished(call)));
  if (call.held === undefined) return;
  const { from } = call.held.statement;
  await restartNode(participants, from, call.held);
  await call.replied;
  const retry = (): Promise<Reply> => participants.watch.beforeWorkers(() => participants.send(1, 0).replied);
  let reply = await retry();
  // A server may listen before it can serve.
  for (let attempts = 1; attempts < restart.attemptsMax && wasNotServed(participants, reply); attempts++) {
    await sleep(restart.pauseMs);
    reply = await retry();
  }
  if (reply.kind !== 'ok' && isPatient) {
    // The interrupted request may have left a lock that expires.
    await sleep(background.watchedMs);
    reply = await retry();
  }
  participants.replies.splice(0, 2, reply, null);
}

function wasNotServed(participants: Participants, { kind }: Reply): boolean {
  return (
    kind === 'error' &&
    !participants.watch.statements.some((each) => each.during === 1 && !each.isAfterReply && participants.isWork(each))
  );
}

export async function restartNode(participants: Participants, node: string, lost?: SeenStatement): Promise<void> {
  const { inject } = participants.setting.context;
  participants.timeline?.add({ kind: 'crash', node, text: `${node} is killed` });
  await inject(`kill ${node}`);
  if (lost !== undefined) participants.watch.finish(lost, 'drop');
  await inject(`start ${node}`);
  await participants.settle();
  participants.timeline?.add({ kind: 'restart', node, text: `${node} has started again` });
}
