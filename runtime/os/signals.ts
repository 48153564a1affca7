/**
 * Cleanup on fatal signals. If such a signal has no listener, Node.js terminates without an `exit` event, and a program
 * that uses ftest as a library may not have one.
 */

const fatal = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** The listeners that this module installed. All others belong to the embedding program. */
const ourListeners = new Set<unknown>();

const hasOnlyOurListeners = (signal: NodeJS.Signals): boolean =>
  process.listeners(signal).every((listener) => ourListeners.has(listener));

/**
 * Calls `abandon`, which must be synchronous, before this process exits or a signal terminates it. Does nothing for a
 * signal that the embedding program listens for, since the program then decides what happens.
 *
 * @returns A function that removes the listeners.
 */
export function onExit(abandon: () => void): () => void {
  process.on('exit', abandon);
  const listeners = fatal.filter(hasOnlyOurListeners).map((signal) => {
    const listener = (): void => {
      const isFatal = hasOnlyOurListeners(signal);
      stopListening();
      if (!isFatal) return;
      abandon();
      // Raise the signal again. Other runs may be listening too, and it becomes fatal after the last one has stopped.
      process.kill(process.pid, signal);
    };
    ourListeners.add(listener);
    process.once(signal, listener);
    return { signal, listener };
  });
  const stopListening = (): void => {
    for (const { signal, listener } of listeners) {
      process.off(signal, listener);
      ourListeners.delete(listener);
    }
  };
  return () => {
    process.off('exit', abandon);
    stopListening();
  };
}
