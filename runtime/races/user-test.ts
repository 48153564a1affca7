/** Runs the user's scenario or test command against a proxy. */

import { setTimeout as sleep } from 'node:timers/promises';
import { locationOf } from '../../harness/diagnostics/error-location.ts';
import { specOptions } from '../../harness/options/spec-options.ts';
import type { ScenarioContext } from '../../harness/scenarios/scenario.ts';
import { defaultRole, type NamedNode, nodesNamed } from '../cluster/addresses.ts';
import { messageOf } from '../scenarios/outcome.ts';
import { runTestCommand } from '../user-tests/test-process.ts';
import { type RequestHandler, TestProxy } from '../user-tests/test-proxy.ts';
import { listenForTest, type TestUrls, variablesOf } from '../user-tests/test-urls.ts';
import type { TrialSetting } from './setting.ts';

const outputLinesMax = 25;

const eventuallyMs = { limit: 60_000, firstPause: 100, pauseMax: 2000 };

const never = new Promise<never>(() => {});

const eventually: ScenarioContext['eventually'] = async (check, { withinMs = eventuallyMs.limit } = {}) => {
  const deadlineMs = performance.now() + withinMs;
  for (let pauseMs = eventuallyMs.firstPause; ; pauseMs = Math.min(2 * pauseMs, eventuallyMs.pauseMax)) {
    try {
      return await check();
    } catch (error) {
      if (performance.now() >= deadlineMs) throw error;
    }
    await sleep(pauseMs);
  }
};

const unavailable = (name: string) => (): never => {
  throw new Error(`races chooses the order and the faults itself, so its scenario cannot call ${name}`);
};

export class UserTest {
  /** Names the WebSockets and event streams that have passed unseen. */
  readonly streams = new Set<string>();
  readonly #setting: TrialSetting;
  readonly #proxy: TestProxy;
  #urls: TestUrls = new Map();
  readonly #stopped = new AbortController();

  constructor(setting: TrialSetting, handle: RequestHandler) {
    this.#setting = setting;
    this.#proxy = new TestProxy(handle, setting.context.signal);
    this.#proxy.onStream = (name) => this.streams.add(name);
    setting.context.signal.addEventListener('abort', () => this.stop());
  }

  /** Resolves with the reason why the test failed, or with undefined if it passed. */
  async run(): Promise<string | undefined> {
    this.#urls = await listenForTest(this.#proxy, this.#setting);
    const { test: command } = specOptions(this.#setting.test.spec);
    const ended = command === undefined ? this.#runScenario() : this.#runCommand(command);
    const failure = await Promise.race([ended, this.#proxy.failure]);
    await this.#proxy.drain();
    return failure;
  }

  /** Keeps the test from cleaning up when its request times out. */
  stop(): void {
    this.#stopped.abort();
  }

  async #runScenario(): Promise<string | undefined> {
    const { scenario, context, nodes } = this.#setting;
    try {
      await scenario({
        ...context,
        url: (name, path = '') => {
          const { role = defaultRole, url } = nodesNamed(nodes, name)[0] as NamedNode;
          return url ?? `${this.#urls.get(role)}${path.replace(/^(?=[^/])/, '/')}`;
        },
        sql: (...args) => (this.#stopped.signal.aborted ? never : context.sql(...args)),
        prepare: async (work) => work(),
        eventually,
        hold: unavailable('hold'),
        inject: unavailable('inject'),
      });
      return undefined;
    } catch (error) {
      return [locationOf(error), messageOf(error)].filter(Boolean).join(': ');
    }
  }

  async #runCommand(command: string): Promise<string | undefined> {
    const { startClient } = this.#setting;
    const { code, how, output } = await runTestCommand(command, variablesOf(this.#urls), {
      startClient,
      signal: this.#stopped.signal,
    });
    return code === 0 ? undefined : [`it ${how}`, ...output.slice(-outputLinesMax)].join('\n  ');
  }
}
