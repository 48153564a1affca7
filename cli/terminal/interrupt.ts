/** Signal handling. The first Ctrl-C stops the run gracefully, and the second exits immediately. */
import { exitCodes } from '../exit.ts';

/** `timeout` and `npm run` pass on a signal that the whole process group has already received. */
const repeatMsMax = 1000;

/** Waits for one more turn of the event loop, which delivers the signals that arrived while it was blocked. */
const afterRepeats = (): Promise<void> =>
  new Promise((resolve) => setTimeout(() => setImmediate(resolve), repeatMsMax).unref());

/**
 * Returns a signal that the first SIGINT, SIGTERM, or SIGHUP aborts. Further signals are ignored for a second, and a later
 * SIGINT or SIGTERM exits with 130. SIGHUP never does, because both the kernel and the shell send one when a terminal closes.
 * `release` restores Node's default handling, but not within that second, because the summary has yet to be printed.
 */
export function onInterrupt(announce: () => void): { readonly signal: AbortSignal; release(): void } {
  const controller = new AbortController();
  let ignoring: Promise<void> | undefined;
  const handle = (signal: NodeJS.Signals): void => {
    if (!controller.signal.aborted) {
      ignoring = afterRepeats().then(() => {
        ignoring = undefined;
      });
      announce();
      controller.abort();
    } else if (ignoring === undefined && signal !== 'SIGHUP') process.exit(exitCodes.interruptedTwice);
  };
  const stopListening = (): void => {
    for (const signal of signals) process.off(signal, handle);
  };
  for (const signal of signals) process.on(signal, handle);
  return {
    signal: controller.signal,
    release: () => (ignoring === undefined ? stopListening() : void ignoring.then(stopListening)),
  };
}

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
