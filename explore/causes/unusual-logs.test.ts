import { expect, test } from 'vitest';
import { messageOf } from '../../harness/recording/log-kinds.ts';
import { logTextOf, rareLogsOf, unusualLogsOf } from './unusual-logs.ts';

const logs = (...texts) => texts.map((text) => ({ kind: 'log', from: 'n1', sentNs: 0, text }));
const textsOf = (steps) => steps.map(({ text }) => text);

test.each([
  ['{"level":"info","ts":"2026-01-01T00:00:06.531Z","msg":"store restored","revision":5}', 'store restored'],
  ['[Peer[myid=3](plain=0.0.0.0:2181)] WARN org.example.quorum.Learner - Truncating log', 'Truncating log'],
  ['[7] 2026/01/01 00:00:01.123456 [INF] Restored 4 messages', 'Restored 4 messages'],
  ['recovery is done', 'recovery is done'],
])('the message of %s has no prefix', (line, message) => {
  expect(messageOf(line)).toBe(message);
});

test('a structured line keeps its numbers and its error', () => {
  const text =
    '{"ts":1.5,"msg":"compacted","peer":4520489976140230001,"revision":5,"term":2,"size":9,"error":"disk full"}';
  expect(logTextOf({ text })).toBe('compacted revision=5 term=2 error="disk full"');
  expect(logTextOf({ text: text.slice(0, -5) })).toBe('compacted');
});

test('a line is unusual only if no passing run has one of its kind', () => {
  const failing = logs('elected in term 4', 'truncated the log to 17', 'truncated the log to 12');
  expect(textsOf(unusualLogsOf(failing, logs('elected in term 9'), 6))).toEqual(['truncated the log to 17']);
});

test('warnings and later lines are kept if there are too many lines, and the order stays', () => {
  const failing = logs('[WRN] digests differ', 'opened the store', 'joined the group');
  expect(textsOf(unusualLogsOf(failing, [], 2))).toEqual(['[WRN] digests differ', 'joined the group']);
});

test('the frames of a stack trace are left out', () => {
  const failing = logs('java.io.IOException: log is torn', '\tat org.example.Log.read(Log.java:105)');
  expect(textsOf(unusualLogsOf(failing, [], 6))).toEqual(['java.io.IOException: log is torn']);
});

test('routine lines are not among the rare ones', () => {
  const polls = Array.from({ length: 20 }, (_, port) => `status request from port ${port}`);
  expect(textsOf(rareLogsOf(logs('installing a snapshot', ...polls)))).toEqual(['installing a snapshot']);
});

test('the lines of a banner are left out', () => {
  const failing = logs('[7] [INF]  _ ___ |_____/', '[7] [INF] готов');
  expect(textsOf(unusualLogsOf(failing, [], 6))).toEqual(['[7] [INF] готов']);
});
