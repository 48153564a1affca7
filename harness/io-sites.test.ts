import { expect, test } from 'vitest';
import { siteNameOf, VisitedSites } from './io-sites.ts';

test.each([
  ['UPDATE accounts SET balance = $2 WHERE id = $1 [7, 11]', 'UPDATE accounts SET balance = $* WHERE id = $*'],
  [`SELECT *\n  FROM "users" WHERE name = 'ann'`, 'SELECT * FROM "users" WHERE name = *'],
  ['set lock:0 20ca1b47-0afa-4c4f PX 200 NX', 'set lock:* * PX * NX'],
  ['POST /orders/17/charge {"cents":5}', 'POST /orders/*/charge'],
  ['write /data/log: some text', 'write /data/log'],
  [`GET ${'k'.repeat(10_000)}`, `GET ${'k'.repeat(56)}`],
])('the site of a step has none of its data (%#)', (text, site) => {
  expect(siteNameOf({ text })).toBe(site);
});

test('the steps of one instant are one visit, and both sites and visits are limited', () => {
  const visited = new VisitedSites();
  for (let i = 0; i < 1000; i++) visited.add('a', { from: 'n1', sentNs: i >> 1 });
  for (let i = 0; i < 1000; i++) visited.add(`site ${i}`, { from: 'n1', sentNs: i });
  expect(visited.sites).toHaveLength(100);
  expect(visited.sites[0].visits.map(({ atNs }) => atNs)).toEqual([0, 1, 2, 3, 4, 5]);
});

test("a visit follows that of any site which the site's trigger would match", () => {
  const visited = new VisitedSites();
  for (const [sentNs, name] of ['write /a.tmp', 'read /a', 'write /a'].entries())
    visited.add(name, { from: 'n1', sentNs });
  expect(visited.sites.map(({ visits }) => visits[0].previousNs)).toEqual([-1, -1, 0]);
});
