import { expect, test } from 'vitest';
import { withHeadline } from '../explain/headline.ts';
import { renderSummary } from '../terminal/terminal.ts';
import { sampleRun } from '../testing/sample.ts';
import { quotesFromStored, quotesOf } from './quoted-ops.ts';
import { describeQuotes } from './quotes-text.ts';

const { spec, history, ...sample } = sampleRun({ valid: false });
const results = withHeadline(sample.results, history);
const quoting = (reply) => quotesOf(results, history, ({ index }) => [{ request: `GET /${index}`, reply }]);

test("the headline's ops are quoted first", () => {
  const inHeadline = quoting('HTTP 200').quotes.slice(0, results.headline.ops.length);
  expect(inHeadline.every(({ isInHeadline }) => isInHeadline)).toBe(true);
  expect(inHeadline.map(({ index }) => index).sort((a, b) => a - b)).toEqual(results.headline.ops);
});

test('there are no quotes if the client reports nothing', () => {
  expect(quotesOf(results, history, () => [])).toEqual({});
});

test('an op without a reply says so', () => {
  const [first] = results.headline.ops;
  const quoted = quotesOf(results, history, ({ index }) => (index === first ? [] : [{ request: 'GET', reply: 'ok' }]));
  expect(describeQuotes(quoted, 100).join('\n')).toContain('no reply was recorded: ');
});

test('the values of fields with the name of a credential are masked', () => {
  expect(quoting('{"value":3,"access_token":"abc"}').quotes[0].exchanges[0].reply).toBe(
    '{"value":3,"access_token":***}',
  );
});

test('a new check of a stored run finds its quotes again', () => {
  const stored = quoting('HTTP 200');
  expect(quotesFromStored(results, history, stored)).toEqual(stored);
});

test.for([[undefined], ['text'], [[null, { text: 'read', atNs: 1, isInHeadline: true, exchanges: [{ reply: 1 }] }]]])(
  'stored quotes such as %j are left out',
  ([quotes]) => {
    expect(describeQuotes({ quotes }, 100)).toEqual([]);
    expect(quotesFromStored(results, history, { quotes })).toEqual({});
  },
);

test('a summary with long replies fits on one screen, and has no control characters', () => {
  const quoted = { ...results, ...quoting(`HTTP 404: \u001b[2J\n::error::${'long '.repeat(190)}`) };
  const text = renderSummary({ results: quoted, spec, history }, { colours: false, columns: 100 });
  const lines = text.trimEnd().split('\n');
  expect(text).toContain('→ HTTP 404: \ufffd[2J ::error::long');
  expect(lines.length).toBeLessThanOrEqual(38);
  expect(lines.filter((line) => line.length > 100 && !line.includes('reproduce'))).toEqual([]);
});
