/** Decides from its log whether one incarnation of a node is ready. It counts polls, so it never reads a clock. */

/** With a poll every 100 ms, these are 2 s and 10 s. The second limit is for a worker that logs while it waits. */
const silentPollsMin = 20;
const pollsMax = 100;

export class LogReadiness {
  /** The plan's `readyInLog`. */
  readonly pattern: RegExp | undefined;
  #hasMatched = false;
  #polls = 0;
  #silentPolls = 0;

  constructor(pattern: RegExp | undefined) {
    this.pattern = pattern;
  }

  logged(line: string): void {
    this.#silentPolls = 0;
    // Unlike `test`, `search` ignores the position that a global pattern keeps.
    this.#hasMatched ||= this.pattern !== undefined && line.search(this.pattern) >= 0;
  }

  /** Returns whether a line has matched the pattern. Without a pattern, returns whether the log has become silent. */
  poll(): boolean {
    if (this.pattern !== undefined) return this.#hasMatched;
    return ++this.#silentPolls > silentPollsMin || ++this.#polls >= pollsMax;
  }
}
