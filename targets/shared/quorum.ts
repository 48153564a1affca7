/** Quorum arithmetic. A set of nodes is an array of 0/1 flags, indexed by position in the cluster. */

/** Returns the smallest group size at which any two groups intersect. */
export const majorityOf = (size: number): number => (size >>> 1) + 1;

/** The voting nodes, and how many of them form a quorum. */
export interface Electorate {
  readonly isVoter: Readonly<Uint8Array>;
  readonly quorum: number;
}

/** Returns an electorate in which every node votes. */
export const allVoters = (size: number, quorum: number): Electorate => ({
  isVoter: new Uint8Array(size).fill(1),
  quorum,
});

/** Whether the flagged nodes include a quorum of voters. */
export function isQuorum(flags: Readonly<Uint8Array>, { isVoter, quorum }: Electorate): boolean {
  let sum = 0;
  for (let i = 0; i < flags.length; i++) sum += (flags[i] as number) & (isVoter[i] as number);
  return sum >= quorum;
}

export function countOf(flags: Readonly<Uint8Array>): number {
  let sum = 0;
  for (let i = 0; i < flags.length; i++) sum += flags[i] as number;
  return sum;
}
