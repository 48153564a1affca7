/**
 * Runs the command of `--test` as a scenario. A proxy sends the command's requests as the scenario's own, so that verdicts, holds,
 * traces, and checkpoints need nothing new.
 */

import { AsyncResource } from 'node:async_hooks';
import { randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import { assertionsToStderr } from '../../harness/results/assertions.ts';
import type { ScenarioContext } from '../../harness/scenarios/scenario.ts';
import { attemptHeader } from '../../harness/scenarios/scenario-result.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { truncate } from '../../history/display.ts';
import { type NamedNode, nodesNamed } from '../cluster/addresses.ts';
import type { StartClient } from '../os/start-client.ts';
import { CommandFailed, TestError } from '../scenarios/errors.ts';
import { describeError } from '../with-timeout.ts';
import { Application } from './application.ts';
import { CommandPhases } from './command-phases.ts';
import { CommandTraffic, noReply } from './command-traffic.ts';
import { ControlEndpoint } from './control-endpoint.ts';
import { type EndedCommand, runTestCommand } from './test-process.ts';
import { type RequestHandler, TestProxy } from './test-proxy.ts';
import { listenForTest, type RunningSystem, variablesOf } from './test-urls.ts';

export interface CommandSetting extends RunningSystem {
  readonly context: ScenarioContext;
  readonly startClient: StartClient;
  /** Receives the command's output. */
  readonly log: (line: string) => void;
  /** Returns the nanoseconds since the run began. */
  readonly nowNs: () => number;
}

/** A shell exits with these codes if it cannot find or execute a program, and with higher ones if a signal has ended that. */
const shellCodeMin = 126;

export class CommandScenario {
  readonly #setting: CommandSetting;
  readonly #application: Application;
  readonly #traffic: CommandTraffic;
  readonly #phases: CommandPhases;
  readonly #proxy: TestProxy;
  readonly #failure: Promise<never>;
  #fail: (error: unknown) => void = () => {};

  constructor(setting: CommandSetting) {
    const { context, nodes, nowNs } = setting;
    this.#setting = setting;
    // A fault can cause a server error even if the target's `isRefusal` counts that as a refusal.
    this.#application = new Application({}, nodes);
    this.#traffic = new CommandTraffic(() => this.#phases, nowNs);
    this.#phases = new CommandPhases(context, serversOf(setting), () => this.#traffic.faultsBegan());
    this.#failure = new Promise((_, reject) => (this.#fail = reject));
    // The handler does not wait, so that requests pass concurrently. It is bound because they must belong to the scenario.
    const handle: RequestHandler = async (...args) => void this.#forward(...args).catch(this.#fail);
    this.#proxy = new TestProxy(AsyncResource.bind(handle), context.signal);
    this.#proxy.onTunnel = (client, name) => this.#traffic.tunnelOpened(client, name);
    this.#proxy.failure.catch((error) => this.#fail(new TestError(describeError(error))));
  }

  /** Rejects unless the command passes. */
  async run(command: string): Promise<void> {
    const { startClient, log, context } = this.#setting;
    const variables = {
      ...variablesOf(await listenForTest(this.#proxy, this.#setting)),
      ...assertionsToStderr,
      FTEST_CONTROL_URL: await this.#serveControl(),
    };
    const running = runTestCommand(command, variables, { startClient, log, signal: context.signal });
    const failure = this.#failureOf(await Promise.race([running, this.#failure]));
    if (failure !== undefined) throw failure;
    await this.#phases.end();
  }

  #failureOf({ code, how, output }: EndedCommand): CommandFailed | undefined {
    const ending = `the command ${how}`;
    if (code === undefined || code >= shellCodeMin) return new CommandFailed(ending, { kind: 'test' }, output);
    if (code !== 0 && this.#phases.phase === 'prepare') return new CommandFailed(ending, { kind: 'prepare' }, output);
    if (!this.#traffic.hasRequest) {
      const when = this.#phases.phase === 'starting' ? '' : ' outside its preparation';
      return new CommandFailed(`${ending}, and sent no request to FTEST_URL${when}`, { kind: 'test' }, output);
    }
    return code === 0 ? undefined : new CommandFailed(ending, { kind: 'command', ...this.#traffic.doubts }, output);
  }

  async #forward(...[request, , client]: Parameters<RequestHandler>): Promise<void> {
    const { nodes, context } = this.#setting;
    await this.#phases.beforeRequest();
    // The query string may contain secrets.
    const end = this.#traffic.begin(truncate(`${request.method} ${request.path.split('?')[0]}`, 80), request);
    // Runs can share the checkpoint after a preparation only if that makes no random choice.
    const copies = nodesNamed(nodes, request.role);
    const node = this.#phases.isPreparing ? copies[0] : context.random.pick(copies);
    const headers = request.headers.filter(([name]) => name.toLowerCase() !== attemptHeader.toLowerCase());
    const response = await this.#application.send({ ...request, headers }, node, client.abandoned, client);
    const { kind, status } = this.#application.replyOf(request, response);
    if (kind !== 'error' || client.hasLeftStream) end();
    else end(status === 200 ? 'a reply with errors' : String(status ?? noReply));
    client.respond(response);
  }

  /** Resolves with the endpoint's URL. In real time, a secret path keeps other users of the machine from calling it. */
  async #serveControl(): Promise<string> {
    const { context, log, test } = this.#setting;
    const prefix = capabilitiesOf(test.spec.runtime).virtualTime ? '' : `/${randomUUID()}`;
    const endpoint = new ControlEndpoint({
      context,
      log,
      phases: this.#phases,
      traffic: this.#traffic,
      fail: this.#fail,
    });
    const answer = AsyncResource.bind(endpoint.answer.bind(endpoint));
    const server = createServer({ keepAliveTimeout: 0, requestTimeout: 0 }, (incoming, outgoing) => {
      const { url = '' } = incoming;
      if (url.startsWith(prefix)) void answer(url.slice(prefix.length), incoming, outgoing);
      else outgoing.writeHead(404).end();
    });
    return `http://127.0.0.1:${await this.#proxy.listen(server, 0)}${prefix}`;
  }
}

/** Returns the databases, and the nodes that serve clients. */
const serversOf = ({ nodes, test, system }: RunningSystem): readonly NamedNode[] =>
  nodes.filter(({ node, url }) => {
    const hasClients = test.roles?.find((role) => role.nodes.includes(node))?.hasClients ?? true;
    return url !== undefined || (hasClients && system.clientPortsOf?.(node).length !== 0);
  });
