/** Runs the participants of an experiment one after the other. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { SerialScript } from '../../model/trial.ts';
import { holdMsMax, type Participants } from './participants.ts';

/** A slow run starts in another second, and the first statements of each request take longer. */
const slow = { startMs: 1100, statementMs: 10, statementsMax: 100 };

async function sendAlone(participants: Participants, index: number, isSlow = false): Promise<void> {
  let statementsToDelay = isSlow ? slow.statementsMax : 0;
  participants.divert = (seen) => {
    if (statementsToDelay === 0) return false;
    statementsToDelay--;
    setTimeout(() => participants.watch.finish(seen, 'pass'), slow.statementMs);
    return true;
  };
  await participants.send(index).replied;
  participants.divert = undefined;
}

export async function runInOrder(participants: Participants, script: SerialScript): Promise<void> {
  const { order, jobs = participants.stage && 'between', isSlow, waits } = script;
  if (isSlow) await sleep(slow.startMs);
  const groups = jobs === 'last' ? [order] : order.map((index) => [index]);
  for (const group of groups) {
    await participants.watch.beforeWorkers(
      async () => {
        for (const index of group) await sendAlone(participants, index, isSlow);
      },
      jobs === 'last' || isSlow ? holdMsMax : 0,
    );
    await (jobs === 'between' ? participants.settle() : participants.followUps());
    if (waits && group === groups[0]) await sleep(participants.experiment.background.watchedMs);
  }
}
