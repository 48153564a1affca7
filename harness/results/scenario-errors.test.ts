import { expect, test } from 'vitest';
import { defaultSpec } from '../spec/spec.ts';
import { asViolation, isSuspect, ScenarioErrors } from './scenario-errors.ts';

const ifOthersPass = { valid: false, reason: 'TypeError' };
const threw = (disturbed, servedKinds) => ({ valid: 'unknown', ifOthersPass, requests: { disturbed, servedKinds } });
const passed = (disturbed, servedKinds) => ({ valid: true, requests: { disturbed, servedKinds } });

test.each([
  ['passed with as many broken requests', threw(2, 3), passed(2, 0), true],
  ['passed, and served as many kinds of request', threw(0, 3), passed(5, 3), true],
  ['passed without any counts', threw(0, 0), { valid: true }, true],
  ['may have passed by skipping the code', threw(2, 3), passed(3, 2), false],
  ['had more broken requests, and neither served any', threw(2, 0), passed(3, 0), false],
  ['is unknown', threw(2, 3), { valid: 'unknown' }, false],
  ['threw too', threw(2, 3), threw(0, 3), false],
])('an error beside a run that %s', (_, suspect, other, isViolation) => {
  for (const verdicts of [
    [suspect, other],
    [other, suspect],
  ]) {
    const errors = new ScenarioErrors();
    expect(verdicts.flatMap((verdict) => errors.add(verdict, verdict))).toEqual(isViolation ? [suspect] : []);
    expect(errors.hasSuspects).toBe(!isViolation);
  }
});

test('only an unknown run with an unexpected error is a suspect', () => {
  const checkers = { scenario: threw(0, 0) };
  expect(isSuspect({ valid: 'unknown', checkers })).toBe(true);
  expect(isSuspect({ valid: false, checkers })).toBe(false);
  expect(isSuspect({ valid: 'unknown', checkers: { scenario: { valid: 'unknown' } } })).toBe(false);
  expect(isSuspect({ valid: 'unknown', checkers: {} })).toBe(false);
});

test('a confirmed suspect is invalid, and its command fails by itself', () => {
  const results = { valid: 'unknown', seed: 7, checkers: { nodes: { valid: true }, scenario: threw(0, 0) } };
  expect(asViolation(results, defaultSpec('shop', 'order', 1))).toMatchObject({
    valid: false,
    checkers: { nodes: { valid: true }, scenario: ifOthersPass },
    reproduce: 'ftest shop --workload order --fail-on-error --seed 7',
  });
});
