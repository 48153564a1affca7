import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Verdict } from '../../checkers/checker.ts';
import { checkAvailability } from '../../checkers/properties/availability.ts';
import { properties } from '../../checkers/properties/index.ts';
import { checkPerf } from '../../checkers/properties/perf.ts';
import { historyOf } from '../../checkers/testing/history-of.ts';
import { numRuns } from '../../dev/testing/cases.ts';
import { History } from '../../history/history.ts';
import { bareBackdrop, sampleRun } from '../testing/sample.ts';
import { hasDetails, renderDetails } from './details.ts';

const none = History.from([]);
const render = (verdict: Verdict, history = none): string => renderDetails('d', verdict, bareBackdrop(history)).text;
const textOf = (html: string): string => html.replace(/<[^>]*>/g, ' ').replace(/\s+/g, ' ');

describe('renderDetails', () => {
  test('combines a list with its count and notes omitted elements', () => {
    const lost = Array.from({ length: 100 }, (_, i) => i * 1000);
    const text = textOf(render({ valid: false, attemptCount: 12_345, lostCount: 400, lost, drained: true, rest: [] }));
    expect(text).toContain('attempt 12,345');
    expect(text).toMatch(/lost 400: 0, 1000, 2000, .*, 23000 and 376 more/);
    expect(text).toContain('drained yes');
    expect(text).not.toContain('rest');
  });

  test('formats durations, shares, and rates with units', () => {
    const quantiles = { min: 1e6, p50: 2e6, p95: 3e6, p99: 4e6, max: 5e9 };
    const text = textOf(
      render({ valid: true, blockedNs: quantiles, waitedNs: 5e8, tookMs: 12, share: 0.98765, okPerSecond: 12.3456 }),
    );
    expect(text).toContain('waited 500 ms');
    expect(text).toContain('took 12 ms');
    expect(text).toContain('98.77 %');
    expect(text).toContain('ok per second 12.35 /s');
    expect(text).toContain('blocked 1 ms 2 ms 3 ms 4 ms 5 s');
  });

  test('renders a list of records as a table with file line numbers', () => {
    const history = historyOf('0 invoke write 4\n0 ok write 4\n1 invoke read\n1 ok read 5');
    const text = textOf(
      render(
        {
          valid: false,
          errors: [
            { read: 3, lower: 0, value: 7 },
            { read: 3, keys: ['a', 'b'] },
          ],
        },
        history,
      ),
    );
    expect(text).toContain('Errors # Read Lower Value Keys 1 line 4 0 7 2 line 4 &quot;a&quot;, &quot;b&quot;');
  });

  test('renders a record of records as a table', () => {
    const text = textOf(
      render({ valid: false, errors: { 'wrong-total': { count: 2, first: { kind: 'x', total: 95 } } } }),
    );
    expect(text).toContain('Errors Name Count First wrong-total 2 kind x, total 95');
  });

  test('draws the first finding of each violated kind, and lists other kinds after those', () => {
    const history = historyOf('0 invoke write 4\n0 ok write 4');
    const findings = ['unseen', 'lost', 'lost'].map((kind) => ({ kind, lines: [0, 1], sentence: `It was ${kind}.` }));
    const html = render({ valid: false, reason: 'lost (12): It was lost.', findings }, history);
    expect(html.match(/class="picture"/g)).toHaveLength(1);
    expect(textOf(html)).toMatch(
      /^ lost 12 unseen note .* write 4 .* 2 It was lost\. 1, 2 .* first 2 of 12.* It was unseen/,
    );
  });

  test('renders the first keys separately and counts the rest', () => {
    const results = Array.from({ length: 10 }, (_, i) => ({
      key: `k${i}`,
      verdict: { valid: false, reason: `reason ${i}`, lostCount: i },
    }));
    const html = render({ valid: false, keys: 10, results });
    expect(html.match(/<details/g)).toHaveLength(6);
    expect(textOf(html)).toContain('Key &quot;k1&quot;: invalid reason 1 lost 1');
    expect(textOf(html)).toContain('4 more keys');
  });

  test('renders availability by phase', () => {
    const { history } = sampleRun();
    const verdict = checkAvailability(History.from(history.ops));
    const html = render(verdict, History.from(history.ops));
    expect(html.match(/<svg class="bar"/g)).toHaveLength(verdict.phases.length);
    expect(textOf(html)).toContain('Availability by phase');
    expect(textOf(html)).toMatch(/longest outage .*lasted \d+/);
    for (const [bar] of html.matchAll(/<svg class="bar".*?<\/svg>/g)) {
      let end = 0;
      for (const [, x, width] of bar.matchAll(/ x="([^"]*)" y="0" width="([^"]*)"/g)) {
        expect(Number(x)).toBeCloseTo(end);
        end = Number(x) + Number(width);
      }
      expect(end).toBeCloseTo(180, 0);
    }
    const [first] = verdict.phases;
    expect(html).toContain(`aria-label="${first!.ok} ok, ${first!.info} info, ${first!.fail} fail"`);
  });

  test('draws latency and rate charts', () => {
    const html = render(checkPerf(History.from(sampleRun({ ops: 3000 }).history.ops)));
    expect(html.match(/<svg class="figure chart"/g)).toHaveLength(6);
    expect(textOf(html)).toContain('Latency of read');
    const coordinates = [...html.matchAll(/points="([^"]*)"/g)].flatMap(([, points]) =>
      points!.split(/[ ,]/).map(Number),
    );
    expect(coordinates.every((x) => x >= 0 && x < 1000)).toBe(true);
  });

  test('ignores malformed windows and phases', () => {
    const window = (measure: unknown) => ({ fromNs: 0, byF: { read: measure } });
    const windows = [window({ okPerSecond: 'x' }), window({ latencyNs: { p50: null } }), window(null), { byF: {} }, 7];
    expect(render({ valid: true, windows: [...windows, ...windows], windowNs: 1 })).toBe('');
    expect(render({ valid: true, phases: [{ ok: 1, fail: 1, info: 1, share: 'x', from: 0, to: 0 }, null] })).toBe('');
  });

  test('derives line numbers from indexes if the history has none', () => {
    const { history } = sampleRun();
    expect(textOf(renderDetails('d', { valid: true, read: 4 }, bareBackdrop(history)).text)).toContain('read line 5');
    expect(textOf(renderDetails('d', { valid: true, read: 1e9 }, bareBackdrop(history)).text)).toContain(
      'read line 1000000000',
    );
  });

  test('accepts the verdict of every property checker', () => {
    const history = historyOf('0 invoke write 4\n0 ok write 4\n1 invoke read\n1 ok read 5');
    for (const { checker } of properties) expect(render(checker({}).check(history), history)).toBeTypeOf('string');
  });

  test('bounds the size of the output', () => {
    const long = 'x'.repeat(1000);
    const many = <T>(one: (i: number) => T): T[] => Array.from({ length: 300 }, (_, i) => one(i));
    const record = Object.fromEntries(many((i) => [`${long}${i}`, long]));
    const html = render({
      valid: false,
      ...Object.fromEntries(many((i) => [`f${i}${long}`, long])),
      list: many(() => long),
      rows: many(() => record),
      ...Object.fromEntries(many((i) => [`table${i}`, [{ a: i }]])),
      nested: many(() => ({ a: record, b: [record], c: many(() => long) })),
      findings: many((i) => ({ kind: long, lines: many(() => i), sentence: long })),
      results: many(() => ({ key: long, verdict: { valid: false, reason: long, lost: many(() => long) } })),
      phases: many(() => ({ after: long, ok: 1, fail: 1, info: 1, share: 0.3, from: 0, to: 1 })),
      windows: many((i) => ({ fromNs: i * 1e9, byF: { [long]: { ok: 1, fail: 0, info: 0, okPerSecond: i } } })),
      windowNs: 1e9,
    });
    expect(html.length).toBeLessThan(400_000);
    expect(textOf(html)).toContain('30 of 300');
    expect(textOf(html)).toContain('290 more tables');
    expect(html.match(/<table/g)!.length).toBeLessThan(30);
  });

  test('escapes field names, values, and findings', () => {
    const hostile = `</td><script>alert(1)</script><img src=x onerror="alert(1)">\u202e`;
    const html = render({
      valid: false,
      reason: hostile,
      [hostile]: hostile,
      list: [hostile],
      rows: [{ [hostile]: hostile, deep: { [hostile]: [hostile] } }],
      findings: [
        { kind: hostile, lines: [hostile], sentence: hostile, story: [null, { line: hostile, sentence: hostile }] },
      ],
      results: [{ key: hostile, verdict: { valid: hostile, reason: hostile } }],
      phases: [{ after: hostile, ok: 1, fail: 1, info: 1, share: 0.3, from: 0, to: 1 }],
      windows: [0, 1].map((i) => ({
        fromNs: i,
        byF: { [hostile]: { okPerSecond: 1, latencyNs: { p50: 1, p95: 1, p99: 1 } } },
      })),
      windowNs: 1,
    });
    expect(html).not.toMatch(/<script|<img|\u202e/);
  });

  test('produces balanced, escaped markup for any verdict', () => {
    const names = [
      'lost',
      'lostCount',
      'findings',
      'results',
      'phases',
      'windows',
      'windowNs',
      'lines',
      'byF',
      'p50',
      'ok',
    ];
    const { json } = fc.letrec((tie) => ({
      json: fc.oneof(
        { maxDepth: 5, withCrossShrink: true },
        fc.oneof(
          fc.string({ unit: fc.constantFrom('<', '>', '"', "'", '&', 'a', '\u202e') }),
          fc.integer(),
          fc.double(),
          fc.boolean(),
          fc.constant(null),
        ),
        fc.array(tie('json'), { maxLength: 4 }),
        fc.dictionary(
          fc.oneof(
            fc.constantFrom(...names, 'key', 'verdict', 'valid', 'after', 'fail', 'info', 'fromNs', 'sentence'),
            fc.string(),
          ),
          tie('json'),
          { maxKeys: 6 },
        ),
      ),
    }));
    const verdict = fc.dictionary(fc.constantFrom(...names), json, { maxKeys: 8 });
    const history = historyOf('0 invoke write 4\n0 ok write 4');
    fc.assert(
      fc.property(verdict, (details) => {
        const html = render({ valid: false, ...details }, history);
        const open: string[] = [];
        for (const [tag, closing, name, empty] of html.matchAll(
          /<(\/?)([a-z][a-z0-9]*)(?: [a-zA-Z-]+(?:="[^"<]*")?)*(\/?)>|[<\u202e]/g,
        )) {
          if (name === undefined) throw new Error(`${tag} in ${html}`);
          if (closing === '/' && open.pop() !== name) throw new Error(`${tag} closes another element in ${html}`);
          if (closing === '' && empty !== '/') open.push(name);
        }
        expect(open).toEqual([]);
      }),
      { numRuns },
    );
  });

  test('hasDetails is false for one-line verdicts and for counterexamples', () => {
    expect(hasDetails({ valid: true, ops: 3, lost: [], errors: {} })).toBe(false);
    expect(hasDetails({ valid: false, failures: [], lost: [1] })).toBe(false);
    expect(hasDetails({ valid: false, lost: [1] })).toBe(true);
    expect(textOf(render({ valid: true }))).toBe('');
  });
});
