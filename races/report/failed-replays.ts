/** Describes the harvested requests that have failed to replay, in the server's own words. */

import { groupBy } from '../../checkers/group-by.ts';
import { displayText } from '../../history/display.ts';
import { abridged } from '../model/gaps.ts';
import { type FailedReplay, quoteServer } from '../model/harvest/failed-replay.ts';

/** Returns the edits for which a failure has evidence. */
export type RemediesOf = (failure: FailedReplay) => readonly string[];

const shown = { errorsMax: 3, requestsMax: 3 };

interface SharedFailure {
  readonly text: string;
  readonly remedies: readonly string[];
}

/** Joins the requests that have the same error, and returns the most frequent errors. */
export function describeFailedReplays(
  failures: readonly FailedReplay[] = [],
  remediesOf?: RemediesOf,
): readonly SharedFailure[] {
  return [...groupBy(failures, quoteServer)]
    .sort(([, a], [, b]) => b.length - a.length)
    .slice(0, shown.errorsMax)
    .map(([quote, similar]) => ({
      text: `${abridged(
        similar.map(({ request }) => request),
        shown.requestsMax,
      )}. ${quote}`,
      remedies: [...similar.flatMap(({ hints }) => hints), ...(remediesOf?.(similar[0]!) ?? [])],
    }));
}

export const formatFailedReplays = (failures: readonly FailedReplay[]): string =>
  failures
    .flatMap(({ request, deviation, test, mocks, reply, log }) => [
      `# ${request} ${deviation}`,
      `# test: ${test}`,
      ...(mocks.length === 0 ? [] : [`# mocks in that test: ${mocks.join(', ')}`]),
      ...(reply === undefined ? [] : [`# reply: ${reply}`]),
      ...log,
      '',
    ])
    .map((line) => displayText(line.replaceAll('\t', '  ')))
    .join('\n');
