/** Recognizes a reply that may be a refusal despite its status, such as a form that is shown again. */

import type { Reply } from '../../checkers/serial/outcome.ts';
import type { Run } from './trials.ts';

export const hiddenRefusalNote = {
  subject: 'refusal',
  text: "one request had no effect, and its reply looks like a refusal; if it is one, say so with the target's isRefusal",
};

const withoutIds = (location = ''): string => location.replace(/[\w-]+/g, (part) => (/\d/.test(part) ? '*' : part));

/** @param usual The replies that the request gets if it runs first, in runs with different seeds. */
function looksRefused({ kind, status, body, location, complaints = 0 }: Reply, usual: readonly Reply[]): boolean {
  if (kind !== 'ok' || usual.some((each) => each.kind !== 'ok')) return false;
  if (usual.every((each) => complaints > (each.complaints ?? 0))) return true;
  if (!usual.every((each) => each.location !== undefined && Number(each.status) >= 300)) return false;
  if (location === undefined) return status === 200 && body === undefined;
  const targets = new Set(usual.map((each) => withoutIds(each.location)));
  return targets.size === 1 && !targets.has(withoutIds(location));
}

/** Returns the run with such replies as refusals, or undefined if it has none. */
export function withHiddenRefusals(run: Run, usualReplies: readonly (readonly Reply[])[]): Run | undefined {
  const replies = run.replies.map((reply, index): Reply | null =>
    reply !== null && looksRefused(reply, usualReplies[index]!) ? { ...reply, kind: 'refused' } : reply,
  );
  return replies.some((reply, index) => reply !== run.replies[index]) ? { ...run, replies } : undefined;
}
