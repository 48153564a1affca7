/** Collects what the server says during a harvested request, in case the request fails to replay. */

import { stripVTControlCharacters } from 'node:util';
import type { HttpResponse } from '../../application/http/http-messages.ts';
import { maskCredentials, maskOfRun } from '../../harness/secrets/secrets.ts';
import { displayText, truncate } from '../../history/display.ts';
import type { ServerOutput } from '../../runtime/servers/run-driver.ts';
import { decompressed } from '../../runtime/user-tests/application.ts';
import { errorIn, quoteReply, quoteServer, type ReplayEvidence } from '../model/harvest/failed-replay.ts';
import type { HarvestedRequest } from '../model/harvest/harvest.ts';
import type { RequestOrigin } from '../model/trial.ts';
import type { TrialSetting } from './setting.ts';

/** The start of a long traceback is needed to find its error, but only its end is stored. */
const limits = { searchedLines: 2000, storedLines: 200, lineLength: 1000 };

export class ReplayWatch {
  readonly #setting: TrialSetting;
  readonly #server: ServerOutput;
  readonly #earlierHints: readonly string[];
  readonly #lines: string[] = [];

  /** Replaces the watch of the previous request. */
  constructor(setting: TrialSetting, node: string) {
    this.#setting = setting;
    this.#earlierHints = setting.scope.hints?.() ?? [];
    this.#server = setting.serverOf(node);
    this.#server.onLog = (line) => {
      if (this.#lines.push(line) > limits.searchedLines) this.#lines.shift();
    };
  }

  evidenceOf({ status, mocks }: HarvestedRequest, response: HttpResponse | undefined): ReplayEvidence {
    const maskOwn = maskOfRun(this.#setting.credentials.values);
    const mask = (text: string): string => maskCredentials(maskOwn(text));
    const log = this.#lines.map((line) => truncate(mask(stripVTControlCharacters(line)), limits.lineLength));
    return {
      error: errorIn(log),
      reply:
        response === undefined || response.status === status ? undefined : quoteReply(decompressed(response), mask),
      log: log.slice(-limits.storedLines),
      hints: this.#setting.scope.hints?.().filter((hint) => !this.#earlierHints.includes(hint)) ?? [],
      mocks,
      variables: this.#server.variableNames,
    };
  }
}

/** Reports a failure of the first request at once, because the other cases may take minutes. */
export function announceFailure(
  { route, deviation, evidence }: RequestOrigin,
  { scope, credentials }: TrialSetting,
): void {
  if (evidence === undefined) return;
  const message = `the first harvested request, ${route}, ${deviation}. ${quoteServer(evidence)}`;
  scope.announce?.(displayText(maskOfRun(credentials.values)(message)));
}
