import { expect, test } from 'vitest';
import { recentWorkOf } from './recent-work.ts';

const steps = [
  ['n1', 'answering a status request'],
  ['n1', 'receiving the snapshot 5'],
  ['n1', 'receiving the snapshot 7'],
  ['n1', 'rename /a to /b', 'file'],
  ['n1', 'answering a status request'],
  ['n1', 'closing the old store'],
  ['n1', 'connected to a peer'],
  ['n2', 'connected to a peer'],
  ['n1', 'shutting the server down'],
].map(([from, text, kind = 'log'], sentNs) => ({ from, text, kind, sentNs }));

test.each([
  [10, ['receiving the snapshot 7', 'closing the old store', 'connected to a peer']],
  [2, ['receiving the snapshot 7', 'closing the old store']],
  [1, ['receiving the snapshot 7']],
])('up to %i lines show what was new for a node before the violation', (count, texts) => {
  expect(recentWorkOf(steps, { node: 'n1', fromNs: 1, toNs: 7 }, count).map(({ text }) => text)).toEqual(texts);
});

test('a line that passing runs lack is preferred', () => {
  const passing = { steps: steps.filter(({ text }) => !text.startsWith('closing')) };
  expect(recentWorkOf(steps, { node: 'n1', fromNs: 1, toNs: 7 }, 1, [passing, passing])).toMatchObject([
    { text: 'closing the old store' },
  ]);
});
