/** Collects the facts about a test command's traffic that decide whether its failure counts. */

import type { Duplex } from 'node:stream';
import { type HttpMessage, headerOf } from '../../application/http/http-messages.ts';
import { attemptHeader, type FailedRequest, type ScenarioError } from '../../harness/scenarios/scenario-result.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import type { CommandPhases } from './command-phases.ts';

/** Reports how a request ended: with nothing if it was served, and otherwise with a phrase such as `503`. */
export type EndRequest = (failure?: string) => void;

export const noReply = 'no reply';

export const isAttempt = (request: HttpMessage): boolean =>
  headerOf(request, attemptHeader.toLowerCase()) !== undefined;

export class CommandTraffic {
  /** Whether the command has used the system outside its preparations. */
  hasRequest = false;
  readonly #phases: () => CommandPhases;
  readonly #nowNs: () => number;
  /** The requests that have failed or are still in flight, except attempts and those of preparations. */
  readonly #unserved = new Set<{ readonly name: string; readonly startNs: number; failure: string }>();
  readonly #tunnels = new Map<Duplex, string>();
  #unwatchedConnection: string | undefined;

  constructor(phases: () => CommandPhases, nowNs: () => number) {
    this.#phases = phases;
    this.#nowNs = nowNs;
  }

  /** The reasons other than the application's behaviour for which the command may have failed. */
  get doubts(): ScenarioError {
    const unserved = [...this.#unserved];
    // A network error is a doubt at any time, and a server error only near a fault.
    const unanswered = unserved.find(({ failure }) => failure === noReply);
    const first = unanswered ?? unserved[0];
    const lastFailure: FailedRequest | undefined = first && {
      text: maskSecrets(`${first.name} got ${first.failure}`),
      isRefusal: false,
      startNs: first.startNs,
    };
    return {
      ...(unanswered && { isNetworkError: true }),
      ...(lastFailure && { lastFailure }),
      ...(this.#unwatchedConnection !== undefined && { unwatchedConnection: this.#unwatchedConnection }),
    };
  }

  /** @param name A phrase such as `POST /orders`. */
  begin(name: string, message: HttpMessage): EndRequest {
    const { isPreparing } = this.#phases();
    this.hasRequest ||= !isPreparing;
    const request = { name, startNs: this.#nowNs(), failure: noReply };
    if (!isPreparing && !isAttempt(message)) this.#unserved.add(request);
    return (failure) => {
      if (failure === undefined) this.#unserved.delete(request);
      else request.failure = failure;
    };
  }

  tunnelOpened(client: Duplex, name: string): void {
    const { phase, isPreparing } = this.#phases();
    this.hasRequest ||= !isPreparing;
    this.#tunnels.set(client, name);
    for (const event of ['end', 'close']) client.once(event, () => this.#tunnels.delete(client));
    if (phase === 'faults') this.#unwatchedConnection ??= name;
  }

  faultsBegan(): void {
    this.#unwatchedConnection ??= [...this.#tunnels.values()][0];
  }
}
