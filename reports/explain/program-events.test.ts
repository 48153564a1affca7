import { expect, test } from 'vitest';
import { programEvents } from './program-events.ts';
import { weights } from './trace-event.ts';

const request = (connection, text, sentMs, answeredMs) => ({
  kind: 'request',
  from: 'app1',
  to: 'db1',
  connection,
  text,
  sentNs: sentMs * 1e6,
  response: { text: 'ok', sentNs: answeredMs * 1e6 },
});

const eventsOf = (...steps) => programEvents(steps, { length: 0 }, [], Number.POSITIVE_INFINITY).events;

test('does not claim that a statement waited for a concurrent commit', () => {
  const [insert] = eventsOf(request(1, 'INSERT INTO t', 1, 4), request(2, 'COMMIT', 2, 5));
  expect(insert.lines(1)).toEqual(['app1 → db1 #1: INSERT INTO t → ok']);
});

test('shows the start and the end of a lock wait, and numbers transactions across connections', () => {
  const update = { ...request(1, 'UPDATE t', 1, 6), lockWaitNs: 2e6, transaction: 1 };
  expect(eventsOf(update, { ...request(2, 'END', 3, 5), transaction: 1 }).flatMap(({ lines }) => lines(1))).toEqual([
    'app1 → db1 #1 T1: UPDATE t → waits for a lock',
    'app1 → db1 #2 T2: END → ok',
    'app1 ← db1 #1 T1: ok (after waiting for a lock)',
  ]);
});

test('keeps a statement that is still in flight when the trace ends', () => {
  expect(programEvents([request(1, 'COMMIT', 1, 5)], { length: 0 }, [], 3e6).events[0].atNs).toBe(1e6);
});

test('shows the handshake of a Redis client only in the long trace', () => {
  const events = eventsOf(...['hello', 'client SETINFO a b', 'get info'].map((text, i) => request(1, text, i, i)));
  expect(events.map(({ weight }) => weight)).toEqual([weights.inFile, weights.inFile, weights.near]);
});

test("shows PostgreSQL's lost writes only in the long trace, except those of its log", () => {
  const lost = (path) => ({ kind: 'file', from: 'db1', text: `pwrite ${path}`, sentNs: 0, isLost: true });
  const events = eventsOf(lost('/data/base/5/1'), lost('/data/pg_wal/1'), request(1, 'COMMIT', 1, 2));
  expect(events.map(({ weight }) => weight)).toEqual([weights.inFile, weights.always, weights.near]);
});

test("marks the lost write of another program on PostgreSQL's node", () => {
  const lost = (text) => ({ kind: 'file', from: 'db1', text, sentNs: 0, isLost: true });
  const [, order] = eventsOf(lost('pwrite /data/pg_wal/1'), lost('write /data/orders: 7'), request(1, 'COMMIT', 1, 2));
  expect(order.weight).toBe(weights.always);
});

test('shows a response after the steps that its server took in the same instant', () => {
  const write = { kind: 'file', from: 'db1', text: 'write /a', sentNs: 2e6, site: 'db.js:1' };
  const lines = eventsOf(request(1, 'PUT /a', 1, 2), write).map((event) => event.lines(1)[0]);
  expect(lines).toEqual(['app1 → db1 #1: PUT /a', 'db1: write /a (db.js:1)', 'app1 ← db1 #1: ok']);
});

test('counts the background steps that mention an added element as evidence', () => {
  const steps = ['rpush done 26', 'rpush done 260', 'rpush done 26'].map((text, i) => request(i, text, i, i + 1));
  const add = { index: 0, process: 0, f: 'add', input: 26, type: 'info', startNs: 0 };
  expect(programEvents(steps, { length: 0 }, [add], Number.POSITIVE_INFINITY).anchorsNs).toEqual([1e6, 3e6]);
});

test('counts the steps before a fault at an I/O site as evidence', () => {
  const steps = [1, 2, 3].map((ms) => ({ kind: 'file', from: 'n1', text: `write /${ms}`, sentNs: ms * 1e6 }));
  const kill = { process: 'nemesis', f: 'kill', value: { f: 'kill', nodes: ['n1'] }, time: 2e6 };
  const history = { length: 1, op: () => kill };
  expect(programEvents(steps, history, [], Number.POSITIVE_INFINITY).anchorsNs).toEqual([1e6, 2e6]);
});

const shownOf = (...steps) =>
  eventsOf(...steps).flatMap(({ weight, lines }) => (weight === weights.never ? [] : lines(1)));
const local = (kind, text) => ({ kind, from: 'app1', text, sentNs: 0 });

test('fills in decoded parameters, except in the long trace', () => {
  const [{ lines }] = eventsOf({ ...request(1, 'SELECT $1 [(1 bytes)]', 1, 2), decodedText: 'SELECT $1 [false]' });
  expect([...lines(1), ...lines(50)]).toEqual([
    'app1 → db1 #1: SELECT false → ok',
    'app1 → db1 #1: SELECT $1 [false] → ok',
  ]);
});

test('omits colour codes and the echo of a statement, but not its error', () => {
  const logs = [
    '\x1b[90mquery:\x1b[0m \x1b[94mSELECT\x1b[0m a FROM t WHERE a = 7',
    '\x1b[31mquery failed:\x1b[0m SELECT a FROM t',
    'SELECT a FROM u',
  ];
  expect(
    shownOf(...logs.map((text) => local('log', text)), request(1, 'SELECT a FROM t WHERE a = $1 [7]', 1, 2)),
  ).toEqual([
    'app1 logs: query failed: SELECT a FROM t',
    'app1 logs: SELECT a FROM u',
    'app1 → db1 #1: SELECT a FROM t WHERE a = 7 → ok',
  ]);
});

test('omits reads of program files, unless the run changes them', () => {
  const kept = ['read /data/a.json', 'rename /data/tmp to /data/b.js', 'read /data/b.js'];
  const texts = ['read /app/main.js', 'stat /app/node_modules/pg/package.json', ...kept];
  expect(shownOf(...texts.map((text) => local('file', text)))).toEqual(kept.map((text) => `app1: ${text}`));
});

test("always shows the file operation at which a server was crashed, but not its others or a peer's", () => {
  const file = (from, text) => ({ kind: 'file', from, text, sentNs: 5e6 });
  const steps = [request(1, 'COMMIT', 1, 2), file('db1', 'write /a'), file('db1', 'unlink /b'), file('n2', 'write /c')];
  const kill = { process: 'nemesis', f: 'kill', value: { f: 'kill', nodes: ['db1'] }, time: 5e6 };
  const { events } = programEvents(steps, { length: 1, op: () => kill }, [], Number.POSITIVE_INFINITY);
  expect(events.map(({ weight }) => weight)).toEqual([weights.near, weights.inFile, weights.always, weights.near]);
});

test('shows the message of a long structured line, and all of it in the long trace', () => {
  const text = JSON.stringify({
    level: 'warn',
    body: { message: 'a '.repeat(60) },
    msg: 'cannot send',
    index: 9,
    error: 'reset',
  });
  const [{ lines }] = eventsOf({ kind: 'log', from: 'n1', text, sentNs: 0 });
  expect(lines(1)).toEqual(['n1 logs: cannot send index=9 error="reset"']);
  expect(lines(50)).toEqual([`n1 logs: ${text}`]);
});
