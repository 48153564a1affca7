/** Matches the replies of a helper program, which answers in order, with the requests that wait for them. */

import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import { withTimeout } from '../with-timeout.ts';

/** A helper normally responds in milliseconds, but may take seconds under load. */
const replyTimeoutMs = 30_000;

export class ReplyQueue<Reply = void> {
  /** The program's other output, which is quoted if it exits. */
  readonly output: string[] = [];
  readonly #name: string;
  readonly #resolvers: ((reply: Reply) => void)[] = [];

  /** @param name The program's name in messages, such as `the disk server`. */
  constructor(name: string) {
    this.#name = name;
  }

  get isWaiting(): boolean {
    return this.#resolvers.length > 0;
  }

  /** Passes a reply to the oldest pending request. */
  deliver(reply: Reply): void {
    this.#resolvers.shift()?.(reply);
  }

  /** Resolves with the reply to the latest request, without a time limit. */
  expect(): Promise<Reply> {
    return new Promise((resolve) => this.#resolvers.push(resolve));
  }

  /** Waits for a reply. Rejects with a RuntimeFailed if it is late, or if `ended` resolves first. */
  wait(ended: Promise<unknown>, reply = this.expect()): Promise<Reply> {
    const exited = ended.then((): never => {
      throw new RuntimeFailed(`${this.#name} exited: ${this.output.slice(-5).join(' ')}`);
    });
    const timeoutError = (): Error =>
      new RuntimeFailed(`${this.#name} did not answer within ${replyTimeoutMs / 1000} s`);
    return withTimeout(replyTimeoutMs, () => Promise.race([reply, exited]), timeoutError);
  }
}
