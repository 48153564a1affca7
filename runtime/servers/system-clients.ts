/**
 * Manages a third-party system's clients. Each process has one, which is opened at its first op and closed when the
 * process is retired. The target's code may throw, reject, or never respond.
 */

import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { boundedExchanges } from '../../harness/recording/exchange-log.ts';
import type { Completion, Invocation } from '../../harness/run/interfaces.ts';
import { maskSecrets, withSecretsMasked } from '../../harness/secrets/secrets.ts';
import { NoAnswer } from '../../harness/systems/http-client.ts';
import type { ClientSetting, Endpoint, SystemClient } from '../../harness/systems/server-definition.ts';
import type { Value } from '../../history/value.ts';
import type { Outcome, ServiceName } from '../../node-contract/service.ts';
import { describeError } from '../with-timeout.ts';
import { checkedNameOf, outcomeOf } from './system-answers.ts';

/** The settings that differ between clients. */
export type PerClientSetting = Pick<ClientSetting, 'endpoint' | 'process' | 'options'>;

export interface SystemClientsOptions {
  /** The system's name, for error messages. */
  readonly name: string;
  readonly service: ServiceName;
  /** Set if a workload has defined the service. */
  readonly isCustom?: true | undefined;
  /** Opens a client, adding the settings that all clients share. */
  open(setting: PerClientSetting): SystemClient;
  readonly targetOptions: Readonly<Record<string, string>>;
  readonly opTimeoutMs: number;
  /** Whether an op is read-only. */
  isRead(f: string): boolean;
}

interface OpenClient {
  readonly client: SystemClient;
  readonly node: string;
  /** Aborts the op in flight. */
  inFlight: AbortController | undefined;
}

export class SystemClients {
  readonly #options: SystemClientsOptions;
  readonly #clients = new Map<number, OpenClient>();
  /** The errors that clients have thrown before their ops timed out. */
  readonly thrownErrors = new Set<string>();

  constructor(options: SystemClientsOptions) {
    this.#options = options;
  }

  /**
   * Executes an op and resolves with its completion, no later than its timeout. Rejects with a SpecError if the client
   * or its result is invalid.
   */
  async invoke({ timeoutMs = this.#options.opTimeoutMs, ...op }: Invocation, endpoint: Endpoint): Promise<Completion> {
    const { name, service, isCustom } = this.#options;
    const process = op.process as number;
    // Any earlier op that is still in flight has timed out, so its client is closed.
    const earlier = this.#clients.get(process);
    if (earlier?.inFlight !== undefined) this.#close(process, earlier);
    const inFlight = new AbortController();
    const timer = setTimeout(() => inFlight.abort(), timeoutMs);
    const timeout = new Promise<never>((_, reject) => {
      inFlight.signal.addEventListener('abort', () => reject(timedOut), { once: true });
    });
    timeout.catch(() => {});
    let opened: OpenClient | undefined;
    let outcome: Outcome;
    try {
      opened = this.#open(process, endpoint);
      opened.inFlight = inFlight;
      const answer: unknown = await Promise.race([opened.client.invoke(op, inFlight.signal), timeout]);
      outcome = outcomeOf(name, checkedNameOf({ name: service, isCustom }), op, answer);
    } catch (error) {
      if (error instanceof SpecError) throw error;
      const changedNothing = opened === undefined || this.#options.isRead(op.f) || wasNotSent(error, inFlight.signal);
      const errorText = error === timedOut ? 'timeout' : maskSecrets(describeError(error));
      if (!inFlight.signal.aborted) this.thrownErrors.add(errorText);
      outcome = { type: changedNothing ? 'fail' : 'info', value: op.value, error: errorText };
    } finally {
      clearTimeout(timer);
      if (opened !== undefined) opened.inFlight = undefined;
    }
    if (opened !== undefined && (outcome.type === 'info' || inFlight.signal.aborted)) this.#close(process, opened);
    const { type, value, error, exchanges = [] } = outcome;
    return {
      process,
      type,
      value: value as Value,
      ...(error === undefined ? {} : { error: withSecretsMasked(error as Value) }),
      ...(exchanges.length > 0 && { exchanges: boundedExchanges(exchanges) }),
    };
  }

  /** Closes all clients and aborts their ops. */
  close(): void {
    for (const [process, opened] of this.#clients) this.#close(process, opened);
  }

  #open(process: number, endpoint: Endpoint): OpenClient {
    const existing = this.#clients.get(process);
    if (existing?.node === endpoint.node) return existing;
    // The load balancer has moved this process to another node.
    if (existing !== undefined) this.#close(process, existing);
    const { name, service, open, targetOptions } = this.#options;
    const client = open({ endpoint, process, options: targetOptions });
    checkClient(name, service, client);
    const opened: OpenClient = { client, node: endpoint.node, inFlight: undefined };
    this.#clients.set(process, opened);
    return opened;
  }

  #close(process: number, opened: OpenClient): void {
    if (this.#clients.get(process) !== opened) return;
    this.#clients.delete(process);
    opened.inFlight?.abort();
    try {
      opened.client.close();
    } catch {
      // The client is discarded even if closing it fails.
    }
  }
}

const timedOut = new Error('timeout');

/** Whether the HttpClient reports that it sent nothing for this op. */
const wasNotSent = (error: unknown, signal: AbortSignal): boolean =>
  error instanceof NoAnswer && error.unsentFor === signal;

function checkClient(name: string, service: ServiceName, client: unknown): void {
  const subject = `clients.${service} of ${name}`;
  if (client instanceof Promise) {
    client.catch(() => {});
    throw SpecError.invalidDefinition(
      `${subject} must return the client synchronously, but returned a Promise: move asynchronous setup into invoke`,
    );
  }
  const { invoke, close } = (client ?? {}) as { readonly [Method in keyof SystemClient]?: unknown };
  const missing = typeof invoke !== 'function' ? 'invoke' : typeof close !== 'function' ? 'close' : undefined;
  if (missing !== undefined)
    throw SpecError.invalidDefinition(
      `${subject} must return an object with invoke and close, but ${missing} is not a function`,
    );
}
