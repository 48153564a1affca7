/** Recognizes a reply that may be a refusal despite its status, such as a form that is shown again. */

import type { Reply } from '../../../application/http/http-messages.ts';
import type { Json } from '../../../history/value.ts';
import type { Outcome } from '../outcome.ts';

/** The replies to one request in serial runs. */
export interface UsualReplies {
  /** Those that it gets if it runs first, with different seeds. */
  readonly asFirst: readonly Reply[];
  readonly asSecond: Reply;
}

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

/** The form or target that any second request gets, such as `created: false`, may well belong to a success. */
function looksRefused({ kind, status, body, location }: Reply, { asFirst, asSecond }: UsualReplies): boolean {
  if (kind !== 'ok' || asFirst.some((each) => each.kind !== 'ok')) return false;
  const usualForms = asFirst.map((each) => formOf(each.body));
  if (departsFrom(usualForms, formOf(body))) return formOf(body) !== formOf(asSecond.body);
  if (!asFirst.every((each) => each.location !== undefined && Number(each.status) >= 300)) return false;
  if (location === undefined) return status === 200 && body === undefined;
  const usualTargets = asFirst.map((each) => withoutIds(each.location));
  return departsFrom(usualTargets, withoutIds(location)) && withoutIds(location) !== withoutIds(asSecond.location);
}

/** Returns the run with such replies as refusals, or undefined if it has none. */
export function withHiddenRefusals<Run extends Outcome>(
  run: Run,
  usualReplies: readonly UsualReplies[],
): Run | undefined {
  const replies = run.replies.map((reply, index): Reply | null =>
    reply !== null && looksRefused(reply, usualReplies[index]!) ? { ...reply, kind: 'refused' } : reply,
  );
  return replies.some((reply, index) => reply !== run.replies[index]) ? { ...run, replies } : undefined;
}
