import { expect, test } from 'vitest';
import { renderRacesJunit } from './races-junit.ts';
import { renderRace, renderRaces } from './races-terminal.ts';
import { sampleFinding, sampleStoredSearch } from './testing/sample-races.ts';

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

test('of many findings, only those with strong evidence are shown in full, and each other has one line', () => {
  const findingOf = (symptom) => ({ ...results.findings[0], symptom, places: ['a_table_with_a_long_name'.repeat(4)] });
  const findings = ['later-failure', 'duplicate', ...Array(40).fill('history'), 'double-deletion'].map(findingOf);
  const text = renderRaces({ ...results, findings }, terminal);
  expect(text.match(/sent twice at once/g)).toHaveLength(2);
  expect(text).toMatch(/a log differs\n(?: +\d+\. state .*\n){40} {2}The same rows are deleted twice\n {2}43\. /);
});
