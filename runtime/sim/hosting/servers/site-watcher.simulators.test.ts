import { expect, test } from 'vitest';
import { World } from '../../machine/world.ts';
import { SiteWatcher } from './site-watcher.ts';

test('a routine file operation is kept if it is the first after a new kind of log line', () => {
  const { harness: program } = new World(1, {});
  const nodes = { nodeIds: ['n1'], watchedIds: ['n1'], standInIds: [] };
  const watcher = new SiteWatcher({ ...nodes, separatesIncarnations: true, records: true, onVisit() {} });
  for (let sentNs = 1; sentNs < 50; sentNs++) {
    if (sentNs % 20 === 0) watcher.logged(program, `merging the tables ${sentNs}`);
    watcher.stepped({ kind: 'file', from: 'n1', text: 'fsync /log', sentNs }, program);
  }
  const [{ visits }] = watcher.sitesBetween(0, 50);
  expect(visits.filter(({ atNs }) => atNs > 10)).toMatchObject([{ atNs: 20, afterLog: 'merging the tables' }]);
});

test('an operation on a temporary file does not count as the first after a log line', () => {
  const { harness: program } = new World(1, {});
  const nodes = { nodeIds: ['n1'], watchedIds: ['n1'], standInIds: [] };
  const watcher = new SiteWatcher({ ...nodes, separatesIncarnations: true, records: true, onVisit() {} });
  watcher.logged(program, 'merging the tables');
  for (const [sentNs, text] of ['unlink /tmp/lock', 'fsync /log', 'unlink /old'].entries())
    watcher.stepped({ kind: 'file', from: 'n1', text, sentNs }, program);
  const kinds = watcher.sitesBetween(0, 3).map(({ visits }) => visits[0].afterLog);
  expect(kinds).toEqual([undefined, 'merging the tables', undefined]);
});
