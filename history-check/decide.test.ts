import { describe, expect, test } from 'vitest';
import { errorWith, mentioning } from '../dev/testing/error-with.ts';
import { check } from '../engine/check/check.ts';
import type { History } from '../history/history.ts';
import { parseHistory } from '../history/read.ts';
import { headlineOf } from '../reports/explain/headline.ts';
import { createChecker } from './workloads.ts';

/** Parses serial ops of the form `process type f value`, each followed by optional EDN fields. */
function historyOf(...ops: readonly string[]): History {
  const lines = ops.flatMap((op) => {
    const [, process, type, f, value, fields = ''] = /^(\d+) (\w+) (\S+) (\[.*\]|\S+)( .*)?$/.exec(op)!;
    const input = ['read', 'get', 'acquire'].includes(f!) ? 'nil' : value;
    return [`:invoke :value ${input}`, `:${type} :value ${value}`].map(
      (rest) => `{:process ${process} :f :${f} :type ${rest}${fields}}`,
    );
  });
  return parseHistory(lines.join('\n'));
}

const final = ':final? true';

describe.each(['final-set', 'set-full'])('%s', (workload) => {
  const load = ['0 ok add 1', '0 ok read [1]', `1 fail read nil ${final}`];

  test('names the readers whose final reads failed', () => {
    const verdict = check(historyOf(...load, `0 ok read [1] ${final}`), { workload });
    expect(verdict).toMatchObject({ valid: true, note: mentioning('process 1') });
  });

  test('is unknown if no marked final read succeeded', () => {
    expect(check(historyOf(...load), { workload }).valid).toBe('unknown');
  });
});

describe.each([
  ['g-set', '[]', '[1]'],
  ['final-set', '[]', '[1]'],
  ['g-counter', '0', '1'],
])('unmarked reads of %s', (workload, stale, whole) => {
  const twice = [`1 ok read ${whole}`, `1 ok read ${whole}`];
  test.each([
    ['a stale read is in the last round', false, [`0 ok read ${stale}`, `1 ok read ${whole}`]],
    ['a stale last read precedes the last round', 'unknown', [`0 ok read ${stale}`, ...twice]],
    ['the process reads again', true, [`0 ok read ${stale}`, `0 ok read ${whole}`, ...twice]],
    [
      'the last read of a process fails',
      workload === 'final-set' || 'unknown',
      [`0 ok read ${stale}`, '0 fail read nil', ...twice],
    ],
    ['the process crashes later', true, [`0 ok read ${stale}`, '0 info read nil', ...twice]],
    ['another process reads the node', true, [`0 ok read ${stale} :node "a"`, `1 ok read ${whole} :node "a"`]],
  ])('if %s, valid is %s', (_, valid, reads) => {
    const history = historyOf('0 ok add 1', ...reads);
    expect(check(history, { workload }).valid).toBe(valid);
    expect(check(history.revised({ lacksExtras: true }), { workload }).valid).toBe(valid);
  });
});

test('a counter with unmarked final reads that time out may be eventually consistent', () => {
  const history = historyOf('0 ok add 1', '1 ok read 0', '0 ok add 1', '1 info read nil');
  expect(check(history).valid).toBe(false);
  const verdict = check(history.revised({ lacksExtras: true }));
  expect(verdict).toMatchObject({ valid: 'unknown', reason: expect.stringContaining("workload: 'pn-counter'") });
});

test('register models accept get and put, unless a missing key reads as an empty string', () => {
  expect(check(historyOf('0 ok put 1', '0 ok get nil'), { model: 'causal' }).valid).toBe(false);
  expect(() => check(historyOf('0 ok get ""', '0 ok put "a"'), { model: 'causal' })).toThrow(
    errorWith('unsupported', 'kv'),
  );
});

test('an error suggests the option that fits the history', () => {
  expect(() => check(historyOf('0 ok txn [[:poll]]'))).toThrow(errorWith('missing-value', '--workload kafka'));
  expect(() => check(historyOf('0 ok txn [[:w 1 1]]'), { model: 'causal' })).toThrow(
    errorWith('unsupported', 'strong-session-causal', 'causal-cerone'),
  );
});

test('an unsupported initial value is rejected before the checker runs', () => {
  const given = { objects: { initial: [1] }, transactions: {} };
  expect(() => createChecker('register', ['strong-session-causal'], given)).toThrow(
    errorWith('invalid-value', '--initial'),
  );
});

test.each([
  ['failed write', { model: 'causal' }, ['0 fail write 1', '1 ok read 1']],
  ['failed write', { model: 'strong-session-causal' }, ['0 fail write 1', '1 ok read 1']],
  ['written', { model: 'causal' }, ['0 ok write 1', '1 ok read 7']],
  [
    'causal consistency',
    { model: 'strong-session-causal' },
    ['0 ok write 1', '1 ok write 2', '0 ok read 2', '1 ok read 1'],
  ],
  ['replicas', { workload: 'g-set' }, ['0 info add 1', '1 ok read []', '2 ok read [1]']],
  ['missing', { workload: 'g-set' }, ['0 info add 1', '1 ok read [1]', '2 ok read []']],
  [
    'fencing token',
    { workload: 'lock-ownership', fenced: true },
    ['0 ok acquire 5', '0 ok release nil', '1 ok acquire 5'],
  ],
])('the headline mentions "%s" with %j', (line, options, ops) => {
  const history = historyOf(...ops);
  expect(headlineOf({ checkers: { any: check(history, options) } }, history)!.line.toLowerCase()).toContain(line);
});
