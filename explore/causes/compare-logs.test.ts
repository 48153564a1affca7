import { expect, test } from 'vitest';
import { compareLogs } from './compare-logs.ts';

const runWith = (...lines) => ({
  faults: [{ at: 1e9 }],
  steps: lines.map((text, index) => ({ kind: 'log', from: 'n1', sentNs: index * 1e9, text })),
});
const failing = runWith('listening for the clients', 'reading the old log', 'dropping a torn entry');
const linesOf = (passing, others = []) =>
  compareLogs(failing, { passing, failing: others }).lines.map(({ text }) => text);

test('a line is unusual if it follows the fault, and no passing run has it', () => {
  expect(compareLogs(failing, { passing: [runWith(), runWith('reading the old log')], failing: [] })).toEqual({
    passingRuns: 2,
    lines: [{ node: 'n1', atNs: 2e9, text: 'dropping a torn entry' }],
  });
  expect(linesOf([runWith(), failing])).toEqual([]);
});

test('a line that another failing run lacks is left out, unless no line would remain', () => {
  expect(linesOf([runWith()], [failing, runWith('dropping a torn entry')])).toEqual(['dropping a torn entry']);
  expect(linesOf([runWith()], [runWith()])).toEqual(['reading the old log', 'dropping a torn entry']);
});

test('there is no comparison without a passing run', () => {
  expect(compareLogs(failing, { passing: [], failing: [runWith()] })).toBeUndefined();
});

test('removals that no passing run has are listed once, renames first if there are too many', () => {
  const files = (...texts) => texts.map((text, i) => ({ kind: 'file', from: 'n1', sentNs: 2e9 + i, text }));
  const steps = files(
    'unlink /log.1',
    'fsync /a',
    'unlink /a',
    'unlink /a',
    'unlink /b',
    'unlink /c',
    'rename /d to /e',
  );
  const { fileOperations } = compareLogs(
    { ...failing, steps },
    { passing: [{ steps: files('unlink /log.2') }], failing: [] },
  );
  expect(fileOperations.map(({ text }) => text)).toEqual(['unlink /a', 'unlink /b', 'rename /d to /e']);
});

test("a removal comes with its node's last line, if that is recent", () => {
  const steps = [
    ['log', 'n2', 2000, 'became the leader'],
    ['log', 'n1', 2001, 'following the leader'],
    ['file', 'n2', 2002, 'unlink /a'],
    ['file', 'n2', 2003, 'unlink /b'],
    ['file', 'n1', 3000, 'unlink /c'],
  ].map(([kind, from, ms, text]) => ({ kind, from, sentNs: ms * 1e6, text }));
  const precedingLinesWith = (usual) =>
    compareLogs({ ...failing, steps }, { passing: [{ steps: usual }], failing: [] }).precedingLines;
  expect(precedingLinesWith(steps.slice(0, 2))).toEqual([{ node: 'n2', atNs: 2e9, text: 'became the leader' }]);
  expect(precedingLinesWith([])).toBeUndefined();
});
