/** Keeps those requests of a harvest's derived cases that the recording shows to be worth racing. */

import { conflicts, resourcesOf } from '../../application/statements/access.ts';
import { groupBy } from '../../checkers/group-by.ts';
import { Gaps } from '../model/gaps.ts';
import { caseAt } from '../model/harvest/case-positions.ts';
import { mayApproachLimit } from '../model/harvest/repetitions.ts';
import type { RecordedRequest, Recording } from '../model/trial.ts';

type Requests = readonly RecordedRequest[];

/** A request gets these if it was moved to the wrong user or row. */
const misaddressedStatuses = [401, 403, 404];

export const isDerived = ({ origin }: RecordedRequest): boolean => origin?.derivation !== undefined;

/** Whether this is the last success before a refusal. */
export const precedesLimit = ({ origin, followsReset, exclusion }: RecordedRequest): boolean =>
  followsReset && exclusion === undefined && (origin?.derivation === 'limit' || origin?.derivation === 'repetition');

const isUnanswered = ({ reply }: RecordedRequest): boolean => reply.status === undefined;

/** Whether the server has failed to answer only requests that no test has sent with that data. */
export const losesOnlyDerived = ({ requests }: Recording): boolean =>
  requests.some(isUnanswered) && requests.filter(isUnanswered).every(isDerived);

const canBePaired = (first: RecordedRequest, second: RecordedRequest | undefined): boolean =>
  second !== undefined &&
  !isUnanswered(second) &&
  conflicts(resourcesOf(first.statements), resourcesOf(second.statements));

/** The first step has a case of its own. An experiment still sends all earlier steps. */
function lastStepsOf(steps: Requests, gaps: Gaps): Requests {
  const [success, last] = [steps.at(-2), steps.at(-1)!];
  // A first step that does not replay, as after a rate limit in the server's memory, tests nothing.
  if (mayApproachLimit(last) || last.exclusion === 'not-replayed') {
    gaps.add('limit-not-reached', [last.origin!.route]);
    return [];
  }
  if (
    success === undefined ||
    (steps.length === 2 && success.request.body === last.request.body && success.request.path === last.request.path)
  )
    return [];
  return [{ ...success, followsReset: true }, ...(canBePaired(success, last) ? [last] : [])];
}

function usefulOf(requests: Requests, gaps: Gaps): Requests {
  const [first, second] = [requests[0]!, requests[1]];
  switch (first.origin?.derivation) {
    case undefined:
      return requests;
    case 'repetition':
      return lastStepsOf(requests, gaps);
    case 'limit':
      return canBePaired(first, second) ? requests : [first];
    case 'rival':
      return canBePaired(first, second) ? requests : [];
    case 'variant':
    case 'moved':
      return canBePaired(first, second) && !misaddressedStatuses.includes(second!.reply.status!) ? requests : [];
  }
}

export function withUsefulRequests(recording: Recording): Recording {
  if (!recording.requests.some(isDerived)) return recording;
  const gaps = new Gaps(recording.sourceGaps);
  const cases = groupBy(recording.requests, ({ position }) => caseAt(position));
  const requests = [...cases.values()].flatMap((ofCase) => usefulOf(ofCase, gaps));
  return { ...recording, requests, sourceGaps: gaps.all };
}
