import { expect, test } from 'vitest';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { randomStream } from '../../harness/support/random.ts';
import { SiteCatalog } from './site-catalog.ts';

const spec = defaultSpec('etcd', 'register', 1, 3);
const compaction = { at: 1e9, fault: { f: 'operate', operation: 'compact', nodes: ['n1'] } };
const kill = { at: 2e9, fault: { f: 'kill', nodes: ['n1'] } };

const reportOf = (name, faults) => ({
  faults: {},
  sites: [{ name, kind: 'step', visits: [], timesNs: { n1: [1.5e9] } }],
  injected: faults.flatMap((fault) => [fault, fault]),
});

function sitesAfter(...reports) {
  const catalog = new SiteCatalog();
  for (const report of reports) catalog.add(spec, report);
  const random = randomStream(1, 'test');
  const choose = () => catalog.choose(random, { spec, hasDiskModel: false }, 'operate compact', true).site;
  return [...new Set(Array.from({ length: 20 }, choose))].sort();
}

test('an interrupted operation is used only if no run has shown that operation', () => {
  const [first, second] = ['fsync /a', 'fsync /b'].map((name) => reportOf(name, [compaction]));
  const interrupted = reportOf('fsync /c', [compaction, kill]);
  expect(sitesAfter(interrupted)).toEqual(['fsync /c']);
  expect(sitesAfter(first, interrupted, second)).toEqual(['fsync /a', 'fsync /b']);
});
