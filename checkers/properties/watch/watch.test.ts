import { describe, expect, test } from 'vitest';
import { numRuns } from '../../../dev/testing/cases.ts';
import { check as checkRecorded } from '../../../engine/check/check.ts';
import { randomStream } from '../../../harness/support/random.ts';
import { History } from '../../../history/history.ts';
import { parseHistory } from '../../../history/read.ts';
import { watch } from './watch.ts';

/** Builds a sequential history from `[process, f, argument, type, fields of the result, error]`. */
const historyOf = (calls) =>
  History.from(
    calls
      .flatMap(([process, f, value, type = 'ok', result = {}, error]) => [
        { process, type: 'invoke', f, value },
        { process, type, f, value: { ...value, ...result }, error },
      ])
      .map((op, index) => ({ ...op, index, time: index })),
  );

const kindsOf = ({ valid, findings }) => (valid === false ? [...new Set(findings.map(({ kind }) => kind))] : valid);

describe('the watch workload', () => {
  const write = (revision, ...changes) => [0, 'change', { changes }, 'ok', { revision }];
  const writes = [write(2, [0, 1]), write(3, [0, null], [1, 2]), write(4, [0, 3])];
  const [two, three, four] = writes.map(([, , { changes }, , { revision }]) => ({
    events: changes.map((change) => [revision, ...change]),
  }));
  const open = (request) => [1, 'watch', { id: 0, key: null, from: 2, ...request }, 'ok', { revision: 2 }];
  const poll = (...responses) => [1, 'poll', { id: 0 }, 'ok', { responses }];
  const check = (...calls) => kindsOf(watch.check(historyOf([...writes, ...calls])));
  const [deleted, put] = three.events.map((event) => ({ events: [event] }));

  test.each([
    ['all events', {}, [two, three, { progress: 3 }, four], true],
    ['a lagging watch', {}, [two], true],
    ['a watch from the current revision', { from: null }, [three], true],
    ['a watch that starts just before the current revision', { from: null }, [two, three], true],
    ['a watch of one key', { key: 1 }, [put, { progress: 4 }], true],
    ['a cancellation', {}, [two, { compacted: 4 }], true],
    ['no event', {}, [{ compacted: 4 }], 'unknown'],
    ['a gap', {}, [two, four], ['skipped']],
    ['a silent start after a compaction', {}, [four], ['skipped']],
    ['a lost delete at the first revision', { from: 3 }, [put, four], ['skipped']],
    ['a gap after the current revision', { from: null }, [four], ['skipped']],
    ['a replay', {}, [two, three, two], ['duplicate']],
    ['swapped events', {}, [three, two], ['reordered']],
    ['an event before a future start', { from: 4 }, [three, four], ['unrequested']],
    ['a split revision', {}, [two, deleted, put], ['split-revision']],
    ['progress ahead of its events', {}, [{ progress: 3 }, two], ['wrong-progress']],
    ['progress that goes back', {}, [two, three, { progress: 2 }], ['wrong-progress']],
    ['a cancellation at the start revision', { from: 3 }, [{ compacted: 3 }], ['wrongly-compacted']],
    ['a value that nobody wrote', { from: 5 }, [{ events: [[5, 0, 9]] }], ['unexpected']],
  ])('%s', (_, request, responses, expected) => {
    expect(check(open(request), poll(...responses))).toEqual(expected);
  });

  test('an event may come from a write that timed out, but not from one that failed', () => {
    const after = (type) =>
      check([2, 'change', { changes: [[0, 9]] }, type], open({ from: 5 }), poll({ events: [[5, 0, 9]] }));
    expect([after('info'), after('fail')]).toEqual([true, ['unexpected']]);
  });

  test('is recognized in a recorded history', () => {
    expect(kindsOf(checkRecorded(historyOf([...writes, open({}), poll(two, four)])))).toEqual(['skipped']);
  });

  test('two writes cannot have one revision', () => {
    expect(check(write(4, [1, 9]))).toEqual(['revision-reused']);
  });

  test('a failed poll ends the check of its watch, and a last poll that times out gives unknown', () => {
    const timedOut = (request) => [1, 'poll', { id: 0, ...request }, 'fail', {}, 'timeout'];
    expect(check(open({}), poll(two), timedOut({}), poll(four))).toBe(true);
    expect(check(open({}), poll(two), timedOut({ until: 4 }))).toBe('unknown');
  });

  test('agrees with a search over all outcomes of the writes that timed out', () => {
    const counts = { true: 0, false: 0, missed: 0 };
    for (let seed = 0; seed < 5 * numRuns; seed++) {
      const scenario = scenarioOf(randomStream(seed, 'watch'));
      const expected = isPossible(scenario);
      const { valid } = watch.check(
        historyOf([
          ...scenario.writes.map(({ type, asked, changes, revision }, i) => [
            10 + i,
            'change',
            { changes: asked },
            type,
            type === 'ok' ? { changes, revision } : {},
          ]),
          ...scenario.watches.flatMap(({ key, from, responses }) => [open({ key, from }), poll(...responses)]),
        ]),
      );
      if (expected) expect(valid, `seed ${seed}`).not.toBe(false);
      else if (valid !== false) counts.missed++;
      counts[expected]++;
    }
    expect(Math.min(counts.true, counts.false)).toBeGreaterThan(numRuns);
    // The checker does not choose among several such writes that explain one delete. The default cases have no miss.
    expect(counts.missed).toBeLessThanOrEqual(counts.false / 1000);
  });
});

const lastRevision = 7;

/** Simulates a store and its watches, and then damages a stream in most cases. */
function scenarioOf(random) {
  const present = new Set();
  const log = [];
  let [revision, unknown] = [1, 0];
  const writes = Array.from({ length: 5 }, (_, i) => {
    const keys = random.shuffle([0, 1]).slice(0, random.between(1, 2));
    const asked = keys.map((key) => [key, random.chance(1, 3) ? null : 10 * i + key]);
    const type = random.chance(1, 3) && unknown++ < 2 ? 'info' : random.chance(1, 8) ? 'fail' : 'ok';
    const happens = type === 'ok' || (type === 'info' && random.chance(2, 3));
    const changes = happens
      ? asked.filter(([key, value]) => (value === null ? present.delete(key) : present.add(key)))
      : [];
    if (changes.length > 0) revision++;
    log.push(...changes.map((change) => [revision, ...change]));
    return { type, asked, changes, revision };
  });
  const watches = Array.from({ length: random.between(1, 3) }, () => {
    const [key, from] = [random.pick([null, null, 0, 1]), random.between(1, 4)];
    const responses = [];
    for (let at = from, end = revision - random.below(2); at <= end; at++) {
      const events = log.filter((event) => event[0] === at && (key === null || event[1] === key));
      if (events.length > 0 && responses.at(-1)?.events && random.chance(1, 3)) responses.at(-1).events.push(...events);
      else if (events.length > 0) responses.push({ events });
      if (random.chance(1, 5)) responses.push({ progress: at });
    }
    return { key, from, responses };
  });
  const { responses } = random.pick(watches);
  const place = random.below(responses.length + 1);
  const events = responses[place]?.events ?? [];
  const anyRevision = random.between(2, lastRevision);
  random.pick([
    () => {},
    () => responses.splice(place, 1),
    () => events.splice(random.below(2), 1),
    () => responses.push(...responses.splice(place, 1)),
    () => responses.splice(place + 1, 0, { events: events.splice(1) }),
    () => responses.splice(place, 0, { progress: anyRevision }),
    () => responses.splice(place, 0, { events: [[anyRevision, ...random.pick(random.pick(writes).asked)]] }),
    () => events.splice(0, 1, ...events.slice(0, 1).map(([, ...change]) => [anyRevision, ...change])),
  ])();
  return { writes, watches };
}

/** Whether some complete log explains every stream. It tries each revision and each set of deletes for unknown writes. */
function isPossible({ writes, watches }, log = []) {
  const [write, ...rest] = writes;
  if (write === undefined) return watches.every((each) => isPrefixOf(each, log));
  const placed = (revision, changes) =>
    changes.length === 0
      ? [[]]
      : log.some(([other]) => other === revision)
        ? []
        : [changes.map((change) => [revision, ...change])];
  const outcomes = write.type === 'ok' ? placed(write.revision, write.changes) : [[]];
  for (let revision = 2; write.type === 'info' && revision <= lastRevision; revision++) {
    for (let absent = 0; absent < 4; absent++)
      outcomes.push(
        ...placed(
          revision,
          write.asked.filter(([key, value]) => value !== null || !(absent & (1 << key))),
        ),
      );
  }
  return [...new Set(outcomes.map((each) => JSON.stringify(each)))].some((events) =>
    isPossible({ writes: rest, watches }, [...log, ...JSON.parse(events)]),
  );
}

/** Whether each response is exactly the part of the log between the previous response and its own last revision. */
function isPrefixOf({ key, from, responses }, log) {
  let reached = 0;
  const text = (events) =>
    events
      .map((event) => JSON.stringify(event))
      .sort()
      .join();
  return responses.every(({ events = [], progress = events.at(-1)?.[0] ?? reached }) => {
    const due = log.filter(
      ([at, changed]) => at >= from && at > reached && at <= progress && (key === null || key === changed),
    );
    const isOrdered = progress >= reached && events.every(([at], i) => i === 0 || events[i - 1][0] <= at);
    reached = progress;
    return isOrdered && text(events) === text(due);
  });
}

describe("Jepsen's watch test", () => {
  const line = (process, type, f, value, rest = '') =>
    `{:process ${process} :type :${type} :f :${f} :value ${value} ${rest}}`;
  const call = (process, f, value, type, result = value, rest = '') =>
    `${line(process, 'invoke', f, value)}\n${line(process, type, f, result, rest)}`;
  const writes = [
    call(0, 'write', 1, 'ok'),
    call(0, 'write', 2, 'ok'),
    call(0, 'write', 3, 'fail'),
    call(0, 'write', 4, 'info'),
  ];
  const watched = (process, revision, log, f = 'watch') =>
    call(
      process,
      f,
      'nil',
      'ok',
      `{:revision ${revision} :events [{:header {:revision ${revision}} :events []}] :log [${log}]}`,
    );
  const final = (process, revision, log) => watched(process, revision, log, 'final-watch');

  test.each([
    ['resumed watches', [watched(1, 2, '1'), final(1, 4, '2 4'), final(2, 4, '1 2 4')], true],
    ['a watcher that is behind', [watched(1, 2, '1'), final(2, 3, '1 2')], true],
    ['final watches that did not converge', [final(1, 2, '1'), final(2, 3, '1 2')], 'unknown'],
    ['an event that every watcher missed', [final(1, 3, '2'), final(2, 3, '2')], ['skipped']],
    ['a missing last event', [final(1, 4, '1 2'), final(2, 4, '1 2 4')], ['diverged']],
    ['an event that is repeated on resumption', [watched(1, 2, '1'), final(1, 3, '1 2')], ['duplicate']],
    ['swapped events', [final(1, 3, '2 1')], ['reordered']],
    ['a failed write', [final(1, 4, '1 2 3')], ['unexpected']],
    [
      'a revision that went back',
      [call(1, 'watch', 'nil', 'fail', 'nil', ':error [:nonmonotonic-watch "got event"]')],
      ['reordered'],
    ],
  ])('%s', (_, watches, expected) => {
    expect(kindsOf(watch.check(parseHistory([...writes, ...watches].join('\n'))))).toEqual(expected);
  });
});
