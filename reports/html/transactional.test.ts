import { describe, expect, test } from 'vitest';
import type { Evidence, TransactionalVerdict } from '../../checkers/transactional/evidence.ts';
import { checkListAppend } from '../../checkers/transactional/list-append.ts';
import { historyOfText } from '../../checkers/transactional/testing/transactions-of-text.ts';
import { History } from '../../history/history.ts';
import type { Op } from '../../history/op.ts';
import type { Value } from '../../history/value.ts';
import { drawnTransactionsMax } from './cycle-graph.ts';
import { ByteBudget, renderTransactional } from './transactional.ts';

/** A long fork: two readers see two appends in opposite orders. */
const longFork = `
  0 invoke ax1
  1 invoke ay1
  2 invoke rx ry
  3 invoke rx ry
  0 ok ax1
  1 ok ay1
  2 ok rx=1 ry=
  3 ok rx= ry=1`;

const render = async (history: History, verdict = checkListAppend(history), room = new ByteBudget()): Promise<string> =>
  renderTransactional('a', verdict, history, room).text;

const textOf = (html: string): string => html.replace(/<[^>]*>/g, ' ').replace(/\s+/g, ' ');

const count = (html: string, pattern: RegExp): number => html.match(pattern)?.length ?? 0;

/** Builds a cycle of `length` transactions, each of which reads the previous one's append. */
function ring(length: number, keyOf: (i: number) => Value = (i) => i): History {
  const transaction = (i: number, done: boolean): Value => [
    ['append', keyOf(i), 1],
    ['r', keyOf((i + length - 1) % length), done ? [1] : null],
  ];
  const half = (done: boolean): Omit<Op, 'index'>[] =>
    Array.from({ length }, (_, i) => ({
      time: (done ? 1e9 : 0) + i * 1e6,
      process: i,
      type: done ? 'ok' : 'invoke',
      f: 'txn',
      value: transaction(i, done),
    }));
  return History.from([...half(false), ...half(true)].map((op, index) => ({ index, ...op })));
}

describe('renderTransactional', () => {
  test('shows the ruled-out models, the definition of the anomaly, and its explanation', async () => {
    const text = textOf(await render(historyOfText(longFork)));
    expect(text).toContain('Requested models strict-serializable');
    expect(text).toContain('Ruled out repeatable-read, snapshot-isolation');
    expect(text).toContain('also ruled out serializable, strong-serializable');
    expect(text).toMatch(/G-nonadjacent-item [^.]*long fork/);
    expect(text).toMatch(/T1 &lt; T2[^.]*&quot;y&quot;/);
  });

  test('draws the cycle with labeled edges and an accessible description', async () => {
    const html = await render(historyOfText(longFork));
    const [svg = ''] = /<svg class="figure graph"[\s\S]*?<\/svg>/.exec(html) ?? [];
    expect(count(svg, /class="node"/g)).toBe(4);
    expect(count(svg, /class="edge rw"/g)).toBe(2);
    expect(count(svg, /class="edge wr"/g)).toBe(2);
    expect(svg).toContain('role="img" aria-labelledby="a-1-1-title a-1-1-description"');
    expect(svg).toMatch(/G-nonadjacent-item[^<]*4 transactions/);
    expect(svg).toContain('T1 to T2: rw &quot;y&quot;; T2 to T3: wr &quot;y&quot;; T3 to T4');
    expect(textOf(svg)).toContain('T1 process 2, line 3 r &quot;x&quot; → [1] r &quot;y&quot; → []');
    expect(textOf(html)).toMatch(/ rw [a-z ]*did not see/);
  });

  test('lists the transactions under the names that the explanation uses', async () => {
    const text = textOf(await render(historyOfText(longFork)));
    expect(text).toContain('Transactions involved');
    expect(text).toMatch(
      /T4 0 1, 5 0\.000 s to 0\.400 s append &quot;x&quot; 1 ok T2 1 2, 6 \S+ s to \S+ s append &quot;y&quot; 1 ok T1 2 3, 7/,
    );
  });

  test('notes the order that an edge depends on', async () => {
    const history = historyOfText('0 invoke ax1\n0 ok ax1\n1 invoke rx\n1 ok rx=');
    const html = await render(history);
    expect(html).toContain('class="edge realtime"');
    expect(textOf(html)).toMatch(/real time [a-z ]*completed before/);
    const verdict = checkListAppend(history);
    const [name, [first]] = Object.entries(verdict.evidence)[0] as [string, Evidence[]];
    const steps = first!.steps!.map((step) => ({ ...step, restsOn: 'process' as const }));
    const resting = await render(history, { ...verdict, evidence: { [name]: [{ ...first!, steps }] } });
    expect(textOf(resting)).toMatch(/\(process\) [a-z ]*process order/);
    expect(textOf(resting)).toContain('rw &quot;x&quot; (process)');
  });

  test('shows conflicting reads side by side', async () => {
    const html = await render(
      historyOfText(
        '0 invoke ax1 ax2\n0 ok ax1 ax2\n1 invoke ax3\n1 ok ax3\n2 invoke rx\n2 ok rx=1,2,3\n3 invoke rx\n3 ok rx=1,3',
      ),
    );
    expect(textOf(html)).toContain('Read 1 2 3 T1 1 ≠ 2 3 T2 1 ≠ 3');
    expect(count(html, /class="differs"/g)).toBe(2);
  });

  test('draws a cycle at the size limit, but only describes a larger one', async () => {
    const drawn = await render(ring(drawnTransactionsMax));
    expect(count(drawn, /class="node"/g)).toBe(drawnTransactionsMax);
    expect(textOf(drawn)).toContain(`40 of ${drawnTransactionsMax}`);
    const told = await render(ring(250));
    expect(count(told, /class="node"/g)).toBe(0);
    expect(textOf(told)).toMatch(/250 transactions[^.]* 60 /);
    expect(textOf(told)).toContain('77 more sentences');
    expect(textOf(told)).toContain('T250 &lt; T1');
    expect(told.length).toBeLessThan(40_000);
  }, 20_000);

  test('names the transactions of a truncated cycle as its explanation does', async () => {
    const history = ring(250);
    const verdict = checkListAppend(history);
    const evidence = verdict.evidence.G1c![0]!;
    const minimal = evidence.ops.slice(-3);
    const text = textOf(await render(history, { ...verdict, evidence: { G1c: [{ ...evidence, minimal }] } }));
    const last = evidence.ops.at(-1)!;
    expect(text).toContain(`T250 ${history.process(last)} ${history.line(last)},`);
  });

  test('shows a few examples and counts the rest', async () => {
    const history = historyOfText(longFork);
    const verdict = checkListAppend(history);
    const [only] = verdict.evidence['G-nonadjacent-item']!;
    const many = { 'G-nonadjacent-item': Array.from({ length: 8 }, () => only!) };
    const html = await render(history, { ...verdict, evidence: many });
    expect(count(html, /<svg class="figure graph"/g)).toBe(3);
    expect(textOf(html)).toContain('2 more examples');
    expect(textOf(html)).toContain('5 more examples omitted');
    expect(new Set(html.match(/ id="[^"]*"/g)).size).toBe(count(html, / id="[^"]*"/g));
  });

  test("shows the headline's anomaly first, and then the worst ones", async () => {
    const history = historyOfText(longFork);
    const verdict = checkListAppend(history);
    const [only] = verdict.evidence['G-nonadjacent-item']!;
    const anomalies = ['G-single', 'G0', 'G1a', 'G2'];
    const evidence = Object.fromEntries(anomalies.map((name) => [name, [only!]]));
    const { text } = renderTransactional('a', { ...verdict, anomalies, evidence }, history, new ByteBudget(), 'G2');
    expect([...text.matchAll(/<h3 [^>]*>([^<]*)/g)].map(([, name]) => name)).toEqual(['G2', 'G0', 'G1a', 'G-single']);
  });

  test('lists allowed anomalies separately', async () => {
    const history = historyOfText(longFork);
    const verdict = checkListAppend(history, { consistencyModels: ['read-committed'] });
    expect(verdict.valid).toBe(true);
    const text = textOf(await render(history, verdict));
    expect(text).toMatch(/models allow the following\. G-nonadjacent-item/);
    expect(text).toContain('Ruled out none');
  });

  test('shows only the summary for an undecided verdict without evidence', async () => {
    const verdict: TransactionalVerdict = {
      valid: 'unknown',
      models: ['serializable'],
      transactions: 0,
      anomalies: [],
      otherAnomalies: [],
      not: [],
      alsoNot: [],
      undecided: ['G2-item'],
      evidence: {},
    };
    const text = textOf(await render(History.from([]), verdict));
    expect(text).toBe(' Requested models serializable Ruled out none Undecided G2-item Transactions 0 ');
  });

  test('omits examples that exceed the budget', async () => {
    const history = historyOfText(longFork);
    const html = await render(history, checkListAppend(history), new ByteBudget(100));
    expect(html).not.toContain('<svg');
    expect(textOf(html)).toContain('1 more example omitted');
  });

  test('shows the first example of each anomaly before the second of any', async () => {
    const history = historyOfText(longFork);
    const verdict = checkListAppend(history);
    const [only] = verdict.evidence['G-nonadjacent-item']!;
    const many = Array.from({ length: 3 }, () => only!);
    const anomalies = ['G-single', 'G1c'];
    const [[example = '']] = [(await render(history)).match(/<div class="case">[\s\S]*<\/div>/) ?? []];
    const room = new ByteBudget(Math.round(Buffer.byteLength(example) * 2.5));
    const html = await render(history, { ...verdict, anomalies, evidence: { 'G-single': many, G1c: many } }, room);
    expect(count(html, /G-single cycle:/g)).toBe(1);
    expect(count(html, /G1c cycle:/g)).toBe(1);
  });

  test('escapes and truncates keys, values, and explanations', async () => {
    const hostile = `"]></TABLE><script>alert(1)</script><img src=x onerror="alert(1)">\u202e\n`;
    const html = await render(ring(3, (i) => `${hostile}${i}`));
    expect(html).not.toMatch(/<script|<img|<TABLE|\u202e/);
    expect(count(html, /class="node"/g)).toBe(3);
    const texts = html.match(/<text[^>]*>[\s\S]*?<\/text>/g)!.map((text) => textOf(text).replace(/&\w+;|&#\d+;/g, '.'));
    expect(Math.max(...texts.map((text) => text.length))).toBeLessThan(42);
  });

  test('is deterministic', async () => {
    const history = ring(9);
    expect(await render(history)).toBe(await render(history));
  });
});
