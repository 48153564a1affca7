import { describe, expect, test } from 'vitest';
import type { Verdict } from '../../checkers/checker.ts';
import { bank } from '../../checkers/properties/bank.ts';
import { kafka } from '../../checkers/properties/kafka/kafka.ts';
import { lockOwnership } from '../../checkers/properties/lock-ownership.ts';
import { checkSet } from '../../checkers/properties/set.ts';
import { History } from '../../history/history.ts';
import type { Value } from '../../history/value.ts';
import { headlineOf } from '../explain/headline.ts';
import { spansOf } from '../explain/spans.ts';
import { bareBackdrop } from '../testing/sample.ts';
import { annotate } from './evidence-notes.ts';
import { renderOps, renderRoles } from './evidence-picture.ts';
import { markup } from './markup.ts';
import { renderEvidence } from './summary.ts';

const checkKafka = (history, options = {}) => kafka(options).check(history);

const checkLockOwnership = (history, options = {}) => lockOwnership(options).check(history);

const checkBank = (history, options = {}) => bank(options).check(history);

type Line = readonly [process: number, type: string, f: string, value: Value];

const historyOf = (lines: readonly Line[]): History =>
  History.from(
    lines.map(([process, type, f, value], index) => ({ index, time: index * 1e6, process, type, f, value }) as never),
  );

const did = (process: number, f: string, input: Value, output: Value = input): Line[] => [
  [process, 'invoke', f, input],
  [process, 'ok', f, output],
];

const textOf = (html: string): string => html.replace(/<[^>]*>/g, '').replaceAll('&quot;', '"');
const all = (html: string, pattern: RegExp): string[] => [...html.matchAll(pattern)].map(([, inner]) => textOf(inner!));

/** Checks a history, and returns the parts of the picture of its headline. */
async function pictured(lines: readonly Line[], check: (history: History) => object) {
  const history = historyOf(lines);
  const checkers = { checker: check(history) as Verdict };
  const headline = headlineOf({ checkers }, history);
  const { text } = markup`${renderEvidence('a', { checkers, headline }, bareBackdrop(history))}`;
  return {
    ops: all(text, /<code>(.*?)<\/code>/g),
    coveragePoints: all(text, /<mark>(.*?)<\/mark>/g),
    notes: all(text, /<b>✗ (.*?)<\/b>/g),
    lasting: all(text, /class="lasting">(.*?)</g),
  };
}

/** Returns the first and the last column of each bar, by its text. */
function columnsOf(html: string): Record<string, [number, number]> {
  const bars: Record<string, [number, number]> = {};
  for (const [row] of html.matchAll(/<tr>.*?<\/tr>/g)) {
    let column = 0;
    for (const [, span, inner] of row.matchAll(/<td colspan="(\d+)">(.*?)<\/td>/g)) {
      if (inner !== '') bars[textOf(inner!.split('<small')[0]!).trim()] = [column, column + Number(span) - 1];
      column += Number(span);
    }
  }
  return bars;
}

describe('the picture of a headline', () => {
  test('shows where a long read lacks a lost element', async () => {
    const elements = Array.from({ length: 40 }, (_, i) => i);
    const lines = [
      ...elements.flatMap((i) => did(0, 'add', i)),
      ...did(
        1,
        'read',
        null,
        elements.filter((i) => i !== 20),
      ),
    ];
    expect(await pictured(lines, checkSet)).toMatchObject({
      ops: ['add 20', 'read → [… 17 18 19 21 22 …] (39 elements)'],
      coveragePoints: ['20'],
      notes: ['20 is missing'],
    });
  });

  test('adds up the balances, and shows only the transfers that overlap the read', async () => {
    const [begin, end] = did(0, 'transfer', { amount: 3 });
    const lines = [...did(0, 'transfer', { amount: 1 }), begin!, ...did(1, 'read', null, { a: 5, b: 8 }), end!];
    const { ops, notes } = await pictured(lines, (history) => checkBank(history, { total: 10 }));
    expect(ops).toEqual(['transfer amount 3', 'read → a 5 b 8']);
    expect(notes).toEqual([expect.stringMatching(/13.*10/)]);
  });

  test('shows both holders of a lock', async () => {
    const { ops, lasting } = await pictured(
      [...did(0, 'acquire', null), ...did(1, 'acquire', null)],
      checkLockOwnership,
    );
    expect([ops, lasting.length]).toEqual([['acquire', 'acquire'], 2]);
  });

  test('reduces a poll to the log and the offsets of the finding', async () => {
    const log = Array.from({ length: 30 }, (_, i) => [i, i === 20 ? 107 : 100 + i]);
    const sends = log.flatMap(([offset, value]) =>
      offset === 20 ? [] : did(0, 'send', [['send', 'x', value!]], [['send', 'x', [offset!, value!]]]),
    );
    const lines = [...sends, ...did(1, 'poll', [['poll']], [['poll', { y: [], x: log }]])];
    const { ops, coveragePoints } = await pictured(lines, checkKafka);
    expect(coveragePoints).toEqual(['107', '107', '107']);
    expect(ops[1]).toMatch(/^poll key x → … offset 6 106 offset 7 107 offset 8 108 … offset 19 119 offset 20 107 /);
  });

  test("shows a custom checker's ops without a note, and escapes them", async () => {
    const lines = [...did(0, 'redeem', '<b>'), ...did(1, 'look', null, 1), ...did(2, 'redeem', '<b>')];
    expect(await pictured(lines, () => ({ valid: false, reason: 'twice', ops: [0, 4] }))).toMatchObject({
      ops: ['redeem "&lt;b&gt;"', 'redeem "&lt;b&gt;"'],
      notes: [],
    });
  });
});

test('a written value is marked in the list that another op returned', () => {
  const history = historyOf([...did(0, 'append', 7), ...did(1, 'read', null, [1, 7, 2, 7])]);
  const texts = annotate(spansOf(history, [0, 2]), { code: 'doubled' }).map(({ text }) => text);
  expect(all(markup`${texts}`.text, /<mark>(.*?)<\/mark>/g)).toEqual(['7', '7', '7']);
});

test('a read that overlaps a write is not said to miss it', () => {
  const [begin, end] = did(0, 'add', 1);
  const history = historyOf([begin!, ...did(1, 'read', null, []), end!, ...did(2, 'read', null, [])]);
  const notes = annotate(spansOf(history, [0, 1, 4]), { code: 'lost' }).map(({ note }) => note !== undefined);
  expect(notes).toEqual([false, false, true]);
});

test('bars share a column only if they overlap in the history', () => {
  const [begin, end] = did(0, 'write', 1);
  const history = historyOf([begin!, ...did(1, 'write', 2), end!, ...did(1, 'write', 3)]);
  const fault = { f: 'kill', detail: '', nodes: [], startNs: 0, endNs: 0, healed: true };
  const faults = [
    { ...fault, label: 'within', from: 3.2, to: 3.6 },
    { ...fault, label: 'later', from: 9, to: 10 },
  ];
  const ops = annotate(spansOf(history, [0, 1, 4]), {});
  expect(columnsOf(renderOps(ops, { ...bareBackdrop(history), faults })!.text)).toEqual({
    'write 1': [1, 3],
    'write 2': [2, 2],
    within: [5, 5],
    '1 ms': [4, 6],
    'write 3': [7, 7],
  });
});

test('a violation without ops shows the roles up to its time', () => {
  const nodeChanges = ['n1', 'n2', 'n3'].map((node, i) => ({ time: i, node, role: node, term: 4, primary: true }));
  const { text } = renderRoles(1, ['n2'], 'safety', { ...bareBackdrop(historyOf([])), nodeChanges });
  expect(columnsOf(text)).toEqual({ 'n1, term 4': [1, 4], 'n2, term 4': [2, 4], '✗ safety': [3, 3] });
});
