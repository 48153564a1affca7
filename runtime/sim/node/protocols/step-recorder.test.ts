import { expect, test } from 'vitest';
import { programEvents } from '../../../../reports/explain/program-events.ts';
import { StepRecorder } from './step-recorder.ts';

/** Records alternating writes of a client and a server, each in pieces of a size, and returns the steps. */
function record(writes, pieceBytes, { isLastRead = true } = {}) {
  const recorder = new StepRecorder();
  const ends = ['app1', 'db1'].map((id) => ({ owner: { now: 0, machine: { id }, stateOf: () => new Set() } }));
  [ends[0].peer, ends[1].peer] = [ends[1], ends[0]];
  for (const [i, write] of writes.entries()) {
    const bytes = Buffer.from(write, 'latin1');
    const size = i === 0 ? bytes.length : pieceBytes;
    for (let at = 0; at < bytes.length; at += size) recorder.sent(ends[i % 2], bytes.subarray(at, at + size));
    if (isLastRead || i < writes.length - 1) recorder.wasRead(ends[i % 2], [bytes]);
  }
  return recorder.stepsSince(0);
}

const exchangesOf = (steps) => steps.map(({ request, response }) => `${request} => ${response?.text}`);

const int32 = (value) => Buffer.from(Int32Array.of(value).buffer).reverse().toString('latin1');
const message = (type, body = '') => `${type}${int32(4 + body.length)}${body}`;
const values = (...all) =>
  `\0${String.fromCharCode(all.length)}${all.map((each) => (each === null ? int32(-1) : int32(each.length) + each)).join('')}`;
const execute = (sql, ...parameters) =>
  message('P', `\0${sql}\0\0\0`) + message('B', `\0\0\0\0${values(...parameters)}\0\0`) + message('E', '\0\0\0\0\0');
const [startUp, ready, sync] = [`${int32(8)}\0\x03\0\0`, message('Z', 'I'), message('S')];

test.each([1, 7, 1000])('decodes statements of PostgreSQL from pieces of %i bytes', (pieceBytes) => {
  const writes = [
    ...[startUp, ready],
    message('Q', 'BEGIN; SELECT 1\0'),
    message('C', 'BEGIN\0') + message('D', values('1')) + message('C', 'SELECT 1\0') + ready,
    execute('UPDATE t SET a = $1, b = $2', 'x', null) + execute('SELECT $1', '\0\x01') + sync,
    message('E', 'SERROR\0Mdeadlock detected\0\0') + ready,
    execute('COMMIT') + sync,
  ];
  expect(exchangesOf(record(writes, pieceBytes))).toEqual([
    'BEGIN; SELECT 1 => BEGIN; (1)',
    'UPDATE t SET a = $1, b = $2 [x, NULL] => error: deadlock detected',
    'SELECT $1 [(2 bytes)] => skipped after an error',
    'COMMIT => undefined',
  ]);
});

const command = (...words) => `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;

test.each([1, 1000])('decodes pipelined commands of Redis from pieces of %i bytes, without passwords', (pieceBytes) => {
  const requests = [command('AUTH', 'hunter2'), command('MGET', 'a', 'b'), command('INCR', 'a')];
  const writes = [requests.join(''), '+OK\r\n*2\r\n$4\r\nx\r\ny\r\n$-1\r\n-ERR not a number\r\n'];
  expect(exchangesOf(record(writes, pieceBytes))).toEqual([
    'AUTH => OK',
    'MGET a b => x\r\ny nil',
    'INCR a => error: ERR not a number',
  ]);
});

test('shows no requests for an unknown protocol, and marks a response that never arrived', () => {
  expect(record(['\x10\x0e\0\x04MQTT', '\x20\x02\0\0'], 1000)).toEqual([]);
  const steps = record(['POST /charge HTTP/1.1\r\n\r\n', 'HTTP/1.1 201 Created\r\n\r\n'], 1000, { isLastRead: false });
  const [event] = programEvents(steps, { length: 0 }, Number.POSITIVE_INFINITY);
  expect(event.lines(1)).toEqual(['app1 → db1 #1: POST /charge', '→ 201, but this response never arrived']);
});
