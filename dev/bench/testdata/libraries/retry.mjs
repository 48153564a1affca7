import { setTimeout as sleep } from 'node:timers/promises';

/** Repeats `start` once a second until it succeeds, as a service does whose database may be down. */
export async function retry(start) {
  for (;;) {
    try {
      return await start();
    } catch (error) {
      console.error(error);
      await sleep(1000);
    }
  }
}
