import { expect, test } from 'vitest';
import { readEpisodeEntry, writeEpisodeEntry } from '../../harness/schedule/episodes/episode-syntax.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { milderEntries } from './simpler-schedule.ts';

const spec = defaultSpec('etcd', 'set', 1, 3);

test.each([
  ['stall n1 for 50 ms skip 2 in "*"', ['stall n1 for 50 ms in "*"', 'stall n1 for 25 ms skip 2 in "*"']],
  ['fail-call n1 n2 in "send"', ['fail-call n2 in "send"', 'fail-call n1 in "send"']],
  [
    'delay-connection n1>n2 50 % by 20 ms seed 1',
    ['delay-connection n1>n2 0 % by 20 ms seed 1', 'delay-connection n1>n2 50 % by 10 ms seed 1'],
  ],
  ['delay-connection n1>n2 0 % by 10 ms seed 1', []],
])('the milder forms of %s', (fault, expected) => {
  const milder = milderEntries(readEpisodeEntry(`at 1 s ${fault}`, spec)).map((each) => writeEpisodeEntry(each, spec));
  expect(milder).toEqual(expected.map((each) => `at 1 s ${each}`));
});
