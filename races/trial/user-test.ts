/** Runs a trial's source of requests against a proxy. */

import { type RequestHandler, TestProxy } from '../../runtime/user-tests/test-proxy.ts';
import { listenForTest } from '../../runtime/user-tests/test-urls.ts';
import { Gaps } from '../model/gaps.ts';
import type { RequestSource } from '../model/request-source.ts';
import type { TrialSetting } from './setting.ts';
import { runCommand } from './sources/command.ts';
import { replayHar } from './sources/har.ts';
import { sendHarvest } from './sources/harvest.ts';
import { runScenario } from './sources/scenario.ts';
import type { Sender, SourceObserver } from './sources/sender.ts';

const senders: { readonly [Kind in RequestSource['kind']]: Sender<Kind> } = {
  scenario: runScenario,
  command: runCommand,
  harvest: sendHarvest,
  har: replayHar,
};

const testMsMax = 3_600_000;

export class UserTest {
  /** Names the WebSockets and event streams that have passed unseen. */
  readonly streams = new Set<string>();
  readonly gaps = new Gaps();
  readonly #setting: TrialSetting;
  readonly #proxy: TestProxy;
  readonly #stopped = new AbortController();

  constructor(setting: TrialSetting, handle: RequestHandler) {
    this.#setting = setting;
    this.#proxy = new TestProxy(handle, setting.context.signal);
    this.#proxy.onStream = (name) => this.streams.add(name);
    setting.context.signal.addEventListener('abort', () => this.stop());
  }

  /** Resolves with the reason why the test failed, or with undefined if it passed. */
  async run(listener: Partial<SourceObserver> = {}): Promise<string | undefined> {
    const urls = await listenForTest(this.#proxy, this.#setting);
    const { source } = this.#setting.trial;
    const send = senders[source.kind] as Sender<RequestSource['kind']>;
    const observer: SourceObserver = {
      expect() {},
      latest: () => undefined,
      withdraw() {},
      offer() {},
      ...listener,
      reset: (position) => {
        this.#proxy.continueFrom(position);
        listener.reset?.(position);
      },
    };
    const ended = send(source, { ...this.#setting, urls, observer, stopped: this.#stopped.signal, gaps: this.gaps });
    let timer: NodeJS.Timeout | undefined;
    const overdue = new Promise<never>((_, reject) => {
      timer = setTimeout(() => reject(new Error('the test takes more than an hour, which is the limit')), testMsMax);
    });
    this.#stopped.signal.addEventListener('abort', () => clearTimeout(timer));
    const failure = await Promise.race([ended, this.#proxy.failure, overdue]).finally(() => clearTimeout(timer));
    await this.#proxy.drain();
    return failure;
  }

  /** Keeps the test from cleaning up when its request times out. */
  stop(): void {
    this.#stopped.abort();
  }
}
