/** Histories that have no legal order even though their dependency graphs have no prohibited cycle. */
import { describe, expect, test } from 'vitest';
import { checkListAppend } from '../list-append.ts';
import { checkRwRegister } from '../rw-register.ts';
import { historyOfText } from '../testing/transactions-of-text.ts';

/** Adds all invocations before the first completion, so that the ops are concurrent. */
const atOnce = (text: string): string => `${text.replace(/ok/g, 'invoke')}\n${text}`;

describe.each([
  ['a fractured read', '0 ok ax1 ay1\n1 ok rx=1 ry=', 'read-atomic', 'fractured-read'],
  [
    'a fractured read that sees the newer state first',
    '0 ok ax1 ay1\n1 ok rx=1 ry=',
    'monotonic-view',
    'fractured-read',
  ],
  ['a reply without the post', '0 ok ax1\n1 ok rx=1 ay2\n2 ok ry=2 rx=', 'causal-cerone', 'causality-violation'],
  ['a long fork', '0 ok ax1\n1 ok ay2\n2 ok rx=1 ry=\n3 ok rx= ry=2', 'prefix', 'G-nonadjacent-item'],
])('%s on lists', (_, text, model, anomaly) => {
  test(`violates ${model}`, () => {
    const verdict = checkListAppend(historyOfText(atOnce(text)), { consistencyModels: [model] });
    expect(verdict).toMatchObject({ valid: false, anomalies: [anomaly] });
    expect([...verdict.not, ...verdict.alsoNot]).toContain(model);
    expect(verdict.evidence[anomaly]![0]!.story.at(-1)).toContain('contradiction');
  });
});

test.each([
  ['a fractured read of two writers', '0 ok wx1 wy1\n1 ok wx2 wy2\n2 ok rx==1 ry==2', 'serializable', 'fractured-read'],
  ['write skew over written values', '0 ok wx5 wy5\n1 ok rx==5 wy1\n2 ok ry==5 wx2', 'serializable', 'G2-item'],
])('%s on registers', (_, text, model, anomaly) => {
  const verdict = checkRwRegister(historyOfText(atOnce(text)), { consistencyModels: [model] });
  expect(verdict).toMatchObject({ valid: false, anomalies: [anomaly] });
});

test('monotonic-view allows reading a newer state after an older one, but not the reverse', () => {
  const check = (reads: string) =>
    checkListAppend(historyOfText(atOnce(`0 ok ax1 ay1\n1 ok ${reads}`)), { consistencyModels: ['monotonic-view'] });
  expect(check('rx=1 ry=').valid).toBe(false);
  expect(check('ry= rx=1')).toMatchObject({ valid: true, proof: 'order' });
});

describe.each([
  [
    'registers',
    checkRwRegister,
    ['wx1 rx', 'wx1 rx==3', 'wx1 wx2 rx==1', 'wx1 rx==1 rx==3'],
    'rx rx==3 wx1 rx==1',
    'wx3',
  ],
  [
    'lists',
    checkListAppend,
    ['ax1 rx=', 'ax1 rx=3', 'ax1 ax2 rx=3,1', 'ax1 rx=3,1 rx=3'],
    'rx= rx=3 ax1 rx=3,1',
    'ax3',
  ],
])('a transaction on %s', (_, check, missing, unrepeated, other) => {
  const verdictOf = (own, model) =>
    check(historyOfText(atOnce(`0 ok ${own}\n1 ok ${other}`)), { consistencyModels: [model] });

  test.each(['repeatable-read', 'strong-session-monotonic-atomic-view', 'cursor-stability', 'monotonic-view'])(
    'that misses its own write violates %s',
    (model) => {
      for (const own of missing) expect(verdictOf(own, model).valid, own).toBe(false);
      expect(verdictOf(missing[0], model).anomalies).toContain('missed-own-write');
    },
  );

  test('whose reads merely differ has not missed its own write', () => {
    expect(verdictOf(unrepeated, 'strong-session-monotonic-atomic-view').valid).toBe(true);
    expect(verdictOf(unrepeated, 'repeatable-read').valid).toBe(false);
    expect(verdictOf(unrepeated, 'repeatable-read').anomalies).not.toContain('missed-own-write');
  });
});
