/**
 * The headline's name for each kind of finding. A name describes what clients observed, so that it is accurate whatever
 * the cause.
 */

export interface ViolationKind {
  /** The start of the headline, such as `Lost write`. */
  readonly name: string;
  /**
   * Which ops of the evidence supply the headline's nodes; by default the last one. `missing` is the op that failed to
   * see the first one, if the evidence includes it. Use `none` if the evidence text names the nodes.
   */
  readonly at?: 'missing' | 'all' | 'none';
  /** Whether the cause may be much older than the observation. */
  readonly isOld?: true;
}

/** Headlines by the kind or variant of a finding. */
export type Headlines = Readonly<Record<string, ViolationKind>>;

const lostWrite = { name: 'Lost write', at: 'missing' } as const;
const appliedTwice = { name: 'Write applied twice', at: 'all' } as const;

/** The kinds that any checker may report. A checker's own headlines take precedence. */
export const commonHeadlines = {
  lost: lostWrite,
  'lost-write': lostWrite,
  missing: lostWrite,
  vanished: { name: 'Element missing after it was read' },
  stale: { name: 'Stale read' },
  duplicate: appliedTwice,
  duplicated: appliedTwice,
  doubled: appliedTwice,
  reordered: { name: 'Records out of order', at: 'all' },
  unexpected: { name: 'Read of a value that was never written' },
  revived: { name: 'Failed write took effect' },
  differ: { name: 'Replicas did not converge', at: 'all' },
} as const satisfies Headlines;

/** The kinds of finding that a checker with the headlines `CheckerHeadlines` may report. */
export type FindingKind<CheckerHeadlines> = (keyof CheckerHeadlines | keyof typeof commonHeadlines) & string;
