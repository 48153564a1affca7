/** A progress display on stderr that is loaded only when it is needed. */
import type { Display } from '../../reports/terminal/progress.ts';
import { printProgress } from './output.ts';

export class LiveDisplay<Snapshot> {
  #starting: Promise<void> | undefined;
  #display: Display<Snapshot> | undefined;

  /** Starts the display, unless it has been started. */
  start(load: () => Promise<Display<Snapshot>>): Promise<void> {
    this.#starting ??= load().then((display) => {
      this.#display = display;
    });
    return this.#starting;
  }

  update(snapshot: Snapshot): void {
    this.#display?.update(snapshot);
  }

  /** Prints a line that stays, without disturbing the display. */
  print(line: string): void {
    if (this.#display === undefined) printProgress(line);
    else this.#display.print(line);
  }

  /** Removes the display at once if it is visible, and otherwise as soon as it has loaded. */
  async stop(): Promise<void> {
    if (this.#display === undefined) await this.#starting;
    this.#display?.stop();
    this.#display = undefined;
  }
}
