/**
 * Infers the outcome of failed writes in an etcd report from the watch events that they caused. Most writes of a report
 * may have timed out, and the search for a linearization cannot try every order of them.
 */

import { type History, okCode } from '../../history.ts';
import {
  branchOf,
  type EtcdRequest,
  type EtcdResponse,
  type EtcdValue,
  type EtcdWatch,
  eventsOf,
  operationsOf,
  valueText,
} from './messages.ts';

export interface InferredCompletion {
  readonly invocation: number;
  readonly response: EtcdResponse;
}

const idOf = (put: { readonly Key?: string; readonly Value?: EtcdValue } = {}): string =>
  JSON.stringify([put.Key, valueText(put.Value)]);

/**
 * Returns the completions to insert, by the line that they precede. That line is the first response with the write's
 * revision or a later one, so the write has certainly taken effect by then. Only a branch that consists of puts is
 * completed, because the results of other operations are not known.
 */
export function inferredCompletions(
  history: History,
  watches: readonly EtcdWatch[],
): ReadonlyMap<number, readonly InferredCompletion[]> {
  const invocations = [...history.clientInvocations()].filter((line) => history.f(line) === 'etcd-txn');
  const requestAt = (line: number): EtcdRequest => history.value(line) as EtcdRequest;
  const puts = invocations.flatMap((line) =>
    operationsOf(requestAt(line)).flatMap(({ Put }) => (Put ? [idOf(Put)] : [])),
  );
  const counts = new Map<string, number>();
  for (const id of puts) counts.set(id, (counts.get(id) ?? 0) + 1);
  const revisions = new Map<string, number>();
  for (const event of watches.flatMap(eventsOf)) {
    const id = idOf(event);
    if (event.Type === 'put-operation' && counts.get(id) === 1 && !revisions.has(id))
      revisions.set(id, event.Revision ?? 0);
  }

  const waiting = invocations.flatMap((invocation) =>
    [false, true].flatMap((hasFailed) => {
      const branch = branchOf(requestAt(invocation), hasFailed);
      const isInferable = history.completionOf(invocation) < 0 && branch.every(({ Type }) => Type === 'put-operation');
      const Revision = isInferable && branch.length > 0 ? revisions.get(idOf(branch[0]!.Put)) : undefined;
      return Revision ? [{ invocation, response: { Revision, Txn: hasFailed ? { Failure: true as const } : {} } }] : [];
    }),
  );
  waiting.sort((a, b) => b.response.Revision - a.response.Revision);
  const completions = new Map<number, InferredCompletion[]>();
  const completed = new Set<number>();
  for (let line = 0; line < history.length; line++) {
    if (history.types[line] !== okCode || !['etcd-txn', 'etcd-range'].includes(history.f(line))) continue;
    const revision = (history.value(line) as EtcdResponse | null)?.Revision ?? 0;
    while (waiting.length > 0 && waiting.at(-1)!.response.Revision <= revision) {
      const completion = waiting.pop()!;
      // Anything else is a violation, which the checkers explain better without a completion.
      if (completion.invocation > line || completed.has(completion.invocation)) continue;
      completed.add(completion.invocation);
      completions.set(line, [...(completions.get(line) ?? []), completion]);
    }
  }
  return completions;
}
