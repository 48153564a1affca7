/** The progress line that `ftest check` shows once a check has taken a second. */
import { truncate } from '../../../history/display.ts';

/** The parts of `process.stderr` that the progress line uses. */
export interface TerminalStream {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

const showAfterMs = 1000;
const redrawEveryMs = 100;

/** Describes the current work, such as `reading x.edn: 12 MB`. Called each time the line is drawn. */
export type Activity = () => string;

/** A line that is redrawn in place and erased at the end. It writes nothing unless the stream is a terminal. */
export class ProgressLine {
  readonly #stream: TerminalStream | undefined;
  readonly #now: () => number;
  readonly #timer: NodeJS.Timeout | undefined;
  #activity: Activity | undefined;
  #startMs = 0;
  #lastDrawMs = Number.NEGATIVE_INFINITY;
  #isVisible = false;

  constructor(stream: TerminalStream | undefined, now: () => number = () => process.uptime() * 1000) {
    this.#stream = stream?.isTTY === true ? stream : undefined;
    this.#now = now;
    // A busy checker blocks this timer, so it calls `update` itself. The timer covers waits for worker threads.
    if (this.#stream !== undefined) this.#timer = setInterval(() => this.update(), redrawEveryMs).unref();
  }

  /** Starts timing a new check. */
  begin(activity: Activity): void {
    this.#startMs = this.#now();
    this.#activity = activity;
  }

  /** Changes the activity without restarting the timer. */
  setActivity(activity: Activity): void {
    this.#activity = activity;
  }

  /** Redraws the line if it is due. Cheap enough to call often. */
  update(): void {
    if (this.#stream === undefined || this.#activity === undefined) return;
    const nowMs = this.#now();
    if (nowMs - this.#startMs < showAfterMs || nowMs - this.#lastDrawMs < redrawEveryMs) return;
    this.#lastDrawMs = nowMs;
    this.#isVisible = true;
    const width = (this.#stream.columns || 80) - 1;
    const text = `${this.#activity()}, ${Math.floor((nowMs - this.#startMs) / 1000)} s`;
    this.#stream.write(`\r${truncate(text, width)}\x1b[K`);
  }

  /** Erases the line. */
  end(): void {
    this.#activity = undefined;
    if (this.#isVisible) this.#stream?.write('\r\x1b[K');
    this.#isVisible = false;
  }

  /** Erases the line and stops the timer. */
  close(): void {
    this.end();
    clearInterval(this.#timer);
  }
}
