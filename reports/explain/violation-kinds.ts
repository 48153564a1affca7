/**
 * The headline's name for each kind of violation. A name describes what clients observed, so that it is accurate whatever
 * the cause.
 */
import type { StepEvidence } from '../../checkers/transactional/evidence.ts';

export interface ViolationKind {
  /** The start of the headline, such as `Lost write`. */
  readonly name: string;
  /**
   * Which ops of the evidence supply the headline's nodes. `missing` is the op that failed to see the first one, if the
   * evidence includes it. Use `none` if the evidence text names the nodes.
   */
  readonly at: 'missing' | 'last' | 'all' | 'none';
  /** Whether the cause may be much older than the observation. */
  readonly isOld?: true;
}

const violationKind = (name: string, at: ViolationKind['at'] = 'last'): ViolationKind => ({ name, at });

export const lostWrite = violationKind('Lost write', 'missing');

export const staleRead = violationKind('Stale read');

/** Used if no later read shows whether the write was lost or just not yet recovered. */
export const missingAfterRestart = violationKind('Acknowledged write missing');

export const tooOld = violationKind('Read exceeded the staleness bound');

export const lostUpdate = violationKind('Lost update');

export const phantomRead = violationKind('Read of a value that was never written');

export const failedWriteSeen = violationKind('Failed write took effect');

export const notLinearizable = violationKind('Linearizability violation');

export const noCausalOrder = violationKind('Causal consistency violation', 'all');

const partialCommit = violationKind('Transaction partially committed', 'none');

const wrongCount: ViolationKind = {
  ...violationKind('Wrong count'),
  isOld: true,
};

const pollSkip = violationKind('Consumer skipped messages');
const pollBack = violationKind('Consumer moved backward in the log');
const circularReads = violationKind('Circular dependency between transactions', 'all');
const sendOrder = violationKind("Producer's messages reordered");

/** Keyed by `<checker> <kind>`, or by the kind of finding alone. */
const findings: Readonly<Record<string, ViolationKind>> = {
  lost: lostWrite,
  'lost-write': lostWrite,
  'lost-beginning': lostWrite,
  'lost-end': lostWrite,
  unseen: lostWrite,
  // The read may have gone to a node that has not received the write yet.
  'monotonic lost': violationKind('Acknowledged write missing from the last read', 'missing'),
  missing: lostWrite,
  uncommitted: violationKind('Lost offset', 'missing'),
  'total-queue lost': violationKind('Lost message', 'missing'),
  stale: staleRead,
  duplicated: violationKind('Write applied twice', 'all'),
  duplicate: violationKind('Write applied twice', 'all'),
  'total-queue duplicated': violationKind('Message delivered twice', 'all'),
  'unique-ids duplicated': violationKind('Duplicate ID issued', 'all'),
  'prefix doubled': violationKind('Duplicate record', 'all'),
  diverging: violationKind('Conflicting reads of a file', 'all'),
  reordered: violationKind('Records out of order', 'all'),
  'wrong-result': violationKind('Result differs from a sequential run'),
  'accepted-twice': violationKind('Job accepted twice', 'all'),
  'exactly-once-result changed': violationKind('Job result changed'),
  undone: violationKind('Finished job running again'),
  'exactly-once-result forgotten': violationKind('Job forgotten', 'missing'),
  'not-submitted': violationKind('Job that was never submitted'),
  unfinished: violationKind('Job never finished'),
  unexpected: phantomRead,
  revived: failedWriteSeen,
  'out-of-bounds': wrongCount,
  'wrong-sum': wrongCount,
  'wrong-total': { ...violationKind('Account balances do not add up'), isOld: true },
  'negative-value': violationKind('Overdrawn account'),
  'two-holders': violationKind('Lock held by two clients', 'all'),
  'stale-token': violationKind('Fencing token decreased', 'all'),
  'repeated-token': violationKind('Duplicate fencing token issued', 'all'),
  vanished: violationKind('Element missing after it was read'),
  'sequencer-twice': violationKind('Same sequencer issued to two holders', 'all'),
  'lesser-sequencer': violationKind('Sequencer decreased', 'all'),
  'stale-write': violationKind('Write by a former lock holder'),
  'former-holder': violationKind('Former holder used a lost lock'),
  replaced: violationKind('Overwritten value reappeared'),
  differ: violationKind('Replicas did not converge', 'all'),
  doubled: violationKind('Write applied twice', 'all'),
  'monotonic duplicate': violationKind('Two rows with the same number'),
  'processed-once doubled': violationKind('Message processed twice', 'all'),
  skipped: violationKind('Message never processed'),
  'precommitted-read': violationKind('Dirty read'),
  'poll-skip': pollSkip,
  'int-poll-skip': pollSkip,
  'nonmonotonic-poll': pollBack,
  'int-nonmonotonic-poll': pollBack,
  'nonmonotonic-send': sendOrder,
  'int-nonmonotonic-send': sendOrder,
  'polled-before-sent': violationKind('Message polled before it was sent', 'all'),
  'kafka G1c': circularReads,
  'kafka G1c-realtime': circularReads,
  'unanswered-echo': violationKind('Echo request not answered'),
  'write-skew': violationKind('Write skew', 'all'),
  'long-fork': violationKind('Long fork', 'all'),
  'causal-reverse': violationKind('Later write seen without the earlier one'),
  'broken-link': violationKind('Effect seen without its cause'),
  'not-causal': violationKind('Effect seen without its cause'),
  'out-of-order': violationKind('Later write seen without the earlier one'),
  'no-order': violationKind('Readers disagree on write order', 'all'),
  disagreement: { ...violationKind('Conflicting decisions', 'all'), isOld: true },
  changed: { ...violationKind('Decision changed', 'all'), isOld: true },
  forgotten: violationKind('Decision forgotten'),
  'not-proposed': violationKind('Decided value was never proposed'),
  'half-commit': partialCommit,
  'false-outcome': violationKind('Wrong transaction outcome reported to a client', 'none'),
  reversed: violationKind('Transaction decision reversed', 'none'),
  'lost-commit': violationKind('Committed transaction forgotten', 'none'),
  'vote-changed': violationKind('Transaction vote changed', 'none'),
  'commit-despite-no': violationKind('Transaction committed despite a no vote', 'none'),
  blocked: violationKind('Transaction never decided', 'none'),
  denied: violationKind('Unavailable despite a connected majority'),
  'inconsistent-offsets': violationKind('Two messages at the same offset', 'all'),
  G1a: violationKind('Dirty read'),
  'final-reads missing': violationKind('Element did not reach every node', 'none'),
  'committed-offsets uncommitted': violationKind('Offset was never committed', 'none'),
  'watch revision-reused': violationKind('Two writes with one revision', 'all'),
  'watch unexpected': violationKind('Watch event that no write explains', 'none'),
  'watch duplicate': violationKind('Watch event delivered twice', 'none'),
  'watch reordered': violationKind('Watch events out of order', 'none'),
  'watch unrequested': violationKind('Watch event outside the requested range', 'none'),
  'watch diverged': violationKind('Watchers saw different events', 'none'),
  'watch skipped': violationKind('Watch skipped an event', 'none'),
  'watch split-revision': violationKind('Revision split across watch responses', 'none'),
  'watch wrong-progress': violationKind('Wrong watch progress notification', 'none'),
  'watch wrongly-compacted': violationKind('Watch cancelled without a reason', 'none'),
  'watch wrong-previous': violationKind('Watch event with a wrong previous value', 'none'),
  'interleaved-writes G0': violationKind('Dirty write', 'all'),
};

/** Looks up the headline for a finding. An unknown kind is used as its own name. */
export function violationKindOf(checker: string, kind: string): ViolationKind {
  // The findings on an etcd report are about its watches.
  for (const name of [`${checker === 'etcd-store' ? 'watch' : checker} ${kind}`, kind]) {
    if (!Object.hasOwn(findings, name)) continue;
    // This workload inspects a transaction's outcome long after it was decided.
    return checker === 'atomic-commitment' ? { ...findings[name]!, isOld: true } : findings[name]!;
  }
  const words = kind.replaceAll('-', ' ');
  return violationKind(`${words.charAt(0).toUpperCase()}${words.slice(1)}`);
}

const phantom = violationKind('Phantom', 'all');

/** Transactional anomalies, easiest to understand first. The headline uses the first one that occurred. */
const anomalies: Readonly<Record<string, ViolationKind>> = {
  'lost-update': { ...lostUpdate, at: 'all' },
  G1a: violationKind('Dirty read'),
  'garbage-read': phantomRead,
  'predicate-mismatch': violationKind('Predicate read returned a wrong row'),
  'predicate-read-miss': violationKind('Predicate read missed a row'),
  'duplicate-elements': violationKind('Write applied twice', 'all'),
  internal: violationKind('Read contradicts its own transaction'),
  'missed-own-write': violationKind('Transaction missed its own write'),
  'future-read': violationKind('Read of a future write'),
  G1b: violationKind('Dirty read'),
  'dirty-update': violationKind('Dirty write', 'all'),
  'fractured-read': violationKind('Transaction partially visible'),
  'causality-violation': violationKind('Effect seen without its cause'),
  'G-monotonic': violationKind('Non-monotonic read'),
  'G-single': violationKind('Read skew', 'all'),
  'G-MSR': violationKind('Read skew', 'all'),
  G2: violationKind('Write skew', 'all'),
  'incompatible-order': violationKind('Conflicting write orders', 'all'),
  G0: violationKind('Dirty write', 'all'),
  G1c: violationKind('Circular dependency between transactions', 'all'),
  'G-nonadjacent': violationKind('Long fork', 'all'),
  'cyclic-versions': violationKind('Cyclic write order', 'all'),
};

const anomalyOrder = Object.keys(anomalies);

/** Ranks an anomaly by its base name. 0 is the easiest to understand. */
export const rankOfAnomaly = (base: string): number =>
  anomalyOrder.includes(base) ? anomalyOrder.indexOf(base) : anomalyOrder.length;

/** Looks up the headline for an anomaly. Only cycles of the classic shapes are called write skew or long fork. */
export function violationKindOfAnomaly(
  base: string,
  steps: readonly Pick<StepEvidence, 'kind' | 'predicate'>[] = [],
): ViolationKind {
  if (steps.some(({ kind, predicate }) => kind === 'rw' && predicate)) return phantom;
  const kinds = steps.map(({ kind }) => kind);
  const missed = kinds.filter((kind) => kind === 'rw').length;
  if (base === 'G2' && !(kinds.length === 2 && missed === 2)) {
    return { ...anomalies.G2!, name: 'Serializability violation' };
  }
  if (base === 'G-nonadjacent' && !(kinds.length === 4 && missed === 2 && kinds.includes('wr'))) {
    return { ...anomalies['G-nonadjacent']!, name: 'Readers disagree on write order' };
  }
  if (Object.hasOwn(anomalies, base)) return anomalies[base]!;
  return violationKind(base, 'all');
}
