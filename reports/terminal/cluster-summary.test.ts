import { expect, test } from 'vitest';
import { renderClusterSummary } from './cluster-summary.ts';

test('a long explanation fits on one screen, and keeps its cause', () => {
  const events = (count, text) => Array.from({ length: count }, () => ({ node: 'n1', atNs: 1e9, text }));
  const results = {
    ...{ valid: false, checkers: {}, store: 'store/a', report: null, reproduce: 'ftest etcd' },
    headline: { line: 'Lost write', evidence: 'It is \u001b[2Jmissing. '.repeat(100) },
    unsyncedWrites: { atNs: 2e9, nodes: ['n1'], count: 9, writes: events(4, 'write /log') },
    logComparison: { passingRuns: 2, lines: events(30, 'torn entry') },
  };
  const spec = { target: 'etcd', workload: 'set', nodes: 3, schedule: { faults: Array(99).fill('at 1 s kill n1') } };
  const text = renderClusterSummary({ results, spec }, { columns: 80 }, ['Each fault is needed.']);
  expect(text.split('\n\n  test ')[0].split('\n')).toHaveLength(30);
  expect(text).toMatch(/Lost write.*Faults:.*Each fault.*Cause:.*Confirmed:.*trace\.txt.*reproduce/s);
  expect(text).not.toContain('\u001b');
});
