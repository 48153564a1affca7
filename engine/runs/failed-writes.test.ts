import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { toySpec } from '../../harness/testing/fixture.ts';
import { createRun, DiskFull } from '../../reports/store/store.ts';
import { tryWriting } from '../searches/store-failures.ts';
import { createSearchFolder, storeSearch } from '../searches/stored-search.ts';
import { createStoredRun } from './stored-run.ts';

const folder = temporaryFolder();
/** No folder can be created below a file. */
const unusable = join(import.meta.filename, 'store');
const op = { index: 0, time: 0, type: 'invoke', process: 0, f: 'read', value: null };

function observer() {
  const events = [];
  return { events, emit: (event) => events.push(event.type), commandLine: 'ftest' };
}

test('a checked run that cannot be stored causes one warning for the command', () => {
  const session = observer();
  for (const seed of [1, 2]) {
    const run = createStoredRun(toySpec({ seed }), { store: unusable, report: true }, session);
    run.record(op);
    run.writeFile('junit.xml', '');
    expect([run.hasFailed, run.close().lines]).toEqual([true, 0]);
  }
  expect(session.events).toEqual(['warning']);
});

test('a run with onFailure reports a full disk once, and skips its later writes', () => {
  const full = () => {
    throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
  };
  const run = createRun(folder, { spec: toySpec(), startedAt: '2026-01-01T00:00:00.000Z' }, full);
  const errors = [];
  run.onFailure = (error) => errors.push(error);
  run.record(op);
  run.log('n1', 0, 'started');
  expect(run.close().lines).toBe(0);
  run.writeFile('junit.xml', '<testsuites/>');
  expect(errors).toEqual([expect.any(DiskFull)]);
});

test('only a search with a finding goes on after a failed write', async () => {
  const name = { series: 'shop', startedAt: '2026-01-01T00:00:00.000Z', seed: 1 };
  const kind = { storeFile: 'search.json', load: async () => ({ renderJunit: () => '', renderPage: async () => '' }) };
  const session = observer();
  const path = createSearchFolder(unusable, name, session);
  const stored = (valid) => storeSearch(kind, path, { results: { valid } }, { report: true }, session);
  expect([await stored(false), session.events]).toEqual([false, ['warning']]);
  await expect(stored(true)).rejects.toThrow('ENOTDIR');
  expect(() => createSearchFolder(unusable, name)).toThrow('ENOTDIR');
});

test('an error that is not a failed write is thrown', () => {
  expect(() => tryWriting(observer(), () => JSON.parse('{'))).toThrow(SyntaxError);
});
