import { refused } from './serve.mjs';

/** The ops of a bank. `transaction` calls its argument with a function that runs a statement and returns the rows. */
export const bank = (transaction) => ({
  transfer: ({ value: { from, to, amount } }) =>
    transaction(async (query) => {
      const rows = await query(`SELECT * FROM accounts WHERE id IN (${from}, ${to}) ORDER BY id FOR UPDATE`);
      if (rows.find(({ id }) => id === from).balance < amount) return refused;
      await query(`UPDATE accounts SET balance = balance - ${amount} WHERE id = ${from}`);
      await query(`UPDATE accounts SET balance = balance + ${amount} WHERE id = ${to}`);
    }),
  async read() {
    const rows = await transaction((query) => query('SELECT * FROM accounts'));
    return Object.fromEntries(rows.map(({ id, balance }) => [id, balance]));
  },
});
