/** A transaction's name says who began it: a node, in one of its lives. */
interface Origin {
  readonly node: string;
  readonly life: number;
}

export const transactionName = ({ node, life }: Origin, number: number): string => `${node}.${life}.${number}`;

/** Asked for each part of a transaction, on every node. */
export function originOf(tx: string): Origin {
  const end = tx.indexOf('.');
  return { node: tx.slice(0, end), life: Number.parseInt(tx.slice(end + 1), 10) };
}
