/** Runs the user's scenario or test command against a proxy. */

import { setTimeout as sleep } from 'node:timers/promises';
import { locationOf } from '../../harness/diagnostics/error-location.ts';
import type { ScenarioContext } from '../../harness/scenarios/scenario.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { truncate } from '../../history/display.ts';
import { defaultRole, type NamedNode, nodesNamed } from '../cluster/addresses.ts';
import { Reaper } from '../os/reaper.ts';
import { messageOf } from '../scenarios/outcome.ts';
import type { TrialSetting } from './setting.ts';
import { type RequestHandler, TestProxy } from './test-proxy.ts';

const output = { linesMax: 25, lineLengthMax: 300 };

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
  readonly #setting: TrialSetting;
  readonly #proxy: TestProxy;
  /** The URL of each role and database, as the test reaches it. Roles with clients come first. */
  readonly #urls = new Map<string, string>();
  readonly #stopped = new AbortController();

  constructor(setting: TrialSetting, handle: RequestHandler) {
    this.#setting = setting;
    this.#proxy = new TestProxy(handle, setting.context.signal);
    setting.context.signal.addEventListener('abort', () => this.stop());
  }

  /** Resolves with the reason why the test failed, or with undefined if it passed. */
  async run(): Promise<string | undefined> {
    await this.#listen();
    const { command } = this.#setting.trial;
    const ended = command === undefined ? this.#runScenario() : this.#runCommand(command);
    const failure = await Promise.race([ended, this.#proxy.failure]);
    await this.#proxy.idle;
    return failure;
  }

  /** Keeps the test from cleaning up when its request times out. */
  stop(): void {
    this.#stopped.abort();
  }

  /** The usual ports are free only in the simulator, in which the test has a machine of its own. */
  async #listen(): Promise<void> {
    const { nodes, system, test } = this.#setting;
    const hasOwnMachine = capabilitiesOf(test.spec.runtime).virtualTime;
    const takenPorts = new Set<number>();
    const hasClients = ({ role }: NamedNode): number =>
      Number(test.roles?.find((each) => each.role === role)?.hasClients);
    for (const node of nodes.toSorted((a, b) => hasClients(b) - hasClients(a))) {
      const { role = defaultRole, url } = node;
      if (this.#urls.has(role)) continue;
      for (const port of system.clientPortsOf?.(node.node) ?? system.clientPorts) {
        const isFree = hasOwnMachine && !takenPorts.has(port);
        takenPorts.add(port);
        if (url !== undefined && isFree) await this.#proxy.forward(node, port);
        const reachedAt = url ?? (await this.#proxy.serve(role, node, port, isFree ? port : 0));
        if (!this.#urls.has(role)) this.#urls.set(role, reachedAt);
      }
    }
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

  #runCommand(command: string): Promise<string | undefined> {
    const lines: string[] = [];
    const log = (line: string): void => {
      if (line.trim() !== '' && lines.push(truncate(line, output.lineLengthMax)) > output.linesMax) lines.shift();
    };
    return new Promise((resolve) => {
      const child = this.#setting.startClient(
        ['/bin/sh', '-c', command],
        {
          line: log,
          log,
          exited: ({ code, how }) => resolve(code === 0 ? undefined : [`it ${how}`, ...lines].join('\n  ')),
        },
        this.#variables(),
      );
      const reaper = child.group === undefined ? undefined : new Reaper();
      reaper?.watch(child.group as number);
      this.#stopped.signal.addEventListener('abort', () => {
        child.signal('SIGKILL');
        reaper?.dismiss();
      });
    });
  }

  #variables(): Record<string, string> {
    const urls = [...this.#urls];
    const usual = Object.entries({ FTEST_URL: 'http:', DATABASE_URL: 'postgres:', REDIS_URL: 'redis:' });
    return Object.fromEntries([
      ...usual.map(([variable, scheme]) => [variable, urls.find(([, url]) => url.startsWith(scheme))?.[1] ?? '']),
      ...urls.map(([name, url]) => [`FTEST_URL_${name.toUpperCase().replace(/\W/g, '_')}`, url]),
    ]);
  }
}
