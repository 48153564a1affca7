import { expect, test } from 'vitest';
import { quoteLog } from '../../harness/results/log-tail.ts';
import { inverseOf } from '../../harness/spec/fault.ts';
import { History } from '../../history/history.ts';
import { withHeadline } from '../explain/headline.ts';
import { withUnsyncedWrites } from './cluster-events.ts';
import { withClusterFacts } from './cluster-facts.ts';
import { describeCluster } from './cluster-text.ts';
import { renderClusterTrace } from './cluster-view.ts';

const op = (s, node, f, value) => ['invoke', 'ok'].map((type) => ({ time: s * 1e9, process: 0, type, node, f, value }));
const fault = (s, f) =>
  [0, 1].map(() => ({ time: s * 1e9, process: 'nemesis', type: 'info', f, value: { f, nodes: ['n1'] } }));
const drafts = [op(1, 'n1', 'write', 7), fault(2, 'kill'), fault(3, 'start'), op(6, 'n2', 'read', null)].flat();
const history = History.from(drafts.map((draft, index) => ({ ...draft, index })));
const nodeIds = ['n1', 'n2'];
const nodeChanges = [
  { time: 0, node: 'n1', role: 'leader', term: 2, primary: true },
  { time: 2e9, node: 'n1', role: 'down', term: 2, primary: false },
  { time: 5e9, node: 'n2', role: 'leader', term: 0, primary: true, isObserved: true },
];
const logs = [
  { node: 'n1', atNs: 0, text: 'won round 2' },
  { node: 'n1', atNs: 4e9, text: 'won round 1' },
  { node: 'n2', atNs: 4e9, text: '<b>login\u0007 password=hunter2-long' },
  { node: 'n2', atNs: 7e9, text: 'too late' },
];
const explain = (checkers) =>
  withClusterFacts(
    withHeadline({ valid: false, checkers, nodeChanges }, history),
    history,
    { spec: {}, nodeIds },
    logs,
  );
const results = explain({ custom: { valid: false, gone: [{ write: history.op(1), read: history.op(7) }] } });

test("the trace has the events of all nodes, and the ops of any checker's evidence", () => {
  expect(results.headline.needsNoFault).toBeUndefined();
  expect(describeCluster(results.clusterTrace, 30, 100).join('\n')).toMatchInlineSnapshot(`
    "  The cluster up to the violation:
          start  n1  becomes leader in term 2
          start  n1  logs: won round 2
        1.000 s  n1  write 7 returns ok (process 0)
        2.000 s      fault: kill n1
        3.000 s  n1  restarts
        4.000 s  n1  logs a lower number: won round 1
        4.000 s  n2  first logs: <b>login� password=***
        5.000 s  n2  is observed to act as the leader
        6.000 s  n2  read returns nil (process 0)"
  `);
});

test('the report escapes log lines, and leaves out a malformed trace', () => {
  expect(String(renderClusterTrace(results, nodeIds))).toMatch(/<mark>2<.*<mark>1<.*&lt;b&gt;login/);
  expect(renderClusterTrace({ ...results, clusterTrace: { events: [null] } }, nodeIds)).toBeNull();
});

test('a crash keeps its last message, and shows the lost write to the file that it names', () => {
  const log = [...Array(4).fill('banner '.repeat(20)), 'cannot open the LOG: INDEX-4 is empty'];
  const exits = [{ node: 'n1', time: 5e9, code: 1, log }];
  const { headline, clusterTrace } = explain({ nodes: { valid: false, reason: `n1 exited. ${quoteLog(log)}`, exits } });
  expect(headline.evidence).toContain(log.at(-1));
  const steps = [
    ...['INDEX-4', 'LOG'].map((name) => ({
      kind: 'file',
      from: 'n1',
      sentNs: 1,
      text: `write /${name}: x`,
      isLost: true,
    })),
    { kind: 'log', from: 'n1', sentNs: 4e9, text: log.at(-1) },
  ];
  const writes = withUnsyncedWrites(clusterTrace, steps).events.filter(({ kind }) => kind === 'unsynced-write');
  expect(writes).toMatchObject([{ text: 'write /INDEX-4: x' }]);
});

test.each([
  ['pause', ['fault', 'heal']],
  ['operate', ['fault']],
])('the trace shows the end of %s only if its time is known', (f, kinds) => {
  const lines = [fault(2, f), fault(3, inverseOf(f)), op(6, 'n2', 'read', null)].flat();
  const own = History.from(lines.map((draft, index) => ({ ...draft, index })));
  const checkers = { custom: { valid: false, read: own.op(5) } };
  const failed = withHeadline({ valid: false, checkers, nodeChanges: [] }, own);
  const { events } = withClusterFacts(failed, own, { spec: {}, nodeIds }, []).clusterTrace;
  expect(events.map(({ kind }) => kind)).toEqual([...kinds, 'op']);
});
