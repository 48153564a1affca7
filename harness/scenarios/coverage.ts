/** Decides from a scenario's requests whether it tested anything. */

import { countFaults } from '../../checkers/properties/faults.ts';
import { displayMs, plural } from '../../history/display.ts';
import type { History } from '../../history/history.ts';
import { nsPerMs } from '../../history/time-units.ts';
import { isFaultOp } from '../spec/fault.ts';
import type { TestSpec } from '../spec/spec.ts';
import { FaultPeriod } from './fault-period.ts';
import { describeReply, type ScenarioActivity, type ScenarioRequest } from './scenario.ts';
import type { RequestCounts, ScenarioGap, ScenarioVerdict } from './scenario-result.ts';

const repliesListedMax = 3;

/** Adds the error's whole message, the counts of the requests, and the gaps in what they tested. */
export function withCoverage(
  verdict: ScenarioVerdict,
  activity: ScenarioActivity,
  spec: TestSpec,
  history: History,
): ScenarioVerdict {
  const { startNs, endNs = startNs } = FaultPeriod.of(history.ops());
  const work = workOf(activity);
  const isObserved = !activity.hasOtherTraffic || work.some(({ kind }) => kind === 'http');
  const needsReplies = isObserved && !activity.hasStoppedNode;
  const gaps: ScenarioGap[] = activity.warnings.map((warning) => ({ kind: 'misuse', warning }));
  if (verdict.valid === true) {
    const firstFaultNs = [...history.ops()].find((op) => isFaultOp(op) && op.time >= startNs)?.time;
    const hasNemeses = spec.nemesis.length + (spec.schedule?.faults.length ?? 0) > 0;
    if (needsReplies) gaps.push(...gapsInReplies(work));
    if (hasNemeses) gaps.push(...gapsInFaults(activity, firstFaultNs ?? endNs, endNs, spec));
  }
  return {
    ...verdict,
    ...(activity.message !== undefined && { message: activity.message }),
    faultPeriodMs: Math.round((endNs - startNs) / nsPerMs),
    ...(needsReplies && { requests: countRequests(activity, history) }),
    ...(gaps.length > 0 && { gaps }),
  };
}

/** Returns the requests that drive the application. Without HTTP, a scenario may do that through the database. */
function workOf({ requests }: ScenarioActivity): readonly ScenarioRequest[] {
  const http = requests.filter(({ kind }) => kind === 'http');
  return http.length > 0 ? http : requests.filter(({ kind }) => kind === 'sql-write');
}

function countRequests(activity: ScenarioActivity, history: History): RequestCounts {
  const { requests, eventuallyNs = Number.POSITIVE_INFINITY } = activity;
  const work = workOf(activity);
  const answered = work.filter(({ outcome, status = 0 }) => outcome !== 'no-reply' && status !== 404 && status < 500);
  const early = requests.filter(({ startNs }) => startNs <= eventuallyNs);
  const hadFault = Object.keys(countFaults(history)).length > 0;
  const disturbed = early.filter(({ outcome }) => hadFault && (outcome === 'error' || outcome === 'no-reply'));
  const served = early.filter(({ outcome }) => outcome === 'ok').map(({ text }) => text.replace(/[^/]*\d[^/]*/g, '*'));
  return {
    sent: work.length,
    answered: answered.length,
    disturbed: disturbed.length,
    servedKinds: new Set(served).size,
  };
}

function gapsInReplies(work: readonly ScenarioRequest[]): readonly ScenarioGap[] {
  if (work.some(({ outcome }) => outcome === 'ok')) return [];
  const replies = [...new Set(work.map(describeReply))].slice(0, repliesListedMax);
  const warning =
    work.length === 0
      ? 'No request succeeded, because the scenario sent none to the application outside prepare. If it catches errors, use attempt, which hides only network errors.'
      : `No request outside prepare succeeded: ${replies.join(', ')}.`;
  return [{ kind: 'no-success', warning }];
}

function gapsInFaults(
  activity: ScenarioActivity,
  firstFaultNs: number,
  endNs: number,
  { timeLimitMs }: TestSpec,
): readonly ScenarioGap[] {
  const { requests, eventuallyNs = Number.POSITIVE_INFINITY, hasOtherTraffic } = activity;
  const work = requests.filter(({ kind }) => kind !== 'sql-read');
  const early = work.filter(({ startNs }) => startNs <= eventuallyNs);
  const late = early.filter(({ startNs }) => startNs > endNs);
  if (late[0] !== undefined) {
    const warning = `${plural(late.length, 'request')} came after the time limit of ${displayMs(timeLimitMs)} and met no fault, starting with ${late[0].text}. Raise --time-limit, or add --faults-until eventually.`;
    return [{ kind: 'late-requests', warning }];
  }
  // A request that ended before the first fault may still have left work for it to hit, unless it only checked the health.
  const hasWrites = work.some((request) => !isRead(request));
  const isExposed = (request: ScenarioRequest): boolean =>
    request.startNs < endNs && !(hasWrites && isRead(request) && (request.endNs ?? endNs) < firstFaultNs);
  if (work.length === 0 || work.some(isExposed) || hasOtherTraffic) return [];
  const warning =
    "The faults overlapped none of the scenario's requests, because eventually ended them before its work began. To wait for the application, call eventually inside prepare.";
  return [{ kind: 'no-overlap', warning }];
}

const isRead = ({ text }: ScenarioRequest): boolean => /^(?:GET|HEAD) /.test(text);
