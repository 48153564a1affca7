import { expect, test } from 'vitest';
import { jobs } from './jobs.ts';

const submit = { f: 'submit', key: 7, value: { function: 'word-count', splits: [['a']] } };
const result = { f: 'result', key: 7, value: null };

test("a request carries the job's name, function, and input", () => {
  expect(jobs.request(submit, 1)).toEqual({
    type: 'submit',
    key: 7,
    msg_id: 1,
    function: 'word-count',
    splits: [['a']],
  });
  expect(jobs.request(result, 2)).toEqual({ type: 'result', key: 7, msg_id: 2 });
  expect(() => jobs.request({ f: 'read', value: null }, 3)).toThrow('not read');
  expect(['submit', 'result'].map(jobs.isRead)).toEqual([false, true]);
});

test('a result needs a valid state, and output exactly if the job is done', () => {
  const found = (reply) => jobs.outcome(result, { type: 'result_ok', ...reply });
  expect(found({ state: 'done', output: [['a', 1]] })).toEqual({
    type: 'ok',
    value: { state: 'done', output: [['a', 1]] },
  });
  expect(found({ state: 'running' })).toEqual({ type: 'ok', value: { state: 'running' } });
  for (const reply of [{}, { state: 'done' }, { state: 'running', output: [] }, { state: 'lost' }]) {
    expect(found(reply)).toMatchObject({ type: 'info', isNonsense: true });
  }
});

test('a duplicate name fails, and an indefinite error is info', () => {
  const outcomeOf = (code) => jobs.outcome(submit, { type: 'error', code, text: '' });
  expect(outcomeOf(21)).toMatchObject({ type: 'fail', error: 'key-already-exists' });
  expect(outcomeOf(13)).toMatchObject({ type: 'info' });
  expect(jobs.outcome(submit, { type: 'submit_ok' })).toEqual({ type: 'ok', value: submit.value });
});
