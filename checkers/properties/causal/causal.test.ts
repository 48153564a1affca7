import { describe, expect, test } from 'vitest';
import { seeds } from '../../../dev/testing/cases.ts';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { randomStream } from '../../../harness/support/random.ts';
import { History } from '../../../history/history.ts';
import { parseHistory } from '../../../history/read.ts';
import { explainedBy } from '../../explained.ts';
import { unknownValue } from '../../models/initial-values.ts';
import { plainOps } from '../testing/random-histories.ts';
import { checkCausal } from './causal.ts';

/** One process per argument: `wx1` writes 1 to x, `rx1` reads it, `rx` reads nil, `cx12` is a cas, and `?` crashes. */
function sessions(...processes) {
  const ops = processes.flatMap((text, process) =>
    text.split(' ').flatMap((word) => {
      const [, letter, key, first, second, crashes] = /^([rwc])(\w)(\d)?(\d)?(\?)?$/.exec(word);
      const f = { r: 'read', w: 'write', c: 'cas' }[letter];
      const value = f === 'cas' ? [Number(first), Number(second)] : first === undefined ? null : Number(first);
      return [
        { process, type: 'invoke', f, key, value: f === 'read' ? null : value },
        { process, type: crashes ? 'info' : 'ok', f, key, value },
      ];
    }),
  );
  return History.from(ops.map((op, index) => ({ ...op, index, time: index * 1e9 })));
}

describe('the causal checker', () => {
  test.each([
    ['concurrent writes seen in two orders', true, ['wx1', 'wx2', 'rx1 rx2', 'rx2 rx1']],
    ['each writer ordering its own write first', true, ['wx1 rx2', 'wx2 rx1']],
    ['a long fork', true, ['wx1', 'wy1', 'rx1 ry', 'ry1 rx']],
    ['a read of a write that comes later in real time', true, ['rx1', 'wx1']],
    ['a crashed write that takes effect late', true, ['wx5?', 'wx1 wx2 rx2 rx5 rx5']],
    ['a crashed cas that nobody observed', true, ['wx1 wx2 cx13?', 'rx2']],
    ['a message passed across keys', false, ['wx1 wy2', 'ry2 rx']],
    ['a dependency through a third process', false, ['wx1', 'rx1 wy1', 'ry1 wz1', 'rz1 rx']],
    ['a process that forgets its own write', false, ['wx1 wx2 rx1', 'rx2']],
    ['a process that loses its only write', false, ['wx1 rx']],
    ['a process that changes its mind', false, ['wx1', 'wx2 rx1 rx2']],
    ['an order of writes that implies a missed write', false, ['wz1 wx1 wy1', 'wx2 rz ry1 rx2']],
    ['a cycle of reads and writes', false, ['rx1 wy1', 'ry1 wx1']],
    ['a read of a value that was never written', false, ['wx1 rx3']],
    ['an observed crashed cas from an overwritten value', false, ['wx1 wx2 cx13?', 'rx3']],
    ['a repeated value that one choice explains', true, ['wx1 wx2 wx1', 'rx2 rx1']],
    ['a repeated value that no choice explains', false, ['wx1 wx1 wx2', 'rx2 rx1']],
  ])('%s: valid is %s', (_, valid, processes) => {
    expect(checkCausal(sessions(...processes)).valid).toBe(valid);
  });

  test('explains a violation by the chain of ops that leads to the read', () => {
    expect(checkCausal(sessions('wx1 wz1 wy2', 'rz ry2 ry2 rx')).failure).toEqual({
      key: 'x',
      conflict: [0, 4, 10, 12],
      ...explainedBy([
        mentioning('Process 0', 'wrote 1', 'key "x"', '1 s', 'wrote 2', 'key "y"', '5 s'),
        mentioning('Process 1', 'read 2', 'key "y"', '11 s', 'of 2', 'process 0', '5 s'),
        mentioning('Process 1', 'read 2', 'key "y"', '11 s', 'read nil', 'key "x"', '13 s'),
        mentioning('Process 1', 'read nil', 'key "x"', '13 s', 'of 1', 'process 0', '1 s'),
      ]),
    });
  });

  test('is unknown if repeated values leave too many choices', () => {
    const verdict = checkCausal(sessions(`${'wx1 '.repeat(9)}wx2`, `${'rx1 '.repeat(9)}rx2 rx1`));
    expect(verdict).toMatchObject({ valid: 'unknown', reason: expect.stringContaining('distinct values') });
  });

  test('treats nil and 0 as initial values by default', () => {
    expect(checkCausal(sessions('rx0 rx wx1 rx1')).valid).toBe(true);
    expect(checkCausal(sessions('rx0'), { initial: null })).toMatchObject({ valid: false, failure: { firstValue: 0 } });
    expect(checkCausal(sessions('rx7 ry8'), { initial: { x: 7, y: 8 } }).valid).toBe(true);
    expect(checkCausal(sessions('rx7 ry8 wy8'), { initial: unknownValue }).valid).toBe(true);
    expect(checkCausal(sessions('rx7', 'rx8'), { initial: unknownValue }).valid).toBe(false);
    expect(checkCausal(sessions('wx1 rx rx1'), { nilReadIsUnknown: true }).valid).toBe(true);
  });

  test("follows Jepsen's links across processes", () => {
    const linked = (process, value, link) =>
      parseHistory(
        Buffer.from(`{:process 0 :type :invoke :f :write :value 1}
          {:process 0 :type :ok :f :write :value 1 :position 7 :link :init}
          {:process ${process} :type :invoke :f :read :value nil}
          {:process ${process} :type :ok :f :read :value ${value} :position 8 :link ${link}}`),
      );
    expect(checkCausal(linked(1, 1, 7)).valid).toBe(true);
    expect(checkCausal(linked(1, 0, ':init')).valid).toBe(true);
    expect(checkCausal(linked(1, 0, 7))).toMatchObject({ valid: false, findings: [{ kind: 'not-causal' }] });
    expect(checkCausal(linked(0, 1, 5))).toMatchObject({ valid: false, findings: [{ kind: 'broken-link' }] });
  });

  test.each([
    ['distinct', 1000],
    ['repeated', 3],
  ])('agrees with the definition on histories with %s values', (_, values) => {
    const counts = { true: 0, false: 0, unknown: 0 };
    for (const seed of seeds(200)) {
      const history = replicatedHistory(randomStream(seed, 'causal'), values);
      const { valid, failure } = checkCausal(history, { initial: null });
      counts[valid]++;
      if (valid === 'unknown') continue;
      const ops = plainOps(history);
      expect(valid, `seed ${seed}`).toBe(isCausalMemory(ops));
      if (failure === undefined || values === 3) continue;
      // The ops that the explanation names are a violation by themselves.
      expect(
        isCausalMemory(ops.filter(({ began: startLine }) => failure.conflict.includes(startLine))),
        `seed ${seed}`,
      ).toBe(false);
    }
    expect(Math.min(counts.true, counts.false)).toBeGreaterThan(seeds(200).length / 10);
    expect(counts.unknown).toBeLessThan(seeds(200).length / 10);
  });
});

/** Each process has a replica that receives writes in causal order, except that a few reads return any earlier value. */
function replicatedHistory(random, values) {
  const replicas = Array.from({ length: random.between(2, 4) }, (_, process) => ({ process, log: [] }));
  const keys = random.between(1, 3);
  const writes = [];
  const ops = [];
  for (let step = random.between(4, values === 3 ? 9 : 16); step > 0; step--) {
    const replica = random.pick(replicas);
    const donor = random.pick(replicas).log;
    replica.log.push(...donor.slice(0, random.below(donor.length + 1)).filter((w) => !replica.log.includes(w)));
    const key = random.below(keys);
    const seen = (random.chance(1, 3) ? random.shuffle(writes).slice(1) : replica.log).filter((w) => w.key === key);
    const found = seen.at(-1)?.value ?? null;
    const f = random.pick(['read', 'read', 'read', 'read', 'write', 'write', 'write', 'cas']);
    const type = random.pick(['ok', 'ok', 'ok', 'ok', 'ok', 'ok', 'ok', 'ok', 'info', 'fail']);
    const write = { key, value: 1 + (writes.length % values) };
    const value = f === 'read' ? found : f === 'write' ? write.value : [found, write.value];
    if (f !== 'read') writes.push(write);
    if (f !== 'read' && type !== 'fail') replica.log.push(write);
    const { process } = replica;
    ops.push({ process, type: 'invoke', f, key, value: f === 'read' ? null : value }, { process, type, f, key, value });
    if (type === 'info') replica.process += replicas.length;
  }
  return History.from(ops.map((op, index) => ({ ...op, index, time: index })));
}

/** Tries every outcome of the crashed ops and every source of each read, then searches a view for each process. */
function isCausalMemory(ops, happened = []) {
  const [op, ...rest] = ops;
  if (op === undefined) return hasSources(happened, []);
  const { f, key, process, input, output, ends } = op;
  const read = f === 'write' ? [] : [{ key, process, isRead: true, value: f === 'cas' ? input[0] : output }];
  const write = f === 'read' ? [] : [{ key, process, isRead: false, value: f === 'cas' ? input[1] : input }];
  if (ends !== 'ok' && isCausalMemory(rest, happened)) return true;
  if (ends === 'fail' || (ends === 'info' && f === 'read')) return false;
  return isCausalMemory(rest, [...happened, ...read, ...write]);
}

function hasSources(events, sources) {
  const event = events[sources.length];
  if (event === undefined) return events.every(({ process }) => hasView(events, sources, process));
  if (!event.isRead || event.value === null) return hasSources(events, [...sources, -1]);
  return events.some(
    ({ isRead, key, value }, i) =>
      !isRead && key === event.key && value === event.value && hasSources(events, [...sources, i]),
  );
}

function hasView(events, sources, viewer) {
  const tried = new Set();
  const extend = (placed, latest) => {
    if (placed.every(Boolean)) return true;
    const state = JSON.stringify([placed, latest]);
    if (tried.has(state)) return false;
    tried.add(state);
    return events.some(({ process, key, isRead }, i) => {
      if (placed[i] || placed[sources[i]] === false) return false;
      if (events.some((other, j) => j < i && other.process === process && !placed[j])) return false;
      if (isRead && process === viewer && (latest[key] ?? -1) !== sources[i]) return false;
      return extend(placed.with(i, true), isRead ? latest : { ...latest, [key]: i });
    });
  };
  return extend(
    events.map(() => false),
    {},
  );
}
