import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import '../../dev/testing/cases.ts';
import { mentioning } from '../../dev/testing/error-with.ts';
import { ScheduleSyntaxError } from './fault-syntax.ts';
import { readTimedStep, writeTimedStep } from './step-syntax.ts';

const nodeIds = ['n1', 'n2', 'n3'];
const node = fc.constantFrom(...nodeIds);
const word = fc.oneof(
  fc.constantFrom('election', 'append-entries', 'a "b" 3', 'två ord', '1'),
  fc.string({ minLength: 1 }),
);
const message = fc.record({ from: node, to: node, type: word, place: fc.integer({ min: 1, max: 99 }) });
const step = fc.oneof(
  fc.record({ does: fc.constantFrom('deliver', 'copy', 'lose'), message }),
  fc.record({
    does: fc.constantFrom('deliver', 'copy', 'lose'),
    message: fc.tuple(message, fc.nat(2 ** 40)).map(([each, since]) => ({ ...each, since })),
  }),
  fc.record({ does: fc.constant('delay'), message, ms: fc.nat(10_000) }),
  fc.record({ does: fc.constantFrom('sync', 'start', 'ask'), node }),
  fc.record({ does: fc.constant('fire'), node, timer: word }),
  fc.record({ does: fc.constant('crash'), node, kept: fc.nat(9) }),
  fc.record({ does: fc.constant('bump'), node, ms: fc.integer({ min: -100, max: 20_000 }) }),
  fc.record({ does: fc.constantFrom('add', 'remove'), node, by: node }),
);

test('every step round-trips', () => {
  fc.assert(
    fc.property(fc.nat(2 ** 40), step, (at, each) => {
      expect(readTimedStep(writeTimedStep({ at, step: each }), nodeIds)).toEqual({ at, step: each });
    }),
  );
});

describe('rejects an invalid step', () => {
  test.each([
    ['sync n1', ['at 0.012 s', '"sync n1"']],
    ['at 0.1 s synk n1', ['"synk"', 'sync']],
    ['at 0.1 s sync n4', ['node', '"n4"']],
    ['at 0.1 s deliver n1>n2', ['deliver n1>n2 append-entries']],
    ['at 0.1 s deliver n1 vote', ['deliver n1>n2 append-entries']],
    ['at 0.1 s delay n1>n2 vote', ['append-entries by 200 ms']],
    ['at 0.1 s crash n1', ['crash n1 keeping 2']],
    ['at 0.1 s sync n1 twice', ['sync n1,']],
    ['at 0.1 s add n1', ['add n3 by n1']],
    ['at 0.1 s remove n1 by n4', ['node', '"n4"']],
  ])('%s', (text, values) => {
    expect(() => readTimedStep(text, nodeIds)).toThrow(ScheduleSyntaxError);
    expect(() => readTimedStep(text, nodeIds)).toThrow(expect.objectContaining({ message: mentioning(...values) }));
  });
});
