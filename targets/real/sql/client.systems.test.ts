/** Tests how SQL clients classify an error, depending on where in the transaction it occurs. */
import { expect, test } from 'vitest';
import { clientFactory } from './client.ts';
import { txn } from './registers.ts';

const never = new AbortController().signal;

/** Opens a client of a stub server that rejects statements starting with `beginning`. */
function openRefused(beginning: string, { isRolledBack = false } = {}) {
  const said: string[] = [];
  const connection = {
    async query(statement: string) {
      said.push(statement);
      if (statement.startsWith(beginning)) throw new Error('refused');
      return { rows: [], count: 1 };
    },
    close: () => said.push('closed'),
  };
  const access = { connect: async () => connection, isRolledBack: () => isRolledBack };
  return { client: clientFactory(access, txn)({} as never), said };
}

const write = { f: 'txn', value: [['w', 1, 2]] };
const read = { f: 'txn', value: [['r', 1, null]] };

test('an error before COMMIT is a definite failure', async () => {
  for (const beginning of ['BEGIN', 'UPDATE']) {
    const { client, said } = openRefused(beginning);
    expect(await client.invoke(write, never)).toEqual({ type: 'fail', error: 'refused' });
    expect(said.at(-1)).toBe('ROLLBACK');
  }
});

test('an error from the COMMIT of a write is indeterminate unless the server reports a rollback', async () => {
  expect(await openRefused('COMMIT').client.invoke(write, never)).toMatchObject({ type: 'info' });
  expect(await openRefused('COMMIT').client.invoke(read, never)).toMatchObject({ type: 'fail' });
  const { client } = openRefused('COMMIT', { isRolledBack: true });
  expect(await client.invoke(write, never)).toMatchObject({ type: 'fail' });
});

test('the connection is closed if ROLLBACK fails', async () => {
  const { client, said } = openRefused('');
  expect(await client.invoke(write, never)).toMatchObject({ type: 'fail' });
  expect(said.at(-1)).toBe('closed');
});
