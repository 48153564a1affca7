/**
 * The clients of `--client COMMAND`. Each is a process that reads one op per line and writes one outcome per line. The
 * protocol is described in docs/guides/clients.md.
 *
 * Outcomes are matched with ops by their order alone. A process is therefore killed as soon as its op times out, and any
 * line that is not the outcome of a pending op ends the run.
 */

import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { specOptions } from '../../harness/options/spec-options.ts';
import type { Test } from '../../harness/parts/test.ts';
import { LogTail, quoteLog } from '../../harness/results/log-tail.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { parseExact } from '../../harness/support/parse-exact.ts';
import type { ClientSetting, SystemClient } from '../../harness/systems/server-definition.ts';
import { displayMs, displayText, truncate } from '../../history/display.ts';
import { exactInteger } from '../../history/value.ts';
import { stringifyExact } from '../../node-contract/exact-json.ts';
import type { Outcome, ServiceOp } from '../../node-contract/service.ts';
import { addressVariablesOf, type NamedNode } from '../cluster/addresses.ts';
import type { Ended } from '../os/node-process.ts';
import { Reaper } from '../os/reaper.ts';
import type { StartClient } from '../os/start-client.ts';
import { checkedNameOf, outcomeOf } from './system-answers.ts';

/** The name of the log that receives the stderr of all clients. */
export const clientLog = 'ftest-client';

/** How long a command that has never answered may keep failing. A server may refuse its very first connections. */
const failingMsMax = 2000;
const quotedLengthMax = 200;
/** The exit codes of a shell that cannot execute or find a command. */
const cannotExecuteCodes: readonly (number | undefined)[] = [126, 127];

interface PendingOp {
  readonly op: ServiceOp;
  resolve(outcome: Outcome): void;
  reject(error: Error): void;
}

interface ClientProcess {
  readonly child: ReturnType<StartClient>;
  readonly stderr: LogTail;
  pending: PendingOp | undefined;
  /** Whether the process has exited or has been killed. */
  hasEnded: boolean;
}

export class ClientCommand {
  readonly #command: string;
  readonly #test: Test;
  readonly #log: (line: string) => void;
  readonly #startProcess: StartClient;
  #reaper: Reaper | undefined;
  #isClosed = false;
  /** The error that ends the run. The next op reports it if none is pending. */
  #failure: SpecError | undefined;
  #hasAnswered = false;
  #hasHadFaults = false;
  #firstOpMs: number | undefined;
  /** The time of the first missing outcome that no fault can explain. */
  #failingSinceMs: number | undefined;

  /** Returns undefined if the test has no `--client`. `log` receives the lines of stderr. */
  static of(test: Test, log: (line: string) => void, startProcess: StartClient): ClientCommand | undefined {
    const { client } = specOptions(test.spec);
    return client === undefined ? undefined : new ClientCommand(client, test, log, startProcess);
  }

  private constructor(command: string, test: Test, log: (line: string) => void, startProcess: StartClient) {
    this.#startProcess = startProcess;
    this.#command = command;
    this.#test = test;
    this.#log = log;
  }

  /** Opens a client. Its process starts at its first op, and again at the first op after an exit. */
  open(setting: ClientSetting, nodes: readonly NamedNode[] = []): SystemClient {
    let running: ClientProcess | undefined;
    return {
      invoke: (op, signal) => {
        if (this.#failure !== undefined) return Promise.reject(this.#failure);
        if (running === undefined || running.hasEnded) running = this.#start(setting, nodes);
        return this.#invoke(running, op, signal);
      },
      close: () => running && this.#kill(running),
    };
  }

  /** Notes that a fault is about to be injected, after which a working client may exit or time out. */
  faultBegins(): void {
    this.#hasHadFaults = true;
  }

  /** Must be called after all clients have been closed. */
  close(): void {
    this.#isClosed = true;
    this.#reaper?.dismiss();
  }

  #start(setting: ClientSetting, nodes: readonly NamedNode[]): ClientProcess {
    const log = (line: string): void => void (this.#isClosed || this.#log(`process ${setting.process}: ${line}`));
    const child = this.#startProcess(
      ['/bin/sh', '-c', this.#command],
      {
        line: (line) => this.#read(running, line),
        log(line) {
          running.stderr.push(line);
          log(line);
        },
        exited: (ended) => {
          if (running.hasEnded) return;
          log(ended.how);
          this.#handleExit(running, ended);
        },
      },
      { ...addressVariablesOf(nodes), ...environmentOf(setting, this.#test) },
    );
    const running: ClientProcess = { child, stderr: new LogTail(), pending: undefined, hasEnded: false };
    if (child.group === undefined) return running;
    this.#reaper ??= new Reaper();
    this.#reaper.watch(child.group);
    return running;
  }

  #invoke(running: ClientProcess, { f, key, value }: ServiceOp, signal: AbortSignal): Promise<Outcome> {
    this.#firstOpMs ??= performance.now();
    const timedOut = (): void =>
      this.#handleMissingOutcome(
        running,
        `timed out after ${displayMs(this.#test.spec.opTimeoutMs)}`,
        'flush stdout after each outcome, and raise --op-timeout if the client starts slowly',
      );
    signal.addEventListener('abort', timedOut, { once: true });
    return new Promise((resolve, reject) => {
      running.pending = { op: { f, key, value }, resolve, reject };
      running.child.write(stringifyExact(running.pending.op));
    });
  }

  #read(running: ClientProcess, text: string): void {
    const line = text.trim();
    if (line === '' || running.hasEnded) return;
    const { pending } = running;
    const protocolError = (expected: string): SpecError => {
      const when =
        pending === undefined ? 'while no op was pending' : `for the op ${quoted(stringifyExact(pending.op))}`;
      return this.#error(running, `wrote ${quoted(line)} ${when}: ${expected}`, 'invalid-value');
    };
    const outcomeError = (result?: string): SpecError =>
      protocolError(
        result === undefined
          ? 'expected one line of JSON with a "type" of "ok", "fail", or "info"; write logs to stderr'
          : `its "value" must be ${result}`,
      );
    try {
      if (pending === undefined) throw protocolError('write exactly one line for each op, and logs to stderr');
      const { system, service } = this.#test;
      pending.resolve(outcomeOf(system.name, checkedNameOf(service), pending.op, parseOutcome(line), outcomeError));
      running.pending = undefined;
      this.#hasAnswered = true;
    } catch (error) {
      this.#failure ??= error as SpecError;
      pending?.reject(this.#failure);
      this.#kill(running);
    }
  }

  #handleExit(running: ClientProcess, { how, code }: Ended): void {
    if (!this.#hasAnswered && cannotExecuteCodes.includes(code)) {
      const advice = code === 126 ? 'make it executable with chmod +x, or name its interpreter' : 'check its path';
      this.#failure ??= this.#error(running, `cannot be started: ${advice}`, 'file-access');
    }
    this.#handleMissingOutcome(running, how, 'it must keep reading ops until stdin ends');
    running.pending?.reject(this.#failure ?? new Error(`the client ${how}`));
    this.#kill(running);
  }

  /** Handles a missing outcome. Ends the run if the command has never answered, although the system is healthy. */
  #handleMissingOutcome(running: ClientProcess, how: string, advice: string): void {
    if (this.#hasAnswered) return;
    const nowMs = performance.now();
    const { timeLimitMs, opTimeoutMs } = this.#test.spec;
    const isHealed = nowMs - (this.#firstOpMs ?? nowMs) > timeLimitMs + opTimeoutMs;
    if (!this.#hasHadFaults || isHealed) this.#failingSinceMs ??= nowMs;
    if (nowMs - (this.#failingSinceMs ?? nowMs) < failingMsMax) return;
    this.#failure ??= this.#error(running, `has not answered any op, and its last process ${how}: ${advice}`);
  }

  /** Kills the whole process group, which may outlive the command itself. */
  #kill(running: ClientProcess): void {
    if (running.hasEnded) return;
    running.hasEnded = true;
    const { child } = running;
    child.signal('SIGKILL');
    if (child.group !== undefined) this.#reaper?.forget(child.group);
  }

  #error(
    { stderr: { lines } }: ClientProcess,
    problem: string,
    code: SpecError['code'] = 'invalid-definition',
  ): SpecError {
    const log = lines.length === 0 ? '' : `\n${displayText(quoteLog(lines))}`;
    return new SpecError(`the client ${this.#command} ${problem}${log}`, { code });
  }
}

const quoted = (line: string): string => `\`${displayText(truncate(line, quotedLengthMax))}\``;

/** Returns undefined unless the line is JSON. Integers of any size are exact, and `3.0` is 3. */
const parseOutcome = (line: string): unknown =>
  orUndefined(() => parseExact(line, (rounded, text) => (/[.eE]/.test(text) ? rounded : exactInteger(BigInt(text)))));

function environmentOf(
  { endpoint, endpoints, process, prefix }: ClientSetting,
  { spec }: Test,
): Record<string, string> {
  const { address, node, tls } = endpoint;
  return {
    FTEST_ENDPOINT: address,
    FTEST_NODE: node,
    FTEST_ENDPOINTS: endpoints.map((each) => each.address).join(','),
    FTEST_NODES: endpoints.map((each) => each.node).join(','),
    FTEST_PROCESS: String(process),
    FTEST_WORKLOAD: spec.workload,
    FTEST_PREFIX: prefix,
    ...(tls && { FTEST_TLS_CA: tls.ca, FTEST_TLS_CERT: tls.cert, FTEST_TLS_KEY: tls.key }),
    // Python would otherwise buffer its output, because stdout is a pipe.
    PYTHONUNBUFFERED: '1',
  };
}
