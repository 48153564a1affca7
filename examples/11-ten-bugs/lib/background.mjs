import { setTimeout as sleep } from 'node:timers/promises';

/** Repeats `work` forever. It waits if `work` fails, or returns false because it had nothing to do. */
export async function inBackground(waitMs, work) {
  for (;;) {
    const wasBusy = await work().catch((error) => console.error(error.message));
    if (!wasBusy) await sleep(waitMs);
  }
}
