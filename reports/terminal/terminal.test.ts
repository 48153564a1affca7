import { describe, expect, test } from 'vitest';
import { checkListAppend } from '../../checkers/transactional/list-append.ts';
import { historyOfText } from '../../checkers/transactional/testing/transactions-of-text.ts';
import { sampleRun } from '../testing/sample.ts';
import { terminalOf } from './summary-writer.ts';
import { renderSummary } from './terminal.ts';

const plain = { colours: false, columns: 100 };

describe('renderSummary', () => {
  test('renders a valid run', () => {
    expect(renderSummary(sampleRun(), plain)).toMatchInlineSnapshot(`
      "valid ✓
        Linearizable across 4 partitions, 2 kills, and 8 leader changes, 600 ops.
        Not tested: packet faults, pauses, clock faults, and disk faults.

        test      raft, register, nemesis partition, kill, 5 nodes, 10 clients, seed 7
        time      60 s simulated in 700 ms
        ops       600: 572 ok, 18 fail, 10 info (outcome unknown)
        faults    4 partitions and 2 kills

        ✓ linearizable  5 keys, 600 ops
        ✓ recovery      recovered 312 ms
        ✓ stats

        report    store/raft-register-partition+kill/20261121T040243.123Z-7/index.html
        reproduce npx ftest raft --workload register --nemesis partition,kill --seed 7
      "
    `);
  });

  test('names the server of a third-party system', () => {
    const run = sampleRun();
    const summaryWith = (...servers) =>
      renderSummary({ ...run, results: { ...run.results, target: 'db', servers } }, plain);
    const installed = { version: '3.4.23', source: '/usr/bin/db', nodes: ['n1'] };
    expect(summaryWith(installed)).toContain('  server    db 3.4.23 from /usr/bin/db\n');
    expect(summaryWith(installed, { version: null, source: 'the image db:4', nodes: ['n2'] })).toContain(
      'db 3.4.23 from /usr/bin/db on n1; of unknown version from the image db:4 on n2',
    );
  });

  test('renders an invalid run', () => {
    expect(renderSummary(sampleRun({ valid: false }), plain)).toMatchInlineSnapshot(`
      "INVALID ✗
        1 of 5 keys is not linearizable: "x".
        Expected: the bug stale-read is enabled.

        test      raft, register, nemesis partition, kill, bug stale-read, 5 nodes, 10 clients, seed 7
        time      60 s simulated in 700 ms
        ops       606: 578 ok, 18 fail, 10 info (outcome unknown)
        faults    4 partitions and 2 kills
        invariant leader-completeness violated on n1 at 31.200 s: n1 leads term 4 without entry 212

        ✗ linearizable  5 keys, 600 ops
        ✓ recovery      recovered 312 ms
        ✓ stats

        Why key "x" is not linearizable
         1. Client 1003 wrote 42 on n4, and it was acknowledged.
         2. Client 1004 read 42 on n5.
         3. Client 1000 began to read after both on n1, and was given 41, which 42 had replaced: no order
            of these ops explains it.

          process  node  from      to        op         outcome
          1001     n2    34.015 s  34.027 s  write 41   ok
          1003     n4    34.040 s  34.063 s  write 42   ok
        ✗ 1000     n1    34.085 s  34.099 s  read → 41  ok

        report    store/raft-register-partition+kill/20261121T040243.123Z-7/index.html
        reproduce npx ftest raft --workload register --nemesis partition,kill --seed 7 --bug stale-read
      "
    `);
  });

  test('renders an inconclusive run', () => {
    expect(renderSummary(sampleRun({ valid: 'unknown' }), plain)).toMatchInlineSnapshot(`
      "unknown ?
        linearizable: key 3 is undecided: the budget of 1,000,000 configurations was used up.

        test      raft, register, nemesis partition, kill, 5 nodes, 10 clients, seed 7
        time      60 s simulated in 700 ms
        ops       600: 572 ok, 18 fail, 10 info (outcome unknown)
        faults    4 partitions and 2 kills

        ? linearizable  5 keys, 600 ops
        ✓ recovery      recovered 312 ms
        ✓ stats

        report    store/raft-register-partition+kill/20261121T040243.123Z-7/index.html
        reproduce npx ftest raft --workload register --nemesis partition,kill --seed 7
      "
    `);
  });

  test('renders a transactional anomaly', () => {
    const sample = sampleRun();
    const history = historyOfText(
      '0 invoke ax1 ry\n1 invoke ay1 rx\n0 ok ax1 ry=\n1 ok ay1 rx=\n2 invoke rx\n2 ok rx=',
    );
    const verdict = checkListAppend(history);
    // Replace the checker's sentences, so that the snapshot covers only this module's wording.
    const evidence = { 'G2-item': [{ ...verdict.evidence['G2-item'][0], story: ['T1 < T2.', 'T2 < T1.'] }] };
    const checkers = { 'list-append': { ...verdict, evidence }, stats: { valid: true as const } };
    const results = { ...sample.results, valid: false as const, checkers };
    expect(renderSummary({ ...sample, results }, plain)).toMatchInlineSnapshot(`
      "INVALID ✗
        list-append: not strict-serializable: G2-item, G-single-item-realtime, and G2-item-realtime.

        test      raft, register, nemesis partition, kill, 5 nodes, 10 clients, seed 7
        time      60 s simulated in 700 ms
        ops       600: 572 ok, 18 fail, 10 info (outcome unknown)
        faults    4 partitions and 2 kills

        ✗ list-append  3 transactions
        ✓ stats

        G2-item
        Anti-dependency cycle: transactions missed each other's writes, as in write skew, so they have no
        serial order.
         T2: process 0 on n1, 0.000 s to 0.021 s: read → 0
         1. T1 < T2.
         2. T2 < T1.

        ruled out repeatable-read, strong-snapshot-isolation
        and hence serializable, strong-serializable, strong-session-serializable
        2 more kinds of anomaly in the report.

        report    store/raft-register-partition+kill/20261121T040243.123Z-7/index.html
        reproduce npx ftest raft --workload register --nemesis partition,kill --seed 7
      "
    `);
  });

  test('truncates long explanations and model lists', () => {
    const sample = sampleRun();
    const verdict = checkListAppend(historyOfText('0 invoke ax1\n0 ok ax1\n1 invoke rx\n1 ok rx='));
    const [name, [first]] = Object.entries(verdict.evidence)[0]!;
    const story = Array.from({ length: 20 }, (_, i) => `Sentence ${i + 1}.`);
    const not = Array.from({ length: 30 }, (_, i) => `model-${i + 1}`);
    const long = { ...verdict, not, evidence: { [name]: [{ ...first!, story }] } };
    const summary = renderSummary(
      { ...sample, results: { ...sample.results, valid: false, checkers: { 'list-append': long } } },
      plain,
    );
    expect(summary).toMatch(/6\. Sentence 6\.\n +14 more sentences/);
    expect(summary).toContain('model-8, and 22 more');
  });

  test('names the check and the faults of a known limitation', () => {
    const sample = sampleRun({ valid: false });
    const limited = { ...sample, results: { ...sample.results, bug: null, expected: 'limit' as const } };
    expect(renderSummary(limited, { ...plain, columns: 200 })).toMatch(
      /known limitation.*raft.*linearizable.*4 partitions and 2 kills/,
    );
  });

  test('gives the reason for a known limitation that applies without faults', () => {
    const sample = sampleRun({ valid: false });
    const results = { ...sample.results, bug: null, expected: 'limit' as const, limits: ['reads may be old'] };
    expect(renderSummary({ ...sample, results }, { ...plain, columns: 200 })).toMatch(
      /known limitation.*raft.*linearizable.*reads may be old/,
    );
  });

  test('fits a narrow terminal, except for the report path and the command', () => {
    const lines = renderSummary(sampleRun({ valid: false }), { colours: false, columns: 60 }).split('\n');
    const tooLong = lines.filter((line) => line.length > 60);
    expect(
      tooLong.every(
        (line) => line.includes('reproduce') || line.trim().startsWith('store/') || line.includes('report'),
      ),
    ).toBe(true);
  });

  test('has the same text with and without color', () => {
    const coloured = renderSummary(sampleRun({ valid: false }), { colours: true, columns: 100 });
    // biome-ignore lint/suspicious/noControlCharactersInRegex: ANSI sequences start with ESC
    expect(coloured.replace(/\u001b\[\d+m/g, '')).toBe(renderSummary(sampleRun({ valid: false }), plain));
    expect(coloured).not.toBe(renderSummary(sampleRun({ valid: false }), plain));
  });

  test('strips control sequences from values', () => {
    const summary = renderSummary(sampleRun({ valid: false, hostile: '\u001b[2J\u009b2J\u202e' }), plain);
    // biome-ignore lint/suspicious/noControlCharactersInRegex: the test asserts that they are absent
    expect(summary).not.toMatch(/[\u001b\u009b\u202e]/);
  });
});

describe('color', () => {
  test('is enabled only on a terminal', () => {
    expect(terminalOf({ isTTY: true, columns: 80 }, {})).toEqual({ colours: true, columns: 80 });
    expect(terminalOf({}, {}).colours).toBe(false);
  });

  test('is disabled by a non-empty NO_COLOR', () => {
    expect(terminalOf({ isTTY: true }, { NO_COLOR: '1' }).colours).toBe(false);
    expect(terminalOf({ isTTY: true }, { NO_COLOR: '' }).colours).toBe(true);
  });
});
