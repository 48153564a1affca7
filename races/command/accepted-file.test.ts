import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { errorWith } from '../../dev/testing/error-with.ts';
import { sampleFinding, samplePair } from '../report/testing/sample-races.ts';
import { accepts, addAccepted, isAcceptedBy, readAccepted, staleEntries } from './accepted-file.ts';

const path = join(temporaryFolder(), 'accepted.yml');
const entry = { kind: 'state', requests: ['A', 'B'], places: ['log', 'order.total'], alsoWith: [['A', 'C']] };

test.for([
  [{ requests: ['B', 'A'] }, true],
  [{ requests: ['C', 'A'] }, true],
  [{ places: ['log.text'] }, true],
  [{ requests: ['A', 'A'] }, false],
  [{ requests: ['A'] }, false],
  [{ kind: 'reply' }, false],
  [{ places: ['login'] }, false],
  [{ places: ['order'] }, false],
  [{ places: ['log', 'payment'] }, false],
])('a difference with %j is accepted: %s', ([fields, expected]) => {
  expect(accepts(entry, { ...entry, ...fields })).toBe(expected);
});

test.for([
  '# note\n',
  'targets: # note\n',
  'targets:\n  shop:\n    accepted: [] # note\n',
  'targets:\n  shop:\n    accepted:\n      # note\n',
  '\ufefftargets:\r\n  other:\r\n    ignore: &all [log] # note\r\n  shop:\r\n    ignore: *all\r\n',
  'targets:\n  shop:\n    accepted:\n      # note\n      - { kind: crash, requests: [A] }\n',
])('adding to %j keeps what was there', (text) => {
  writeFileSync(path, text);
  const [before, other] = ['shop', 'other'].map((target) => readAccepted(path, target));
  const added = { ...entry, requests: ['POST /a/:id, [b]', 'true'], places: ['*', 'cache a: #b'] };
  addAccepted(path, 'shop', [added]);
  expect(readAccepted(path, 'shop')).toMatchObject({ ...before, entries: [...before.entries, added] });
  expect(readAccepted(path, 'other')).toEqual(other);
  expect(readFileSync(path, 'utf8')).toContain(text.includes('\r') ? '# note\r\n' : '# note\n');
});

test.for([
  ['a column of its table', { places: ['log.text'] }],
  ['a further success', { places: [] }],
  ['an action of its path', { requests: ['POST /api action=pay'] }],
])('only an entry that is not exact accepts %s', ([, fields]) => {
  const stored = { ...entry, requests: ['POST /api'] };
  expect([false, true].map((isExact) => accepts({ ...stored, isExact }, { ...stored, ...fields }))).toEqual([
    true,
    false,
  ]);
});

test('an entry that may have been written for a counted attempt accepts nothing until it is exact', () => {
  const state = { kind: 'state', requests: ['A', 'A'], places: ['docs.version'], alsoWith: [] };
  const crash = { ...state, kind: 'crash', requests: ['A'], places: ['cache hits.value', 'docs.version'] };
  const files = [[state], [state, crash], [{ ...state, isExact: true }, crash]];
  expect(files.map((entries) => isAcceptedBy(entries, state, { attemptCounters: ['cache hits'] }))).toEqual([
    true,
    false,
    true,
  ]);
});

test('a comment in Latin-1 is kept', () => {
  writeFileSync(path, '# Größe\ntargets:\n', 'latin1');
  addAccepted(path, 'shop', [entry]);
  expect(readFileSync(path, 'latin1')).toContain('# Größe\n');
});

test('UTF-16 is read', () => {
  writeFileSync(path, '\ufefftargets: { shop: { ignore: [log] } }', 'utf16le');
  expect(readAccepted(path, 'shop').ignore).toEqual(['log']);
});

test.for([
  ['ignored: [log]', 'did you mean ignore'],
  ['ignore: log', 'list'],
  ['ignore: [*.updated_at]', '"*.updated_at"'],
  ['accepted: [{ kind: data, requests: [A] }]', 'state, crash'],
  ['accepted: [{ kind: state }]', 'requests'],
  ['ignore: a: b', 'YAML'],
])('%s is refused with its line', ([line, mention]) => {
  writeFileSync(path, `targets:\n  shop:\n    ${line}\n`);
  expect(() => readAccepted(path, 'shop')).toThrow(errorWith('invalid-value', `${path}:3`, mention));
});

test.for([
  ['has passed', { pairs: [samplePair()] }, false, 1],
  ['is missing from a complete recording', { pairs: [] }, true, 1],
  ['is missing from a partial recording', { pairs: [] }, false, 0],
  ['still differs', { pairs: [samplePair({ status: 'accepted' })], accepted: [sampleFinding] }, true, 0],
  ['is partly tested', { pairs: [samplePair({ ordersLeftOut: 1 })] }, true, 0],
  ['is untested in one scenario', { pairs: [samplePair(), samplePair({ status: 'not-tested' })] }, true, 0],
])('stale entries if the pair %s', ([, search, isComplete, count]) => {
  expect(staleEntries([sampleFinding], { accepted: [], findings: [], ...search }, isComplete)).toHaveLength(count);
});

test('an accepted call does not cover another call of its service', () => {
  const [text, charge] = ['POST api.example.com/texts/*', 'POST api.example.com/charges'];
  writeFileSync(path, 'targets:\n');
  addAccepted(path, 'shop', [{ ...entry, calls: [text] }]);
  const [stored] = readAccepted(path, 'shop').entries;
  expect([[text], [text, charge]].map((calls) => accepts(stored, { ...entry, calls }))).toEqual([true, false]);
  expect(accepts(entry, { ...entry, calls: [charge] })).toBe(true);
});
