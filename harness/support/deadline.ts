/**
 * Returns a signal that aborts when `signal` does, or after `afterMs`, which may be Infinity. The timer does not keep
 * the process alive.
 *
 * It is tempting to pass `AbortSignal.timeout` to `AbortSignal.any`, but Node 20 garbage-collects that signal and it
 * never fires.
 */
export function withDeadline(signal: AbortSignal, afterMs: number): AbortSignal {
  if (afterMs > timerMsMax) return signal;
  const deadline = new AbortController();
  setTimeout(() => deadline.abort(new DOMException('the deadline has passed', 'TimeoutError')), afterMs).unref();
  return AbortSignal.any([signal, deadline.signal]);
}

/** About 25 days. A longer timeout overflows and fires immediately. */
const timerMsMax = 2 ** 31 - 1;
