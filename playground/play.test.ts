import { describe, expect, test } from 'vitest';
import { defaultSpec } from '../harness/spec/spec.ts';
import { ClusterReader } from './cluster.ts';
import { describeTapeEvent } from './event-text.ts';
import { Play } from './play.ts';
import { summarizeJson } from './view/json-summary.ts';

const spec = { ...defaultSpec('raft', 'register', 4, 3), timeLimitMs: 6000, bug: 'stale-read' };
const schedule = { file: '', faults: ['at 2 s isolate the leader'], options: [] };

async function firstViolation() {
  for (let seed = 1; seed <= 20; seed++) {
    const play = await Play.open({ ...spec, seed, schedule });
    if (play.violation !== undefined) return play;
  }
  throw new Error('no seed from 1 to 20 has a stale read');
}

const play = await firstViolation();

describe('a run with a violation', () => {
  test('opens at the event that completes the violation', () => {
    expect(play.cursor).toBe(play.violation.at);
    expect(play.violation.headline.line).toMatch(/^Stale read on n\d/);
    expect(play.violation.conflictingOps.size).toBeGreaterThan(1);
    expect(play.events[play.cursor]).toMatchObject({ is: 'line', op: { type: 'ok', f: 'read' } });
    expect(describeTapeEvent(play.events[play.cursor], play.tape)).toMatch(/^Process \d+'s request to n\d .* returns /);
  });

  test('has the same cluster state whether seeking forward or backward', () => {
    const reader = new ClusterReader(play.tape);
    const places = [0, 1, 400, 399, play.violation.at, 7, play.events.length - 1];
    for (const place of places) expect(reader.at(place)).toEqual(new ClusterReader(play.tape).at(place));
    const { nodes, cut } = reader.at(play.violation.at);
    expect(nodes.filter(({ status: now }) => now.primary)).toHaveLength(2);
    expect(cut).toHaveLength(4);
    expect(nodes.every(({ storage: written }) => written.logs.get('log').entries.length > 10)).toBe(true);
  });
});

describe('a change', () => {
  test('preserves earlier events and adds to the blocked links', async () => {
    play.cursor = play.next('fault', -1);
    const other = play.tape.test.nodeIds.filter(
      (id) => !play.cluster.cut.every(({ from, to }) => [from, to].includes(id)),
    );
    const link = { from: other[0], to: other[1] };
    const changed = await play.setBlocked([link], true);
    expect(changed.cluster.cut).toHaveLength(5);
    const lines = ({ tape }, ns) => [...tape.history.ops()].filter(({ time }) => time <= ns);
    expect(lines(changed, play.atNs)).toEqual(lines(play, play.atNs));
    expect((await changed.setBlocked([link], false)).cluster.cut).toHaveLength(4);
    const { tape } = await changed.without(changed.changes[0]);
    expect([...tape.history.ops()]).toEqual([...play.tape.history.ops()]);
  });

  test('is rejected after healing starts', () => {
    expect(play.readOnlyReason).toBeUndefined();
    play.cursor = play.events.length - 1;
    expect(play.readOnlyReason).toContain('healing');
  });
});

test('a valid run has no violation point', async () => {
  const { violation, tape } = await Play.open({ ...defaultSpec('echo', 'echo', 1, 2), timeLimitMs: 500 });
  expect([violation, tape.results.valid]).toEqual([undefined, true]);
});

test.each([
  [
    { term: 2, command: { id: 3, request: { type: 'write', key: 5, value: 'x', msg_id: 9 } } },
    'term 2: write key 5 value "x"',
  ],
  [{ term: 2, votedFor: null }, 'term 2 votedFor null'],
  [[1, 2], '[1,2]'],
  ['a\u202eb', '"a\ufffdb"'],
])('summarizes %j', (json, words) => {
  expect(summarizeJson(json)).toBe(words);
});
