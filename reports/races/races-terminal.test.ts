import { expect, test } from 'vitest';
import { sampleFinding, sampleStoredSearch } from '../testing/sample-races.ts';
import { renderRacesJunit } from './races-junit.ts';
import { renderRace, renderRaces } from './races-terminal.ts';

const terminal = { colours: false, columns: 100 };
const { results } = sampleStoredSearch();

test('the findings and the summary', () => {
  expect(renderRaces(results, terminal)).toMatchSnapshot();
});

test('a finding fits in 30 lines, and keeps its explanation', () => {
  const details = Array.from({ length: 50 }, (_, i) => ({ subject: `t${i}`, text: `\u001b[2J ${'x'.repeat(300)}` }));
  const lines = renderRace({ ...sampleFinding, details }, terminal)
    .trimEnd()
    .split('\n');
  expect(lines).toHaveLength(30);
  expect(lines.filter((line) => line.length > 100 || line.includes('\u001b'))).toEqual([]);
  expect(lines.at(-1)).toContain(sampleFinding.explanation[0]);
});

test('JUnit fails a finding, skips an incomplete pair, and has an error for an inconclusive search', () => {
  expect(renderRacesJunit(results)).toContain('tests="7" failures="1" errors="0" skipped="4"');
  const listed = { ...results.findings[0], fails: false };
  const xml = renderRacesJunit({ ...results, findings: [listed, listed], problems: ['the <test> failed'] });
  expect(xml).toContain('failures="0" errors="1"');
  expect(xml).toContain('twice (2)"');
  expect(xml).not.toContain('<test>');
});
