import { expect, test } from 'vitest';
import { sitesMax, sitesOf } from './io-sites.ts';

const visit = (name, atNs, variant) => ({ names: [name], kind: 'step', from: 'n1', atNs, variant });

test('the steps of one instant are one visit, and both sites and visits are limited', () => {
  const sites = sitesOf([
    ...Array.from({ length: 1000 }, (_, i) => visit('a', i >> 1)),
    ...Array.from({ length: sitesMax }, (_, i) => visit(`site ${i}`, i * 1e6)),
  ]);
  expect(sites).toHaveLength(sitesMax);
  expect(sites[0].visits.map(({ atNs }) => atNs)).toEqual([0, 1, 2, 3, 4, 5]);
});

test("a visit follows that of any site which the site's trigger would match", () => {
  const sites = sitesOf(['write /a.tmp', 'read /a', 'write /a'].map((name, atNs) => visit(name, atNs)));
  expect(sites.map(({ visits }) => visits[0].previousNs)).toEqual([-1, -1, 0]);
});

test('a late retry is kept among many polls that find nothing', () => {
  const polls = Array.from({ length: 20 }, (_, i) => visit('take', i * 5e9, 'empty'));
  const jobs = [1, 2, 3, 4, 5, 6, 7, 310, 315].map((tenths) => visit('take', tenths * 1e8));
  const [{ visits }] = sitesOf([...polls, ...jobs]);
  expect(visits.filter(({ isResumption }) => isResumption).map(({ atNs }) => atNs)).toEqual([31e9]);
});
