import { expect, test } from 'vitest';
import type { Transfer } from '../node-contract/services/bank.ts';
import { bankAccounts } from '../node-contract/services/bank.ts';
import { invocations, probed, runScripted } from './testing/scripted.ts';

test('half of the ops are reads, and half transfer 1 to 5 between different accounts', () => {
  const load = invocations(runScripted('bank', { ops: 4000 }).load);
  const transfers = load.filter(({ f }) => f === 'transfer').map(({ value }) => value as unknown as Transfer);
  expect(transfers.length / load.length).toBeCloseTo(0.5, 1);
  expect(transfers.every(({ from, to }) => from !== to)).toBe(true);
  const all = (field: keyof Transfer) => [...new Set(transfers.map((each) => each[field] as number))].sort();
  const accounts = Array.from({ length: bankAccounts }, (_, account) => account);
  expect([all('from'), all('to'), all('amount')]).toEqual([accounts, accounts, [1, 2, 3, 4, 5]]);
});

test('every client performs a final read', () => {
  expect(invocations(runScripted('bank').final).map(({ f, process }) => `${f} ${process}`)).toHaveLength(10);
});

test('the probes transfer no money', () => {
  const [transfers] = probed('bank', 5);
  expect(transfers!.map(({ value }) => (value as unknown as Transfer).amount)).toEqual([0, 0, 0, 0, 0]);
});
