/** Converts an rw-register history to the input of the order search. */
import { int32Column } from '../../columns.ts';
import { INITIAL, NO_SOURCE, type Observed, observedOf } from '../proof/observed.ts';
import { COMMITTED, INDETERMINATE, NIL, READ, type Transactions } from '../transactions.ts';
import { NO_VERSION, NO_WRITER, type RegisterVersions } from './register-versions.ts';

/**
 * Omits reads with an ambiguous writer. Also omits indeterminate transactions whose writes were never read, because an
 * order that is legal with them is also legal without them. Linear.
 */
export function observedRegisters(transactions: Transactions, versions: RegisterVersions): Observed {
  const { microOps, fate } = transactions;
  const { start, kind, value, transaction } = microOps;
  const { ambiguous, installer, isLast, versionOf } = versions;
  const happened = fate.map((outcome) => (outcome === COMMITTED ? 1 : 0));
  const hasIndeterminate = fate.includes(INDETERMINATE);
  const ambiguousReads: number[] = [];
  const sources = int32Column(microOps.length).fill(NO_SOURCE);
  for (let m = 0; m < microOps.length; m++) {
    const version = versionOf[m]!;
    if (kind[m] !== READ || version === NO_VERSION) continue;
    if (ambiguous.size > 0 && ambiguous.has(version)) {
      ambiguousReads.push(m);
      continue;
    }
    const t = transaction[m]!;
    const writer = installer[version]!;
    if (value[m] === NIL) sources[m] = INITIAL;
    else if (writer !== NO_WRITER && (writer < start[t]! || writer >= start[t + 1]!)) {
      sources[m] = writer;
      if (hasIndeterminate && fate[transaction[writer]!] === INDETERMINATE) happened[transaction[writer]!] = 1;
    }
  }
  return observedOf(transactions, {
    isOfLists: false,
    happened,
    installs: isLast,
    sources,
    ambiguousReads,
    successions: [],
    certainSuccessions: 0,
  });
}
