/** The node and incarnation that began a transaction. Both are encoded in its name. */
interface Origin {
  readonly node: string;
  readonly life: number;
}

export const transactionName = ({ node, life }: Origin, number: number): string => `${node}.${life}.${number}`;

/** Parses a transaction's name. This is a hot path: every node calls it for every part. */
export function originOf(tx: string): Origin {
  const end = tx.indexOf('.');
  return { node: tx.slice(0, end), life: Number.parseInt(tx.slice(end + 1), 10) };
}
