/** Names the outside calls in which two runs differ. Their place is only the service, which may take both messages and payments. */

import { keyPatternOf } from '../../application/statements/redis-footprint.ts';
import type { Anomaly } from '../serial/compare.ts';
import type { Effects } from '../serial/outcome.ts';

/** Returns patterns such as `POST api.example.com/v1/texts/*`. They are not masked. */
export function differingCallsOf(run: Effects, { nearest, differences }: Anomaly): readonly string[] {
  const rows = new Set(differences.flatMap((each) => each.rows).flatMap(({ actual, serial }) => [actual, serial]));
  const patterns = [...run.changes, ...nearest.changes].flatMap(({ sent, after }) => {
    if (sent?.protocol !== 'http' || !rows.has(after!)) return [];
    return `${after!.method} ${sent.host}${keyPatternOf(String(after!.path).replace(/\?.*/s, ''))}`;
  });
  return [...new Set(patterns)].sort();
}
