import { EventEmitter } from 'node:events';
import { expect, test } from 'vitest';
import { RequestLog } from './request-log.ts';

function connection() {
  const [caller, callee] = [new EventEmitter(), new EventEmitter()];
  const state = { lines: [], isBroken: false, close: () => callee.emit('close') };
  const log = new RequestLog((_, line) => state.lines.push(line.replace(/, after \d+ ms/, '')));
  log.watch('db', caller, callee, () => state.isBroken);
  state.get = (path, status) => {
    caller.emit('data', Buffer.from(`GET ${path} HTTP/1.1\r\n\r\n`));
    if (status) callee.emit('data', Buffer.from(`HTTP/1.1 ${status}\r\n\r\n`));
  };
  return state;
}

test('logs each request with its response, and marks what a fault dropped', () => {
  const one = connection();
  one.get('/a?token=abc', 200);
  one.isBroken = true;
  one.get('/b', 201);
  one.get('/c');
  one.close();
  expect(one.lines).toEqual([
    '#1: GET /a?token=*** → 200',
    '#1: GET /b → 201 ✗ ftest dropped this response',
    '#1: GET /c → no response ✗ ftest broke the connection',
  ]);
});

test('counts the repeats of a connection that polls', () => {
  const { get, lines } = connection();
  for (let i = 0; i < 50; i++) get('/job', 404);
  get('/job', 200);
  const omitted = lines.reduce((sum, line) => sum + Number(/(\d+) repeated/.exec(line)?.[1] ?? 0), 0);
  expect(omitted).toBeGreaterThan(0);
  expect(omitted + lines.filter((line) => line.includes('404')).length).toBe(50);
  expect(lines.at(-1)).toBe('#1: GET /job → 200');
});
