import { gunzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { bank } from '../../checkers/properties/bank.ts';
import { checkListAppend } from '../../checkers/transactional/list-append.ts';
import { historyOfText } from '../../checkers/transactional/testing/transactions-of-text.ts';
import { MessageLog } from '../../harness/recording/message-log.ts';
import { History } from '../../history/history.ts';
import { decodePage } from '../client/decode.ts';
import { withHeadline } from '../explain/headline.ts';
import { readSpans } from '../explain/spans.ts';
import { type Sample, sampleRun } from '../testing/sample.ts';
import { messagesAround, messagesShownMax, renderHtml } from './html.ts';

const assets = { script: 'document.title', style: 'body{}' };
const render = ({ results, spec, history }: Sample): string => renderHtml({ results, spec, history }, assets);

function unpack(html: string): ReturnType<typeof decodePage> {
  const base64 = /<script type="application\/octet-stream" id="data">([^<]*)<\/script>/.exec(html)?.[1] ?? '';
  return decodePage(gunzipSync(Buffer.from(base64, 'base64')));
}

/** Returns the page's text, without tags, scripts, or styles. */
const textOf = (html: string): string =>
  html
    .replace(/<(script|style)[^>]*>[\s\S]*?<\/\1>/g, '')
    .replace(/<[^>]*>/g, ' ')
    .replace(/\s+/g, ' ');

describe('the run report', () => {
  test('starts with the verdict, the reason, and the reproduce command', async () => {
    const text = textOf(render(sampleRun({ valid: false })));
    const places = ['Invalid', '1 of 5 keys is not linearizable', 'write 42', 'Reproduce', 'Checkers', 'Charts'];
    expect(places.map((place) => text.indexOf(place))).toEqual(
      places.map((place) => text.indexOf(place)).sort((a, b) => a - b),
    );
    expect(places.every((place) => text.includes(place))).toBe(true);
    expect(text).toContain('ftest raft --workload register --nemesis partition,kill --seed 7 --bug stale-read');
  });

  test('gives the reason for an unknown verdict', async () => {
    expect(textOf(render(sampleRun({ valid: 'unknown' })))).toContain(
      'key 3 is undecided: the budget of 1,000,000 configurations was used up',
    );
  });

  test('a valid run has no counterexample', async () => {
    expect(render(sampleRun())).not.toContain('id="violations"');
  });

  test('draws the conflicting ops and marks the impossible one', async () => {
    const html = render(sampleRun({ valid: false }));
    const [picture = ''] = html.match(/<figure.*?<\/figure>/) ?? [];
    expect(picture.match(/class="call [^"]*/g)?.map((look) => look.endsWith('wrong'))).toEqual([false, false, true]);
    expect(html).toContain('write 42');
    expect(html).toContain('id="drawing-1"');
  });

  test('takes the first problem of the timeline from the headline, and says the headline once', async () => {
    const sample = sampleRun({ valid: false });
    const results = withHeadline(sample.results, sample.history);
    const { line, ops, window } = results.headline!;
    const html = render({ ...sample, results });
    expect(textOf(html).split(line)).toHaveLength(2);
    expect(unpack(html).head.problems[0]).toMatchObject({
      ops: expect.arrayContaining([...ops!]),
      atMs: window!.toNs / 1e6,
    });
  });

  test('every link leads to an element, and the anchors of earlier versions remain', async () => {
    const html = render(sampleRun({ valid: false }));
    const ids = [...html.matchAll(/ id="([^"]*)"/g)].map(([, id]) => id);
    const links = [...html.matchAll(/ href="#([^"?]*)/g)].map(([, id]) => id);
    const earlier = [
      'violations',
      'violation-1',
      'checkers',
      'invariants',
      'over-time',
      'timeline',
      'faults',
      'statistics',
      'marks',
    ];
    expect(new Set(ids).size).toBe(ids.length);
    expect([...links, ...earlier].filter((id) => !ids.includes(id))).toEqual([]);
  });

  test('draws transaction cycles as static SVG', async () => {
    const sample = sampleRun();
    const history = historyOfText(
      '0 invoke ax1 ry\n1 invoke ay1 rx\n0 ok ax1 ry=\n1 ok ay1 rx=\n2 invoke rx\n2 ok rx=',
    );
    const checkers = { 'list-append': checkListAppend(history) };
    const html = render({
      ...sample,
      history: { length: history.length, ops: [], op: (index) => history.op(index) },
      results: { ...sample.results, valid: false, checkers },
    });
    const text = textOf(html);
    expect(text).toContain('not strict-serializable: G2-item, G-single-item-realtime, and G2-item-realtime');
    expect(text).toContain('Transactions: list-append');
    expect(html.match(/<svg class="figure graph"/g)).toHaveLength(3);
    expect(html).not.toMatch(/ style="/);
    expect(text.indexOf('Transactions: list-append')).toBeLessThan(text.indexOf('Charts'));
    expect(unpack(html).head.problems.map(({ label, ops, startMs, endMs }) => [label, ops, startMs, endMs])).toEqual([
      ['G2-item', [0, 1], 0, 300],
      ['G-single-item-realtime', [0, 4], 0, 500],
      ['G2-item-realtime', expect.any(Array), 0, 500],
    ]);
  });

  test('puts the details of failed checks before those of passed checks', async () => {
    const sample = sampleRun();
    const read = (value: { [account: string]: number }) => [
      { process: 0, type: 'invoke', f: 'read', value: null },
      { process: 0, type: 'ok', f: 'read', value },
    ];
    const reads = [
      { a: 1, b: 9 },
      { a: 2, b: 8 },
      { a: 2, b: 9 },
    ].flatMap(read);
    const history = History.from(reads.map((op, index) => ({ ...op, index, time: index }) as never));
    const broken = bank().check(history);
    expect(broken.valid).toBe(false);
    const checkers = {
      other: { valid: true as const, seen: [1, 2] },
      bank: broken,
      stats: { valid: true as const, byF: { read: {} } },
    };
    const text = textOf(render({ ...sample, results: { ...sample.results, valid: false, checkers } }));
    const places = ['Details: bank', 'Details: other'];
    expect(places.map((place) => text.indexOf(place))).toEqual(
      places.map((place) => text.indexOf(place)).sort((a, b) => a - b),
    );
    expect(places.every((place) => text.includes(place))).toBe(true);
    expect(text).not.toContain('Details: stats');
  });

  test('allows only its own script and style, by hash', async () => {
    const html = render(sampleRun());
    const policy = /Content-Security-Policy" content="([^"]*)"/.exec(html)?.[1] ?? '';
    expect(policy).toMatch(/^default-src 'none'; script-src 'sha256-[^ ]+'; style-src 'sha256-[^ ]+';/);
    expect(policy).not.toContain('unsafe');
    expect(html).not.toMatch(/ style="/);
  });

  test('escapes values, keys, errors, and explanations', async () => {
    const hostile = `</script><img src=x onerror="alert(1)">'"&\u202e`;
    const sample = sampleRun({ valid: false, hostile });
    const { results } = sample;
    const html = renderHtml(
      {
        ...sample,
        results: {
          ...results,
          target: hostile,
          reproduce: hostile,
          store: hostile,
          checkers: { ...results.checkers, [hostile]: { valid: false, reason: hostile } },
          coveragePoints: { [hostile]: 1 },
          brokenInvariants: [{ name: hostile, node: hostile, time: 0, reason: hostile }],
        },
        spec: { ...sample.spec, target: hostile },
      },
      assets,
    );
    expect(html).not.toContain('<img');
    expect(html.match(/<\/script>/g)).toHaveLength(3);
  });

  test('escapes </script> in the inline script', async () => {
    const html = renderHtml(sampleRun(), { ...assets, script: 'x="</script><!--"' });
    expect(html.match(/<\/script>/g)).toHaveLength(3);
    expect(html).not.toContain('<!--');
  });

  test('is deterministic', async () => {
    expect(render(sampleRun({ valid: false }))).toBe(render(sampleRun({ valid: false })));
  });

  test('renders an empty history', async () => {
    const sample = sampleRun();
    const empty = { length: 0, op: () => expect.unreachable() };
    expect(textOf(renderHtml({ ...sample, history: empty }, assets))).toContain('No faults');
  });
});

describe('the embedded op columns', () => {
  test('contain every op of the history', async () => {
    const sample = sampleRun({ ops: 500, valid: false });
    const { head, columns } = unpack(render(sample));
    const spans = readSpans(sample.history);
    expect([...columns.index]).toEqual(spans.map(({ index }) => index));
    expect([...columns.process]).toEqual(spans.map(({ process }) => process));
    expect([...columns.f].map((place) => head.texts[place])).toEqual(spans.map(({ f }) => f));
    let startUs = 0;
    const starts = [...columns.startDeltaUs].map((delta) => {
      startUs += delta;
      return startUs;
    });
    expect(starts).toEqual(spans.map(({ startNs }) => Math.floor(startNs / 1000)));
  });

  test('count every completion in the throughput', async () => {
    const { results, ...sample } = sampleRun({ ops: 500 });
    const { throughput } = unpack(render({ results, ...sample })).head;
    const sum = (counts: readonly number[]): number => counts.reduce((total, count) => total + count, 0);
    expect([sum(throughput.ok), sum(throughput.fail) + sum(throughput.refused), sum(throughput.info)]).toEqual([
      results.stats.ok,
      results.stats.fail,
      results.stats.info,
    ]);
  });

  test('keep a page of 100,000 ops under 3 MB, including script and style', async () => {
    const html = renderHtml(sampleRun({ ops: 100_000 }), {
      script: 'x'.repeat(90_000),
      style: 'y'.repeat(10_000),
    });
    expect(html.length).toBeLessThan(3_000_000);
  });

  test('contain only the ops around faults and violations if there are more than 100,000', async () => {
    const few = sampleRun({ ops: 3000, valid: false });
    const stats = { ...few.results.stats, invoke: 1_000_000 };
    const sample = { ...few, results: { ...few.results, stats } };
    const html = render(sample);
    const { head, columns } = unpack(html);
    expect(columns.index.length).toBeLessThan(700);
    const held = new Set(columns.index);
    expect(head.problems[0]?.ops.every((line) => held.has(line))).toBe(true);
    expect(textOf(html)).toContain('of 1,000,000 ops');
  });
});

test('keeps the messages around the given time if there are too many', () => {
  let now = 0;
  const log = new MessageLog(['n1', 'n2'], () => now);
  const count = 3 * messagesShownMax;
  for (let i = 0; i < count; i++) {
    now = i * 1000;
    const row = log.sent('n1', i % 2 === 0 ? 'n2' : 'lin-kv', 'hello');
    now += 500;
    if (i % 3 > 0) log.arrived(row);
  }
  const shown = messagesAround(log, count / 2);
  expect(shown.sentUs).toHaveLength(messagesShownMax);
  expect(shown.sentUs[messagesShownMax / 2]).toBe((count / 2) * 1000);
  expect(shown).toMatchObject({ places: ['n1', 'n2', 'lin-kv'], types: ['hello'], total: count });
  expect(new Set(shown.tookUs)).toEqual(new Set([-1, 500]));
  expect(messagesAround(log, 0).sentUs[0]).toBe(0);
  expect(messagesAround(log, 1e9).sentUs.at(-1)).toBe((count - 1) * 1000);
});
