import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { emptyOrderState } from '../model/order-state.ts';
import { OrderFile } from './order-file.ts';

function open() {
  const [store, notices] = [mkdtempSync(join(tmpdir(), 'ftest-order-')), []];
  onTestFinished(() => rmSync(store, { recursive: true }));
  return { file: new OrderFile(store, 'shop', (message) => notices.push(message)), notices };
}

const stateOf = (search, ...keys) => ({
  routes: {},
  pairs: Object.fromEntries(keys.map((key) => [key, { search, turns: [] }])),
});

test('accumulates the latest entries', () => {
  const { file, notices } = open();
  expect(file.read()).toEqual(emptyOrderState);
  file.add(stateOf(1, ...Array(10_000).keys()));
  file.add(stateOf(2, 'new'));
  const keys = Object.keys(file.read().pairs);
  expect([keys.length, keys.includes('new'), notices]).toEqual([10_000, true, []]);
});

test.each([
  ['{"format":1,', 'is damaged'],
  ['null', 'is damaged'],
  ['{"format":1,"routes":{},"pairs":{"a":{"search":1}}}', 'is damaged'],
  ['{"format":2}', 'unknown format 2'],
])('replaces %s after a notice', (text, notice) => {
  const { file, notices } = open();
  file.add(stateOf(1, 'a'));
  writeFileSync(file.path, text);
  expect(file.read()).toEqual(emptyOrderState);
  file.add(stateOf(1, 'b'));
  expect(file.read()).toMatchObject(stateOf(1, 'b'));
  expect(notices).toEqual([expect.stringContaining(notice)]);
});

test('a failed write gives a notice, and leaves no partial file', () => {
  const { file, notices } = open();
  mkdirSync(file.path, { recursive: true });
  file.add(stateOf(1, 'a'));
  expect(notices).toEqual([expect.stringContaining('cannot write')]);
  expect(readdirSync(dirname(file.path))).toEqual(['shop.state']);
});
