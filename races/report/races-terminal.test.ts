import { expect, test } from 'vitest';
import { rowCountOf } from '../../reports/terminal/screen.ts';
import { sampleCause } from '../../reports/testing/sample-application.ts';
import { Gaps, gapKinds } from '../model/gaps.ts';
import { renderRacesJunit } from './races-junit.ts';
import { renderRaceScreen, renderRacesScreen } from './races-screen.ts';
import { renderRace, renderRaces } from './races-terminal.ts';
import { sampleFinding, sampleStoredSearch } from './testing/sample-races.ts';

const terminal = { colours: false, columns: 100 };
const { results } = sampleStoredSearch();

test('the findings and the summary', () => {
  expect(renderRaces(results, terminal)).toMatchSnapshot();
});

const context = { longerSearch: 'ftest races bank --for 10m', rowsUsed: 8 };
const pass = { ...results, valid: true, reason: 'no finding', findings: [] };
const allGaps = Object.keys(gapKinds).reduce((gaps, code) => gaps.add(code, ['x'.repeat(900)]), new Gaps()).all;

test('the screen of a pass', () => {
  expect(renderRacesScreen(pass, terminal, context)).toMatchSnapshot();
});

test.for([
  ['a pass', pass, '[test-failed]'],
  ['a long problem', { ...pass, valid: 'unknown', problems: ['the test failed:\n'.repeat(200)] }, 'not tested ('],
  ['many findings', { ...results, findings: Array(100).fill(results.findings[0]) }, '[test-failed]'],
])('%s with every gap leaves room for the progress', ([, given, mention]) => {
  const text = renderRacesScreen({ ...given, gaps: allGaps }, terminal, context);
  expect(rowCountOf(text, terminal)).toBeLessThanOrEqual(32);
  expect(text).toContain(mention);
});

test('a finding with a long cause shares one screen with the summary', () => {
  const cause = { ...sampleCause, steps: Array(8).fill(sampleCause.steps).flat() };
  const finding = `\n${renderRaceScreen({ ...sampleFinding, cause }, terminal)}`;
  const rowsUsed = context.rowsUsed + rowCountOf(finding, terminal);
  const summary = renderRacesScreen({ ...results, gaps: allGaps }, terminal, { ...context, rowsUsed });
  expect(rowCountOf(`${finding}\n${summary}`, terminal)).toBeLessThanOrEqual(33);
  expect(summary).toMatch(/not tested \(\d+\).*\n {2}report .*\n {2}replay .*\n$/);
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
