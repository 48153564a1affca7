/** Presses Ctrl-C again for a command that is stopping. */
import { setTimeout as sleep } from 'node:timers/promises';

/** Suspends the command while it ignores further signals, because it might otherwise finish in that time. */
export async function interruptAgain(kill: (signal: NodeJS.Signals) => void): Promise<void> {
  kill('SIGSTOP');
  await sleep(1100);
  kill('SIGCONT');
  for (let presses = 0; presses < 1000; presses++) {
    kill('SIGINT');
    await sleep(2, undefined, { ref: false });
  }
}
