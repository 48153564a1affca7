/** Recognizes a reply that may be a refusal despite its status, such as a form that is shown again. */

import type { Json, Outcome, Reply } from '../outcome.ts';

const withoutIds = (location = ''): string => location.replace(/[\w-]+/g, (part) => (/\d/.test(part) ? '*' : part));

/** Returns the names of an object's fields. A flag counts with its value only if the object has no data that it could describe. */
function formOf(body: Json | undefined): string | undefined {
  if (typeof body !== 'object' || body === null || Array.isArray(body)) return undefined;
  const hasOnlyFlags = Object.values(body).every((value) => typeof value === 'boolean');
  return String((hasOnlyFlags ? Object.entries(body) : Object.keys(body)).sort());
}

/** Whether the usual values are all the same, and this one is another. */
function departsFrom(usual: readonly (string | undefined)[], value: string | undefined): boolean {
  return new Set(usual).size === 1 && usual[0] !== undefined && value !== undefined && value !== usual[0];
}

/** @param usual The replies that the request gets if it runs first, in runs with different seeds. */
function looksRefused({ kind, status, body, location }: Reply, usual: readonly Reply[]): boolean {
  if (kind !== 'ok' || usual.some((each) => each.kind !== 'ok')) return false;
  const usualForms = usual.map((each) => formOf(each.body));
  if (departsFrom(usualForms, formOf(body))) return true;
  if (!usual.every((each) => each.location !== undefined && Number(each.status) >= 300)) return false;
  if (location === undefined) return status === 200 && body === undefined;
  const usualTargets = usual.map((each) => withoutIds(each.location));
  return departsFrom(usualTargets, withoutIds(location));
}

/** Returns the run with such replies as refusals, or undefined if it has none. */
export function withHiddenRefusals<Run extends Outcome>(
  run: Run,
  usualReplies: readonly (readonly Reply[])[],
): Run | undefined {
  const replies = run.replies.map((reply, index): Reply | null =>
    reply !== null && looksRefused(reply, usualReplies[index]!) ? { ...reply, kind: 'refused' } : reply,
  );
  return replies.some((reply, index) => reply !== run.replies[index]) ? { ...run, replies } : undefined;
}
