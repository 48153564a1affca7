import { expect, test } from 'vitest';
import { errorWith } from '../../dev/testing/error-with.ts';
import { kindOfFinding } from '../../engine/searches/finding-file.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { formatSuiteFinding, readSuiteFinding } from './finding-file.ts';

const place = { function: 'raft.(*Raft).apply', file: 'raft.go', line: 7, position: 'before a select' };
const kept = {
  suite: 'go test ./...',
  test: { program: '.', name: '1e3' },
  build: '1234e5',
  digest: '0001',
  variation: {
    seed: 5,
    stalls: [
      { place, afterMs: 2.5, skip: 1, count: 2, timeMs: 0.125 },
      { place: { function: 'main', position: 'at its entry' }, skip: 0, count: 1, timeMs: 4 },
      { place, until: { place: { ...place, line: 9 }, skip: 3 }, skip: 0, count: 1, timeMs: 8 },
    ],
    delays: { diskMs: 2 },
  },
  settings: {
    dayMs: Date.UTC(2027, 0, 31),
    limitMs: 60_000,
    callsMax: 200_000,
    inheritsEnvironment: true,
    yieldAt: ['0x10'],
  },
};
const text = formatSuiteFinding(kept, 'TestA fails');
const fileWith = (content) => `${folderWith({ 'a.yaml': content })}/a.yaml`;

test('a finding reads as it was written, even if Windows has saved it', () => {
  for (const file of [fileWith(text), fileWith(`\ufeff${text.replaceAll('\n', '\r\n')}`)]) {
    expect(kindOfFinding(file)?.findingKey).toBe('suite');
    expect(readSuiteFinding(file)).toEqual(kept);
  }
});

test.each([
  ['version: 1', 'version: 2', 'newer'],
  ['timeMs: 4', 'timeMs: -4', '-4'],
  ['timeMs: 8', 'timeMs: 8\n    afterMs: 1', 'remove afterMs'],
  ['day: 2027-01-31', 'day: soon', 'date'],
])('a finding with %s changed to %s is refused by its line', (before, after, word) => {
  const file = fileWith(text.replace(before, after));
  expect(() => readSuiteFinding(file)).toThrow(errorWith('invalid-value', 'a.yaml:', word));
});
