/** Digests of what routes send to their databases. They change with the code, but not with the seed. */

import { groupBy } from '../../checkers/group-by.ts';
import { maskOutput } from '../../harness/secrets/secrets.ts';
import { sha256Of } from '../../harness/support/hashes.ts';
import { readsCatalog } from '../model/jobs.ts';
import type { Statement } from '../model/trial.ts';
import type { TestRequest } from './test-requests.ts';

export const digestOf = (...parts: readonly unknown[]): string => sha256Of(JSON.stringify(parts)).slice(0, 12);

/** The name of a harvested request may contain a value that differs in each run of the suite. */
export const routeOf = ({ origin, name, job }: TestRequest): string => maskOutput((!job && origin?.route) || name);

const concurrencyControl = /^lock |_lock|^(?:begin|start|set transaction).* isolation /i;

/** Timing decides which request opens a connection, loads a schema, or coincides with a job. */
const isOfRoute = ({ isFromWorker, isAfterReply, site, reads, writes }: Statement): boolean =>
  !isFromWorker &&
  !isAfterReply &&
  !readsCatalog(site) &&
  (reads.length + writes.length > 0 || concurrencyControl.test(site));

const textOf = ({ site }: Statement): string => site.replace(/\b(?:true|false|null)\b/gi, '*');

/** Only the order within a transaction counts, because a request may send its other statements concurrently. */
function requestDigestOf({ statements }: TestRequest): string {
  const units = [...groupBy(statements.filter(isOfRoute), ({ transaction }) => transaction)].flatMap(
    ([transaction, own]) =>
      transaction === undefined ? own.map(textOf) : JSON.stringify([...new Set(own.map(textOf))]),
  );
  return digestOf([...new Set(units)].sort());
}

/** Takes the requests of one route. A later request of a harvested case is left out, because its data depends on other routes. */
export function statementDigestsOf(requests: readonly TestRequest[]): readonly string[] {
  const leading = requests.filter(
    ({ origin, followsReset }) => origin === undefined || (followsReset && !origin.derivation),
  );
  return [...new Set((leading.length > 0 ? leading : requests).map(requestDigestOf))].sort();
}
