import { describe, expect, test } from 'vitest';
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

describe('an operation that has run both under load and alone', () => {
  const underLoad = { ...reportOf('fsync /log', [compaction]), nextOpsNs: [1.2e9] };
  const alone = { ...reportOf('fsync /db', [compaction]), nextOpsNs: [] };
  const withoutIo = { ...alone, sites: [] };

  function catalogOf(...reports) {
    const catalog = new SiteCatalog();
    for (const report of reports) catalog.add(spec, report);
    return catalog;
  }

  function sitesIn(catalog, isQuiet) {
    const random = randomStream(1, 'test');
    const choose = () => catalog.choose(random, { spec, hasDiskModel: false, isQuiet }, 'operate compact', true)?.site;
    return [...new Set(Array.from({ length: 20 }, choose))].sort();
  }

  test('has only its own sites during a silence', () => {
    expect(sitesIn(catalogOf(underLoad, alone), true)).toEqual(['fsync /db']);
    expect(sitesIn(catalogOf(underLoad, alone), false)).toEqual(['fsync /db', 'fsync /log']);
    expect(sitesIn(catalogOf(underLoad), true)).toEqual(['fsync /log']);
  });

  test('has no length if only the load has caused its I/O', () => {
    expect(catalogOf(underLoad).lengthOf('operate compact')).toBe(1);
    expect(catalogOf(underLoad, withoutIo).lengthOf('operate compact')).toBe(0);
    expect(sitesIn(catalogOf(underLoad, withoutIo), true)).toEqual([undefined]);
  });

  test('is not alone if it is repeated', () => {
    const repeated = { ...compaction, fault: { ...compaction.fault, everyMs: 50 } };
    const report = { ...reportOf('fsync /other', [repeated]), nextOpsNs: [] };
    expect(sitesIn(catalogOf(alone, report), true)).toEqual(['fsync /db']);
  });
});
