import { expect, test } from 'vitest';
import { History } from '../../history/history.ts';
import { sampleRun } from '../testing/sample.ts';
import { describeValidRun } from './valid-run.ts';

const { results } = sampleRun();
const value = { f: 'kill', nodes: ['n1'] };
const history = History.from(
  [0, 1].map((index) => ({ index, time: 5e9 + index, process: 'nemesis', type: 'info', f: 'kill', value })),
);
const describeWith = (changed) => describeValidRun({ ...results, nodeChanges: [], ...changed }, history);
const change = (s, node, role) => ({ time: s * 1e9, node, role, term: s, primary: role === 'leader' });

test('names the property, the faults, and the kinds of fault that were not injected', () => {
  expect(describeWith({})).toEqual({
    line: 'Linearizable across 4 partitions and 2 kills, 600 ops',
    untested: ['Not tested: packet faults, pauses, clock faults, and disk faults.'],
  });
  expect(describeWith({ faults: {} }).line).toBe('Linearizable without faults, 600 ops');
});

test('counts a leader change only if another node takes over after the first fault', () => {
  const nodeChanges = [
    ...['n1', 'n2'].map((node) => change(0, node, 'follower')),
    change(1, 'n2', 'leader'),
    change(2, 'n2', 'follower'),
    change(3, 'n1', 'leader'),
    change(6, 'n1', 'down'),
    change(7, 'n2', 'leader'),
    change(8, 'n2', 'paused'),
    change(9, 'n2', 'leader'),
    change(10, 'n2', 'follower'),
    change(11, 'n2', 'leader'),
  ];
  expect(describeWith({ nodeChanges }).line).toContain(' 1 leader change,');
  expect(describeWith({ nodeChanges: [change(0, 'n3', 'leader'), ...nodeChanges] }).line).not.toContain('leader');
});

test('claims no property for a custom checker or for tolerated losses', () => {
  expect(describeWith({ checkers: { seats: { valid: true }, stats: { valid: true } } }).line).toMatch(/^The seats /);
  expect(describeWith({ checkers: { set: { valid: true, lostCount: 3 } } }).line).toMatch(/^The set /);
});

test('claims only what a built-in checker has counted', () => {
  const lineOf = (name, fields) => describeWith({ checkers: { [name]: { valid: true, ...fields } } }).line;
  expect(lineOf('counter', {})).toMatch(/^The counter /);
  expect(lineOf('counter', { keys: 2, untestedKeys: 0 })).toMatch(/^Counts /);
  expect(lineOf('bank', { errorCount: 0 })).toMatch(/^Total /);
  expect(lineOf('total-queue', { lostCount: 0, missingCount: 2 })).toMatch(/^The total-queue /);
});

test('an any-order run has tested crashes only if a node crashed', () => {
  const untestedWith = (nodeChanges) => describeWith({ faults: { 'any-order': 1 }, nodeChanges }).untested[0];
  expect(untestedWith([])).toContain('crashes');
  expect(untestedWith([change(1, 'n1', 'down')])).not.toContain('crashes');
});
