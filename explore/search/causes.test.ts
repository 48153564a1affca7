import { expect, test } from 'vitest';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { Causes, hasKnownCause } from './causes.ts';

const base = { ...defaultSpec('app', 'rule', 1, 2), simulator: 'node', nemesis: [] };
const violation = { checker: 'scenario', kind: 'test.js:9', isVisible: true };
const sites = ['INSERT a', 'INSERT b', 'INSERT c', 'INSERT d', 'INSERT e', 'INSERT f'];
const [kill, reset, pause] = ['kill n1', 'reset-connection n1>n2 0 %', 'pause n1'];

const findingWith = (...faults) => ({
  spec: { ...base, schedule: { faults: faults.map((each) => `at 0 s ${each}`) } },
  violation,
});

/** Each pattern has a character for each site: `x` if the fault there causes the symptom, `.` if not, `?` if untried. */
function causesOf(patterns) {
  const causes = new Causes();
  for (const [aim, pattern] of Object.entries(patterns)) {
    for (const [i, outcome] of [...pattern].entries()) {
      const findings = outcome === 'x' ? [findingWith(aim)] : [];
      causes.record({ findings, validWhole: Number(outcome === '.') }, { aim, site: sites[i] });
    }
  }
  return causes;
}

test.each([
  ['one missing transaction', { [kill]: 'xx....', [reset]: '.xx...' }, 1],
  ['untried sites in between', { [kill]: 'x??x..' }, 1],
  ['two missing transactions', { [kill]: 'x.x...', [reset]: '.x.x..' }, 2],
  ['other faults at distant sites', { [kill]: 'x.....', [reset]: '....x.' }, 2],
  ['a crash and a race', { [kill]: 'x.....', [pause]: 'x.....' }, 2],
])('counts the causes of %s', (_, patterns, count) => {
  expect(causesOf(patterns).findings(sites)).toHaveLength(count);
});

test('random faults add a cause only if no aimed fault explains them, as with a half-open connection', () => {
  const causes = causesOf({ [kill]: 'x' });
  const countAfter = (fields) => {
    causes.record({
      findings: [{ spec: base, violation: { ...violation, ...fields } }],
      faults: { 'lose-unfsynced': 2, pause: 1 },
    });
    return causes.findings(sites).length;
  };
  expect([{}, { hasHalfOpenConnection: true }, { hasHalfOpenConnection: true }].map(countAfter)).toEqual([1, 2, 2]);
});

test('a finding is dropped if shrinking removes what set it apart', () => {
  const [none, one, two] = [findingWith(), findingWith(kill), findingWith(kill, kill)];
  expect([hasKnownCause(one, none, [none]), hasKnownCause(two, one, [one])]).toEqual([true, true]);
  expect([hasKnownCause(one, one, [one]), hasKnownCause(two, two, [one]), hasKnownCause(one, none, [one])]).toEqual([
    false,
    false,
    false,
  ]);
});
