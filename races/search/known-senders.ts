/** Decides whether a traced run says enough about the senders of its statements to explain a finding. */

import { isCommit } from '../../application/causes/statements.ts';
import { overlaps } from '../../application/statements/access.ts';
import type { Background, Observation } from '../model/trial.ts';

/** Whether each statement about data that the run writes has its request and its source line. Only those can be part of a cause. */
export function namesAllSenders({ steps }: Observation, { sites }: Background): boolean {
  const work = steps
    .filter((step) => step.site !== undefined && !isCommit(step))
    .filter(({ site, isOfJob }) => isOfJob || !sites.includes(site!));
  const written = [...new Set(work.flatMap(({ writes = [] }) => writes))];
  return work
    .filter(({ reads = [], writes = [] }) => overlaps([...reads, ...writes], written))
    .every(({ request, source }) => request !== undefined && source !== undefined);
}
