import { expect, test } from 'vitest';
import { mentioning } from '../../dev/testing/error-with.ts';
import { AssertionLog, checkAssertions, coverageOf } from './assertions.ts';

const line = (assert_type, must_hit, hit, condition, more = {}) =>
  JSON.stringify({ antithesis_assert: { id: 'a', message: 'a', assert_type, must_hit, hit, condition, ...more } });

function logOf(...lines) {
  const log = new AssertionLog();
  for (const [index, text] of lines.entries()) log.add(text, { node: 'app' }, index * 1e9);
  return log;
}

test.each([
  // The type, must_hit, and the conditions seen after the catalog record; then the verdict and the coverage.
  ['always', true, [], true, [false]],
  ['always', true, [true], true, [true]],
  ['always', true, [true, false, true], false, [true]],
  ['always', false, [], true, []],
  ['always', false, [false], false, []],
  ['sometimes', true, [false], true, [false]],
  ['sometimes', true, [true, false], true, [true]],
  ['reachability', true, [], true, [false]],
  ['reachability', true, [true], true, [true]],
  ['reachability', false, [], true, []],
  ['reachability', false, [false], false, []],
])('%s with must_hit %s and the conditions %j', (type, mustHit, conditions, valid, coverage) => {
  const catalog = line(type, mustHit, false, false);
  const { assertions } = logOf(catalog, ...conditions.map((each) => line(type, mustHit, true, each)), catalog);
  expect(checkAssertions(assertions).valid).toBe(valid);
  expect(coverageOf(assertions).map(([, isReached]) => isReached)).toEqual(coverage);
});

test('a violation keeps its first time, its location, and details that are not strict JSON', () => {
  const more = { location: { file: 'pay.py', begin_line: 7 }, details: { ratio: 0, text: 'NaN' } };
  const failed = line('always', true, true, false, more).replace('"ratio":0', '"ratio":-Infinity');
  const verdict = checkAssertions(logOf('{"other":1}', failed, failed).assertions);
  expect(verdict.violated).toMatchObject([{ timeNs: 1e9, node: 'app', details: '{"ratio":"-Infinity","text":"NaN"}' }]);
  expect(verdict.reason).toEqual(mentioning('pay.py:7', '1.000 s'));
});

test("incomplete lines and the Go SDK's notice about cgo are ignored", () => {
  const notice = line('always', true, true, false, { message: 'Go application under test compiled with CGO enabled' });
  const log = logOf(line('always', true, true, false).slice(0, -1), '{"antithesis_assert":null}', notice);
  expect([log.assertions, log.isSetUp]).toEqual([[], false]);
  expect(logOf('{"antithesis_setup":{"status":"complete"}}').isSetUp).toBe(true);
});
