import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { markup } from './markup.ts';
import { aroundPeriod, readNodeLogs, renderNodeLogs } from './node-logs.ts';

const folder = mkdtempSync(join(tmpdir(), 'ftest-logs-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Creates a run folder with the given logs and opens them. */
function runWith(logs) {
  const run = mkdtempSync(join(folder, 'run-'));
  mkdirSync(join(run, 'nodes'));
  for (const [node, log] of Object.entries(logs)) writeFileSync(join(run, 'nodes', `${node}.log`), log);
  return readNodeLogs(run);
}

test('merges all logs by time and joins continuation lines', () => {
  expect(readNodeLogs(folder).near(0)).toEqual({ lines: [], isAll: true });
  const logs = runWith({
    n1: '0.500000000 starts\n    with a second line\n2.000000000 leads\n',
    n2: '1.000000000 <b>follows</b>\u0007\n',
  });
  const near = logs.near(0);
  expect(near.lines.map(({ node, text }) => `${node} ${text}`)).toEqual([
    'n1 starts with a second line',
    'n2 <b>follows</b>\u0007',
    'n1 leads',
  ]);
  const html = markup`${renderNodeLogs(near)}`.text;
  expect(html).toContain('data-ms="1000"');
  expect(html).toContain('&lt;b&gt;follows&lt;/b&gt;');
  expect(html).not.toContain('\u0007');
  expect(html).not.toContain('ftest serve');
});

test('reads a long log around the given time, but searches all of it', () => {
  const long = (name) =>
    Array.from({ length: 40_000 }, (_, i) => `${i}.000000000 ${name}-${i}. ${'x'.repeat(60)}\n`).join('');
  const logs = runWith({ n1: long('one'), n2: long('two') });
  for (const moment of [0, 30_000, 39_999]) {
    const { lines, isAll } = logs.near(moment * 1e9);
    expect([lines.length, isAll]).toEqual([600, false]);
    expect(lines.filter(({ timeNs }) => timeNs === moment * 1e9).map(({ node }) => node)).toEqual(['n1', 'n2']);
    expect(lines.every(({ timeNs }) => Math.abs(timeNs / 1e9 - moment) <= 600)).toBe(true);
  }
  const found = logs.near(0, 'N2 two-35');
  expect(found.lines.length).toBe(600);
  expect(found.lines[0]).toMatchObject({ node: 'n2', timeNs: 35e9 });
  expect(logs.near(0, 'two-39998.').lines).toMatchObject([{ timeNs: 39_998e9 }]);
  expect(markup`${renderNodeLogs(found)}`.text).toContain('ftest serve');
});

test('the excerpt for a period has the lines around both of its ends, each once', () => {
  const logs = { near: (atNs) => ({ lines: [atNs, atNs + 1].map((timeNs) => ({ timeNs })), isAll: false }) };
  const timesUntil = (toNs) => aroundPeriod(logs, 1, toNs).lines.map(({ timeNs }) => timeNs);
  expect(timesUntil(2)).toEqual([1, 2, 3]);
  expect(timesUntil(8)).toEqual([1, 2, 8, 9]);
});
