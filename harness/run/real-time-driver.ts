/**
 * Drives a decider in real time. It calls the decider when ops complete, at the requested wake-up time, and on an
 * interrupt.
 */
import type { Op } from '../../history/op.ts';
import { nsPerMs } from '../../history/time-units.ts';
import type { Completion, Decider, Journal } from './interfaces.ts';

export interface RealTime {
  readonly decider: Decider;
  readonly journal: Journal;
  /** Reads a monotonic clock in nanoseconds. The origin is arbitrary. */
  clock(): number;
  /** Executes an op. The promise may settle after the op timeout, or never. A rejection aborts the run. */
  invoke(op: Op): Promise<Completion>;
  /** Replaces Node's timers, which round to milliseconds, so that a simulated schedule keeps its exact times. */
  readonly alarm?: Alarm | undefined;
  /** The driver sets `react` to a function that calls the decider at once. */
  readonly triggers?: { react: () => void };
  /** Interrupts the decider. */
  readonly signal?: AbortSignal | undefined;
}

/** Longer waits overflow setTimeout, which then fires at once. */
const longestWaitMs = 2 ** 30;

/** Calls `callback` after a delay, and returns a function that cancels the call. */
type Alarm = (delayNs: number, callback: () => void) => () => void;

const realAlarm: Alarm = (delayNs, callback) => {
  // Even a timer of 0 ms would wait for a millisecond.
  if (delayNs <= 0) {
    const immediate = setImmediate(callback);
    return () => clearImmediate(immediate);
  }
  const timer = setTimeout(() => setImmediate(callback), Math.min(Math.ceil(delayNs / nsPerMs), longestWaitMs));
  return () => clearTimeout(timer);
};

/**
 * Runs the decider until it is done and resolves with the elapsed nanoseconds. Rejects if the decider, the journal, or
 * an invocation throws. Each invocation is flushed to the journal before it is executed, and completions that arrive
 * together are processed as one batch.
 */
export function driveRealTime(options: RealTime): Promise<number> {
  const { decider, journal, clock, invoke, alarm = realAlarm, triggers, signal } = options;
  return new Promise((resolve, reject) => {
    const beganNs = clock();
    let completions: Completion[] = [];
    let cancelAlarm = (): void => {};
    let tickIsDue = false;
    let settled = false;

    const settle = (finish: () => void): void => {
      if (settled) return;
      settled = true;
      cancelAlarm();
      signal?.removeEventListener('abort', interrupt);
      finish();
    };
    const attempt = (callback: () => void): void => {
      try {
        callback();
      } catch (error) {
        settle(() => reject(error));
      }
    };
    const tickSoon = (): void => {
      if (tickIsDue || settled) return;
      tickIsDue = true;
      cancelAlarm();
      cancelAlarm = alarm(0, wake);
    };
    const wake = (): void => attempt(tick);
    const interrupt = (): void => {
      decider.interrupt();
      tickSoon();
    };
    const start = (op: Op): void => {
      invoke(op).then(
        (completion) => {
          completions.push({ ...completion, invocation: op.index });
          tickSoon();
        },
        (error: unknown) => settle(() => reject(error)),
      );
    };
    const tick = (): void => {
      tickIsDue = false;
      if (settled) return;
      cancelAlarm();
      const batch = completions;
      completions = [];
      const now = clock() - beganNs;
      const { record, invoke: invocations, wakeAt, done } = decider.next(now, batch);
      for (const op of record) journal.record(op);
      if (record.length > 0) journal.flush();
      for (const op of invocations) start(op);
      if (done) {
        settle(() => resolve(now));
      } else if (wakeAt !== Number.POSITIVE_INFINITY && !tickIsDue) {
        cancelAlarm = alarm(wakeAt - (clock() - beganNs), wake);
      }
    };

    if (triggers !== undefined) triggers.react = wake;
    signal?.addEventListener('abort', interrupt, { once: true });
    if (signal?.aborted) decider.interrupt();
    tickSoon();
  });
}
