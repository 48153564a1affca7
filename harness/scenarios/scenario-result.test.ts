import { describe, expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { History } from '../../history/history.ts';
import { scenarioResult } from './scenario-result.ts';

/** A fault appears twice in a history, as its invocation and its completion. */
const fault = (seconds, f, value) => Array(2).fill({ time: seconds * 1e9, process: 'nemesis', type: 'info', f, value });

/** Each of these lasts from 1 s to 2 s. */
const kill = [...fault(1, 'kill', { nodes: ['n2'] }), ...fault(2, 'start', { nodes: ['n2'] })];
const partition = [...fault(1, 'partition', { cut: [{ from: 'n1', to: 'n2' }] }), ...fault(2, 'heal', null)];
const skew = [...fault(1, 'bump', { nodes: ['n1'] }), ...fault(2, 'reset-clock', null)];

/** Checks a scenario that ends at 20 s. */
function check(end, faults = [], failsOnError = false) {
  const step = { process: 0, f: 'scenario', value: null };
  const ops = [{ ...step, time: 0, type: 'invoke' }, ...faults, ...(end ? [{ ...step, time: 20e9, ...end }] : [])];
  return scenarioResult(['n1', 'n2', 'n3'], failsOnError).check(
    History.from(ops.map((op, index) => ({ ...op, index }))),
  );
}

function outcomeOf({ valid, isTestError, isUnexplained, ifOthersPass }) {
  if (valid !== 'unknown') return valid ? 'valid' : 'invalid';
  if (isTestError) return 'an error of the test';
  if (isUnexplained) return 'unexplained';
  return ifOthersPass ? 'a suspect' : 'unknown';
}

const threw = (value) => ({ type: 'info', error: 'the message', value });
const failedExpectation = (value) => ({ ...threw(value), type: 'fail' });
const serverErrorAt = (seconds) => ({ text: 'GET / got 503', isRefusal: false, startNs: seconds * 1e9 });
const refusalAt = (seconds) => ({ text: 'GET / got 404', isRefusal: true, startNs: seconds * 1e9 });

const networkErrorAt = (seconds) => threw({ isNetworkError: true, lastFailure: serverErrorAt(seconds) });
const reply = (lastFailure, fields) => threw({ kind: 'reply', lastFailure, ...fields });
const typeError = (fields) => threw({ kind: 'unexpected', ...fields });
const command = (fields) => threw({ kind: 'command', ...fields });
const earlierFailure = serverErrorAt(1);

describe.each([
  ['a pass', { type: 'ok', value: 'passed' }, 'valid', 'valid'],
  ['no end', undefined, 'unknown', 'unknown'],
  ['a timeout', { type: 'info', error: 'timeout' }, 'unexplained', 'unexplained'],
  ['an expectation with the message "timeout"', { type: 'fail', error: 'timeout' }, 'invalid', 'invalid'],
  ['an expectation after a 503 at 1 s', failedExpectation({ lastFailure: serverErrorAt(1) }), 'invalid', 'invalid'],
  ['an error in prepare', failedExpectation({ kind: 'prepare' }), 'an error of the test', 'an error of the test'],
  ['a misuse', threw({ kind: 'test' }), 'an error of the test', 'an error of the test'],
  ['a missed hold', failedExpectation({ kind: 'hold' }), 'unknown', 'unknown'],
  ['an error of no known kind', threw({}), 'unknown', 'unknown'],

  ['a network error at 7 s', networkErrorAt(7), 'unexplained', 'unknown'],
  ['a network error at 8 s', networkErrorAt(8), 'unexplained', 'unexplained'],
  ['a network error without a request', threw({ isNetworkError: true }), 'unexplained', 'unexplained'],

  ['a thrown 503 at 7 s', reply(serverErrorAt(7)), 'invalid', 'unknown'],
  ['a thrown 503 at 8 s', reply(serverErrorAt(8)), 'invalid', 'invalid'],
  ['a thrown 503 after eventually', reply(serverErrorAt(3), { isAfterHeal: true }), 'invalid', 'invalid'],
  ['a thrown 404 at 2 s', reply(refusalAt(2)), 'invalid', 'unknown'],
  ['a thrown 404 at 3 s', reply(refusalAt(3)), 'invalid', 'invalid'],
  ['a thrown 404 at 3 s, after a 503', reply(refusalAt(3), { earlierFailure }), 'invalid', 'unknown'],

  ['a TypeError', typeError({}), 'a suspect', 'a suspect'],
  ['a TypeError after a late 503', typeError({ lastFailure: serverErrorAt(8) }), 'a suspect', 'unexplained'],
  ['a TypeError after a late 404', typeError({ lastFailure: refusalAt(8) }), 'a suspect', 'a suspect'],
  ['a TypeError after an earlier 503', typeError({ earlierFailure }), 'a suspect', 'unexplained'],
  ['a TypeError after eventually', typeError({ earlierFailure, isAfterHeal: true }), 'a suspect', 'a suspect'],

  ['a failed command', command({}), 'invalid', 'invalid'],
  ['a command with a 503 at 7 s', command({ lastFailure: serverErrorAt(7) }), 'invalid', 'unknown'],
  ['a command with a 503 at 8 s', command({ lastFailure: serverErrorAt(8) }), 'invalid', 'invalid'],
  ['a command with a network error', command({ isNetworkError: true }), 'unexplained', 'unexplained'],
  ['a command with its own connection', command({ unwatchedConnection: 'connection to db' }), 'invalid', 'unknown'],
])('%s', (_, end, withoutFault, withFault) => {
  test(`is ${withoutFault} without a fault`, () => {
    expect(outcomeOf(check(end))).toBe(withoutFault);
  });

  test(`is ${withFault} with a fault that ends at 2 s`, () => {
    expect([kill, partition].map((faults) => outcomeOf(check(end, faults)))).toEqual([withFault, withFault]);
  });
});

test('a fault that has not ended explains a late error, and so does a repaired clock', () => {
  expect(outcomeOf(check(networkErrorAt(19), fault(1, 'kill', { nodes: ['n1'] })))).toBe('unknown');
  expect(outcomeOf(check(networkErrorAt(19), skew))).toBe('unknown');
});

test('--fail-on-error turns only a suspect into a violation', () => {
  expect(check(typeError({ location: 'test.ts:4' }), [], true)).toEqual({
    valid: false,
    reason: mentioning('test.ts:4', 'the message'),
    location: 'test.ts:4',
    ops: [0],
  });
  expect(check(networkErrorAt(8), [], true).valid).toBe('unknown');
});

test('advice blames a fault only if there was one', () => {
  const ends = [reply(serverErrorAt(8)), typeError({ earlierFailure, isAfterHeal: true })];
  for (const end of ends) {
    expect(check(end, kill, true).advice).toContain('503');
    expect(check(end, [], true).advice).toBeUndefined();
  }
});
