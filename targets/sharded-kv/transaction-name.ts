/** A transaction's name says who began it: a node, in one of its lives. */
interface Origin {
  readonly node: string;
  readonly life: number;
}

export const transactionName = ({ node, life }: Origin, number: number): string => `${node}.${life}.${number}`;

/** Asked for each part of a transaction, on every node. */
export function originOf(tx: string): Origin {
  const end = tx.indexOf('.');
  let life = 0;
  for (let i = end + 1; i < tx.length && tx[i] !== '.'; i++) life = 10 * life + tx.charCodeAt(i) - 48;
  return { node: tx.slice(0, end), life };
}
