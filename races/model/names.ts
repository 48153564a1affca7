/** Names for requests and jobs that stay the same between runs. */

import { graphqlOperationOf } from '../../application/http/graphql.ts';
import type { HttpRequest } from '../../application/http/http-messages.ts';
import { isId } from '../../application/values/ids.ts';
import { urlDecoded } from '../../harness/secrets/named-values.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import { truncate } from '../../history/display.ts';
import { actionsOf } from './actions.ts';
import { forms } from './forms.ts';
import type { RacePair } from './results.ts';

const nameLengthMax = 120;
const actionsMax = 3;

const segmentsOf = ({ path }: HttpRequest): readonly string[] => path.replace(/\?.*/s, '').split('/');

/** Returns a suffix such as ` action=pay`. A value that depends on the seed is data. */
function actionSuffixOf(request: HttpRequest, again: HttpRequest): string {
  const textsOf = (each: HttpRequest): readonly string[] => actionsOf(each).map(([name, value]) => ` ${name}=${value}`);
  const repeated = new Set(textsOf(again));
  return [...new Set(textsOf(request))]
    .filter((text) => repeated.has(text))
    .slice(0, actionsMax)
    .join('');
}

/** Returns the name that a request had before actions were a part of it, as in older accepted files and finding files. */
export const withoutAction = (name: string): string => name.split(' ', 2).join(' ');

/**
 * Returns a name such as `POST /orders/:id/pay`, `POST /api action=pay`, or `mutation refundOrder`.
 *
 * @param again The same request in a run with another seed.
 * @param rowNames The names and slugs of the test's rows, which are ids too.
 */
export function requestNameOf(request: HttpRequest, again = request, rowNames?: ReadonlySet<string>): string {
  const otherSegments = segmentsOf(again);
  const segments: string[] = [];
  for (const [i, each] of segmentsOf(request).entries()) {
    // A user may be called admin, so a name counts only after a collection, as in /repos/ann/notes.
    const namesRow = /s$|^:id$/.test(segments[i - 1] ?? '') && rowNames?.has(each);
    segments.push(isId(each) || each !== otherSegments[i] || namesRow ? ':id' : each);
  }
  const operation = graphqlOperationOf(request);
  const name = truncate(maskSecrets(operation ?? `${request.method} ${segments.join('/')}`), nameLengthMax);
  return operation === undefined ? name + actionSuffixOf(request, again) : name;
}

/** Stands for a segment that older accepted files and finding files spell out. */
const rowName = ':name';

/**
 * Hides the segments by which a harvested request names a row, as in `/:name/members`. They differ between tests, and may be masked.
 *
 * @param route The framework's pattern, which has the fixed segments.
 * @param searched The values that the request has searched its database for.
 */
export function withoutRowNames(name: string, route: string, searched: readonly string[]): string {
  const fixed = route.split(/[/ ^$#(]/);
  return name.replace(/(?<=^\S+ \S*\/)[^/ ]+/g, (segment) =>
    searched.includes(urlDecoded(segment)) && !fixed.includes(segment) ? rowName : segment,
  );
}

/** Gives a name the segments that a stored one has in place of `:name`. */
export function withRowNamesOf(stored: string, name: string): string {
  const parts = stored.split(/([/ ])/);
  return name
    .split(/([/ ])/)
    .map((part, i) => (part === rowName ? (parts[i] ?? part) : part))
    .join('');
}

/** Whether a request may be the one that got this name in another run. */
export function hasName(request: HttpRequest, name: string): boolean {
  const ownName = requestNameOf(request);
  if (
    !name
      .split(' ')
      .slice(2)
      .every((action) => ownName.split(' ').includes(action))
  )
    return false;
  const [own, given] = [withoutAction(ownName).split('/'), withoutAction(name).split('/')];
  return own.length === given.length && given.every((each, i) => each === ':id' || each === rowName || each === own[i]);
}

export const describePair = ({ requests, form }: Pick<RacePair, 'requests' | 'form'>): string =>
  `${requests[0]} ${forms[form].ending(requests[1])}`;

/** Whether a name in a finding file is that of a job. The name of a request starts with a method or an operation's type. */
export const isJobName = (name: string): boolean => /^(?:job|cron) /.test(name);
