import { expect, test } from 'vitest';
import { History } from '../../history/history.ts';
import { checkTerms } from './raft-terms.ts';

/**
 * Checks a sequence of events. `1F5` is a poll of n1 as a follower in term 5, and `1L5` as the leader. `1:kill` is a
 * fault on n1, after which it restarts. Returns the names of the violations, and then one `warning` for each warning.
 */
function check(text: string, guarantees = []) {
  const [polls, faults, incarnations] = [[], [], {}];
  for (const [time, [id, kind, ...rest]] of text.split(' ').entries()) {
    const [node, detail] = [`n${id}`, rest.join('')];
    if (kind === ':') {
      incarnations[node] = time;
      const value = detail === 'remove' ? { node } : { nodes: [node] };
      faults.push(...[0, 1].map(() => ({ time, process: 'nemesis', type: 'info', f: detail, value })));
    } else
      polls.push({ time, node, term: Number(detail), primary: kind === 'L', incarnation: incarnations[node] ?? 0 });
  }
  const { broken, warnings } = checkTerms(
    polls,
    History.from(faults.map((op, index) => ({ ...op, index }))),
    guarantees,
  );
  return [...broken.map(({ name }) => name), ...warnings.map(() => 'warning')];
}

test.each([
  ['elections', '1L1 2F1 1L1 2L2 1L1 2L2 1F2', []],
  ['a fall within an incarnation', '1F3 1F2', ['monotonic-terms']],
  ['a node without a term', '1L3 1L3 1F0 1:kill 1F0 1F3', []],
  ['two leaders at different times', '1L2 1L2 1F2 2L2 2L2', ['election-safety']],
  ['an old role with a new term in one poll', '1L1 1L1 2L2 2L2 1L2 1F2', []],
  ['two leaders after a removal', '3:remove 1L2 1L2 2L2 2L2', ['election-safety']],
  ["two leaders after a voter's files were damaged", '3:truncate 1L2 1L2 2L2 2L2', ['warning']],
  ["the loss of a candidate's term", '1L2 1L2 1F3 1:kill 1F2', ['warning']],
  ["the loss of a leader's term", '1L2 1L2 1F3 1:kill 1F1', ['durable-terms']],
  ["the loss of a leader's term in a power failure", '1L2 1L2 1:lose-unfsynced 1F1', ['durable-terms']],
  ['the loss of a term that one poll showed as led', '1L1 1L2 1:kill 1F1', ['warning']],
  ['a fall after damage', '1L2 1L2 1:bitflip 1F1', ['warning']],
  [
    'a fall after damage to another node, or before damage',
    '1L2 1L2 2:bitflip 1:kill 1F1 1:bitflip',
    ['durable-terms'],
  ],
  ['a node that rejoins', '1L2 1L2 1:remove 1F1', []],
])('%s', (_, events, expected) => {
  expect(check(events)).toEqual(expected);
});

test('a power failure may lose a term if the target does not sync', () => {
  const events = '1L2 1L2 1:lose-unfsynced 1F1';
  expect(check(events, [{ property: 'set', under: ['kill'] }])).toEqual(['warning']);
  expect(check(events, [{ property: 'set', under: 'never' }])).toEqual(['durable-terms']);
});
