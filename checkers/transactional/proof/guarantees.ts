/**
 * Each consistency model's guarantee, as a condition on a total order of transactions that also orders each key's
 * versions: a transaction that sees another never reads a version that the other overwrote. Biswas and Enea (OOPSLA
 * 2019) define the weak models this way. For the rest, see Cerone and Gotsman, Algebraic Laws for Weak Consistency,
 * CONCUR 2017, and Adya 1999.
 */

/** A guarantee defined by which transactions are visible to a reader. */
export interface VisibilityGuarantee {
  readonly kind: 'visibility';
  /** Whether a read is constrained only by what its transaction's earlier micro-ops saw. */
  readonly isIncremental: boolean;
  /**
   * How far visibility extends: to the transactions read from directly, transitively through reads, or transitively
   * through both reads and overwrites.
   */
  readonly reach: 'read' | 'through-reads' | 'through-writes';
  /** Whether a transaction sees every earlier writer of the keys that it writes. */
  readonly noConflict: boolean;
  /** Whether a transaction sees the earlier transactions of its process. */
  readonly seesProcess: boolean;
}

/**
 * A guarantee defined by an acyclic graph of the points at which transactions take effect:
 * - `one`: a single point per transaction.
 * - `two`: a read point and a later write point.
 * - `two-with-conflicts`: as `two`, but the read point follows all earlier writers of the keys that it writes.
 * - `each-read`: a point for each read, in execution order.
 */
export interface PointGuarantee {
  readonly kind: 'points';
  readonly points: 'one' | 'two' | 'two-with-conflicts' | 'each-read';
}

export type ModelGuarantee =
  | VisibilityGuarantee
  | PointGuarantee
  /** Version orders and reads-from are consistent with one total order. */
  | { readonly kind: 'order' }
  /** A transaction that reads a key and then writes it overwrites the version it read. */
  | { readonly kind: 'updates' }
  /** Adya's PL-3U: the update transactions are serializable together with any one read-only transaction. */
  | { readonly kind: 'updates-serializable' };

const visibility = (
  reach: VisibilityGuarantee['reach'],
  overrides: Partial<VisibilityGuarantee> = {},
): VisibilityGuarantee => ({
  kind: 'visibility',
  isIncremental: false,
  reach,
  noConflict: false,
  seesProcess: false,
  ...overrides,
});

const anyOrder = { kind: 'order' } as const;
const serial = { kind: 'points', points: 'one' } as const;
const snapshot = { kind: 'points', points: 'two-with-conflicts' } as const;

/** The guarantee of each model, by canonical name. */
export const guarantees: Readonly<Record<string, ModelGuarantee>> = {
  'PL-1': anyOrder,
  'PL-2': anyOrder,
  'strong-session-PL-1': anyOrder,
  'strong-session-PL-2': anyOrder,
  'strong-PL-1': anyOrder,
  'strong-PL-2': anyOrder,
  'PL-CS': { kind: 'updates' },
  'monotonic-atomic-view': visibility('read', { isIncremental: true }),
  'strong-session-monotonic-atomic-view': visibility('read', { isIncremental: true }),
  'read-atomic': visibility('read'),
  'strong-session-read-atomic': visibility('read', { seesProcess: true }),
  'update-atomic': visibility('read', { noConflict: true }),
  'causal-cerone': visibility('through-reads'),
  'strong-session-causal': visibility('through-reads', { seesProcess: true }),
  'PL-2L': visibility('through-writes', { isIncremental: true }),
  'PL-2+': visibility('through-writes'),
  // Start times are not observable. If every transaction started before any ended, this equals PL-2+.
  'PL-FCV': visibility('through-writes'),
  // A writer sees the key's previous writer and everything that it saw.
  'parallel-snapshot-isolation': visibility('through-writes'),
  'PL-MSR': { kind: 'points', points: 'each-read' },
  prefix: { kind: 'points', points: 'two' },
  'PL-SI': snapshot,
  'strong-session-snapshot-isolation': snapshot,
  'strong-snapshot-isolation': snapshot,
  'PL-3U': { kind: 'updates-serializable' },
  'PL-2.99': serial,
  'PL-3': serial,
  'strong-session-serializable': serial,
  'PL-SS': serial,
};
