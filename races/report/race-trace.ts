/** Arranges the steps of a finding for the lane viewer. */

import type { ApplicationStep } from '../../harness/explanations/application-trace.ts';
import { capitalize } from '../../history/display.ts';
import { laneTraceOf, titlesOf } from '../../reports/application/lanes.ts';
import { tablesWritten } from '../../reports/application/transactions.ts';
import type { Excerpts, LaneTrace } from '../../reports/html/lane-trace.ts';
import type { RaceFinding } from '../model/results.ts';

function laneTitlesOf({ form, requests, jobs }: RaceFinding): readonly string[] {
  if (jobs?.length === 2) return requests.map((name, index) => `Job ${index + 1}: ${name.replace(/^job /, '')}`);
  if (jobs !== undefined) return requests.map((name, index) => (index === 0 ? capitalize(name) : `Request: ${name}`));
  if (form === 'webhook') return requests.map((name, index) => `Delivery ${index + 1}: ${name}`);
  if (form === 'late-webhook') return [`Second delivery: ${requests[0]}`, `Request: ${requests[1]}`];
  return form === 'crash' ? [`Request: ${requests[0]}`, 'Retry'] : titlesOf(requests);
}

export function traceOf(finding: RaceFinding, excerpts: Excerpts): LaneTrace {
  const { steps, form, differences, cause, jobs } = finding;
  const titles = laneTitlesOf(finding);
  const differs = (table: string): boolean => differences.some((each) => each.table === table);
  const heldWrites = form === 'job' ? (steps.find(({ kind }) => kind === 'hold')?.writes ?? []) : [];
  // The writes before a crash are the half-done work, even if their rows are right.
  const isHalfDone = ({ request }: ApplicationStep): boolean => form !== 'twice' && form !== 'pair' && request === 0;
  const isNotable = (step: ApplicationStep): boolean =>
    tablesWritten(step).some((table) => differs(table) || isHalfDone(step)) ||
    (step.kind === 'statement' && heldWrites.some((table) => step.reads?.includes(table)));
  return laneTraceOf({ titles, steps, cause, isNotable, ...(jobs && { otherWork: 'other work' }) }, excerpts);
}
