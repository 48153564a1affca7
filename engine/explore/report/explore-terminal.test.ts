import { expect, test } from 'vitest';
import { rowCountOf } from '../../../reports/terminal/screen.ts';
import { renderSearchFooter, renderSearchScreen } from './explore-terminal.ts';
import { sampleExploration, sampleFinding } from './testing/sample-exploration.ts';

const terminal = { columns: 120, colours: false };
const paths = { path: 'store/kv-explore/1', report: 'store/kv-explore/1/index.html' };
const screenOf = (changes, text) =>
  renderSearchScreen(sampleExploration({ ...paths, ...changes }, text).results, terminal, 'ftest explore --for 10m');

test('a pass has its verdict, its limits, its report, and one command', () => {
  expect(screenOf({})).toMatchSnapshot();
});

test('an inconclusive search gives the command of the run that was set aside', () => {
  const commands = screenOf({ valid: 'unknown', reason: 'a read had an unknown reply' }).match(/ftest .*/g);
  expect(commands).toEqual(['ftest kv --seed 4']);
});

test('many long entries still fit on a screen, with the remedies of the first ones', () => {
  const text = 'long \u001b[31m text '.repeat(200);
  const screen = screenOf({ warnings: Array(50).fill(text) }, text);
  expect(rowCountOf(screen, terminal)).toBeLessThanOrEqual(32);
  expect(screen.replace(/\s+/g, ' ')).toMatch(/Add "refusal: TEXT".* more in the report.* Election/);
  expect(screen).not.toContain('\u001b');
});

test('the findings that were not shrunk are named after the last finding, or listed with --keep-going', () => {
  const changes = { ...paths, valid: false, findings: [sampleFinding(), { ...sampleFinding(), isUnshrunk: true }] };
  expect(renderSearchFooter(sampleExploration(changes).results, terminal)).toMatchSnapshot();
  expect(screenOf(changes)).toContain('(not shrunk, store/kv-set-kill/1-2)');
});
