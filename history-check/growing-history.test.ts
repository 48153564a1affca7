import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Validity } from '../checkers/checker.ts';
import { IncrementalRegisterChecker } from '../checkers/linearizable/incremental-registers.ts';
import { checkLinearizable } from '../checkers/linearizable/linearizable.ts';
import { casRegister } from '../checkers/models/register.ts';
import { mentioning } from '../dev/testing/error-with.ts';
import { parseHistory } from '../history/read.ts';
import { limitedByGaps } from './gaps.ts';
import { GrowingHistory } from './growing-history.ts';
import { prepared } from './prepare.ts';

const spellings = fc.record({
  key: fc.constantFrom('field', 'invocation', 'tuple'),
  names: fc.constantFrom(
    { read: 'read', write: 'write', cas: 'cas' },
    { read: 'GET', write: 'set', cas: 'compareAndSet' },
  ),
  isUpperCase: fc.boolean(),
  hasNamedClients: fc.boolean(),
  hasResultField: fc.boolean(),
  hasBareAnswers: fc.boolean(),
});

const steps = fc.array(
  fc.record({
    client: fc.nat(2),
    f: fc.constantFrom('read', 'write', 'cas'),
    key: fc.nat(1),
    seen: fc.nat(4),
    type: fc.constantFrom('ok', 'ok', 'ok', 'fail', 'info'),
  }),
  { minLength: 2, maxLength: 24, size: 'max' },
);

type Of<Arbitrary> = Arbitrary extends fc.Arbitrary<infer Value> ? Value : never;

/** Each step invokes an op, or completes the one that its client has open. */
function linesOf(spelling: Of<typeof spellings>, all: Of<typeof steps>): string[] {
  const open = new Map<number, Of<typeof steps>[number] & { readonly value: unknown }>();
  return all.map((step, i) => {
    const asked = open.get(step.client);
    const { f, key, value, seen } = asked ?? { ...step, value: { read: null, write: i, cas: [step.seen, i] }[step.f] };
    if (asked === undefined) open.set(step.client, { ...step, value });
    else open.delete(step.client);
    const isTuple = spelling.key === 'tuple';
    const wrap = (inner: unknown): unknown => (isTuple ? [key, inner] : inner);
    let type: string = asked === undefined ? 'invoke' : step.type;
    let fields: object = { value: wrap(value) };
    if (type === 'ok' && f === 'read')
      fields = spelling.hasResultField ? { result: seen || null } : { value: wrap(seen || null) };
    else if (type === 'ok' && spelling.hasBareAnswers) fields = { value: 'OK' };
    else if (type === 'fail' && f === 'cas' && spelling.hasBareAnswers) [type, fields] = ['ok', { value: false }];
    return JSON.stringify({
      process: spelling.hasNamedClients ? ['ann', 'bob', 'eve'][step.client] : step.client,
      type: spelling.isUpperCase ? type.toUpperCase() : type,
      f: spelling.names[f],
      ...(spelling.key === 'field' || (spelling.key === 'invocation' && asked === undefined) ? { key } : {}),
      ...fields,
    });
  });
}

function followed(batches: readonly (readonly string[])[]): Validity {
  const history = new GrowingHistory('h');
  const registers = new IncrementalRegisterChecker();
  const valid = batches.every((batch) => {
    for (const op of history.add(batch)) registers.push(op);
    return registers.check() === undefined;
  });
  return limitedByGaps({ valid }, history.gaps).valid;
}

const batchesOf = (lines: readonly string[], size: number): string[][] =>
  Array.from({ length: Math.ceil(lines.length / size) }, (_, i) => lines.slice(i * size, (i + 1) * size));

test('batches give the same ops and verdict as the whole history, in every notation', () => {
  const verdicts = new Set<Validity>();
  fc.assert(
    fc.property(spellings, steps, fc.integer({ min: 1, max: 9 }), (spelling, all, size) => {
      const lines = linesOf(spelling, all);
      const whole = prepared(parseHistory(lines.join('\n')), 'cas-register');
      const growing = new GrowingHistory('h');
      const ops = batchesOf(lines, size).flatMap((batch) => growing.add(batch));
      const meaning = ({ type, f, key, value, error }: (typeof ops)[number]) => ({ type, f, key, value, error });
      expect(ops.map(meaning)).toEqual([...whole.ops()].map(meaning));
      const { valid } = checkLinearizable(whole, { model: casRegister() });
      verdicts.add(valid);
      expect(followed(batchesOf(lines, size))).toBe(valid);
    }),
  );
  expect(verdicts).toEqual(new Set([true, false]));
});

const done = (f: string, asked: object, answered = asked): string[] => [
  JSON.stringify({ process: 0, type: 'invoke', f, ...asked }),
  JSON.stringify({ process: 0, type: 'ok', f, ...answered }),
];

test.each([
  ['a result that may be an error', done('write', { value: 1 }, { result: 'BUSY' }), done('read', {})],
  ['pairs that turn out not to be keys', done('write', { value: [1, 2] }), done('read', {}, { value: [1, 2] })],
  ['registers named in another field', done('write', { id: 'x', value: 1 }), done('read', { id: 'y' })],
  ['values in another field', done('write', { val: 1 }), done('read', {}, { val: 2 })],
  [
    'concatenated logs',
    done('read', { time: 5 }, { time: 6, value: 1 }).slice(0, 1),
    done('write', { process: 1, time: 1, value: 1 }),
  ],
])('the verdict is unknown for %s', (_, first, second) => {
  expect(followed([first, second])).toBe('unknown');
});

test('a get that returns the empty string means a missing key, as in the kv workload', () => {
  expect(followed([done('get', {}, { value: '' }), done('put', { value: 'a' })])).toBe(true);
});

test('an unpaired invocation is rejected with its line number', () => {
  const history = new GrowingHistory('h');
  history.add(['', done('write', { value: 1 })[0]!]);
  expect(() => history.add([done('read', {})[0]!])).toThrow(
    expect.objectContaining({ message: mentioning('h:3:', 'process 0', '"read"', '"write"', 'line 2') }),
  );
});
