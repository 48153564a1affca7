import { expect, test } from 'vitest';
import { renderExploreJunit } from './explore-junit.ts';
import { describeLimit, headlineOf, setAsideBy, untestedBy } from './search-claims.ts';
import { sampleExploration, sampleFinding } from './testing/sample-exploration.ts';

const { results } = sampleExploration();

test('the headline of a pass counts only the runs with a verdict, and says if they had no faults', () => {
  const headlineWith = (changes) => headlineOf({ ...results, progress: { ...results.progress, ...changes } });
  expect(headlineWith({ unknown: 0 })).toBe('no violation found in 40 runs');
  expect(headlineWith({ limits: 2 })).toBe('no violation found in 37 conclusive runs');
  expect(headlineWith({ unknown: 0, faults: {} })).toBe('no violation found in 40 runs without faults');
});

test('lists what was set aside and what was not tested, with the remedies', () => {
  expect([setAsideBy(results), untestedBy(results)].map((limits) => limits.map(describeLimit))).toMatchSnapshot();
});

test('nodes that never exchanged data come before everything else that was not tested', () => {
  expect(untestedBy({ ...results, observations: { peerPorts: [] } })[0].text).toContain('no data to each other');
});

test.each([
  [{}, 'tests="1" failures="0" errors="0"'],
  [{ valid: 'unknown', reason: 'interrupted' }, 'tests="1" failures="0" errors="1"'],
  [{ valid: false, findings: [sampleFinding()] }, 'tests="2" failures="2" errors="0"'],
])('JUnit has the verdict %#', (changes, counts) => {
  expect(renderExploreJunit(sampleExploration(changes))).toContain(counts);
});
