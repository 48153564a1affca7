import { describe, expect, test } from 'vitest';
import { expectedOutcome, guaranteesFor, isKnownLimitation, reasonsNeverGuaranteed } from './guarantees.ts';

const guarantees = [
  { property: 'linearizable', under: ['partition', 'kill'] },
  { property: 'linearizable', under: ['bump'] },
  { property: 'recovery', under: 'all' },
] as const;

describe('a known limitation', () => {
  test('applies if no guarantee for the property covers a fault', () => {
    expect(isKnownLimitation(guarantees, 'linearizable', ['drift'])).toBe(true);
    expect(isKnownLimitation(guarantees, 'linearizable', ['partition', 'drift'])).toBe(true);
  });

  test('does not apply if one guarantee covers all injected faults', () => {
    expect(isKnownLimitation(guarantees, 'linearizable', [])).toBe(false);
    expect(isKnownLimitation(guarantees, 'linearizable', ['partition'])).toBe(false);
    expect(isKnownLimitation(guarantees, 'linearizable', ['bump'])).toBe(false);
    expect(isKnownLimitation(guarantees, 'recovery', ['drift', 'kill'])).toBe(false);
  });

  test('applies to a combination of faults that are only covered separately', () => {
    expect(isKnownLimitation(guarantees, 'linearizable', ['partition', 'bump'])).toBe(true);
  });

  test('applies to damage of durable data unless a guarantee names that fault', () => {
    expect(isKnownLimitation(guarantees, 'recovery', ['truncate', 'kill'])).toBe(true);
    expect(isKnownLimitation(guarantees, 'recovery', ['bitflip'])).toBe(true);
    const robust = [{ property: 'recovery', under: ['kill', 'truncate'] }];
    expect(isKnownLimitation(robust, 'recovery', ['truncate', 'kill'])).toBe(false);
  });

  test('does not apply to a property without guarantees', () => {
    expect(isKnownLimitation(guarantees, 'invariants', ['drift'])).toBe(false);
  });
});

test('a property that is never guaranteed is always a known limitation, with its reason', () => {
  const never = [
    { property: 'linearizable', under: 'never', except: 'reads may be old' },
    { property: 'recovery', under: 'all', except: 'disks may fail' },
  ] as const;
  expect(isKnownLimitation(never, 'linearizable', [])).toBe(true);
  const both = { linearizable: { valid: false }, recovery: { valid: false } } as const;
  expect(reasonsNeverGuaranteed(never, both)).toEqual(['reads may be old']);
  expect(reasonsNeverGuaranteed(never, { linearizable: { valid: true } })).toEqual([]);
});

describe('the expected outcome', () => {
  const violated = { linearizable: { valid: false }, stats: { valid: true } } as const;

  test('is bug if a bug is enabled', () => {
    expect(expectedOutcome('stale-read', guarantees, violated, [])).toBe('bug');
  });

  test('is limit if every violation is a known limitation', () => {
    expect(expectedOutcome(null, guarantees, violated, ['drift'])).toBe('limit');
    expect(expectedOutcome(null, guarantees, { ...violated, recovery: { valid: false } }, ['drift'])).toBe(null);
  });

  test('is null if a guarantee is violated or there is no violation', () => {
    expect(expectedOutcome(null, guarantees, violated, ['kill'])).toBe(null);
    expect(expectedOutcome(null, guarantees, { linearizable: { valid: 'unknown' } }, ['drift'])).toBe(null);
  });
});

test('scheduled damage is a known limitation only if it can hit more than a minority', () => {
  const system = { toleratesDiskDamage: true, guarantees: [{ property: 'linearizable', under: 'all' }] };
  const isLimit = (...faults) => {
    const spec = { nodes: 3, nemesis: [], options: {}, timeLimitMs: 9000, schedule: { faults } };
    return isKnownLimitation(guaranteesFor(system, {}, spec), 'linearizable', ['misdirect']);
  };
  expect(isLimit('at 1 s misdirect n2', 'at 2 s misdirect n2')).toBe(false);
  expect(isLimit('at 1 s misdirect n2', 'at 2 s misdirect n3')).toBe(true);
  expect(isLimit('at 1 s misdirect leader')).toBe(false);
  expect(isLimit('at 1 s misdirect leader', 'at 2 s misdirect leader')).toBe(true);
  expect(isLimit('at 1 s misdirect all')).toBe(true);
});

test('damage to one of two nodes is a known limitation', () => {
  const system = { toleratesDiskDamage: true, guarantees: [{ property: 'recovery', under: 'all' }] };
  const promised = guaranteesFor(system, {}, { nodes: 2, nemesis: ['misdirect'], options: {} });
  expect(isKnownLimitation(promised, 'recovery', ['misdirect'])).toBe(true);
});

test.each([
  ['stop', ['kill']],
  ['stall', ['pause']],
  ['delay-connection', ['delay']],
  ['fail-call', ['failed-fsync', 'eio', 'enospc', 'reset-connection']],
])('%s is covered by its own name, or by all of %j', (fault, broader) => {
  const isCoveredBy = (under) => !isKnownLimitation([{ property: 'set', under }], 'set', [fault]);
  expect([[fault], broader, 'all', broader.slice(1)].map(isCoveredBy)).toEqual([true, true, true, false]);
});
