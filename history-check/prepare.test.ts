/** Checks that every supported notation normalizes to the same ops. */
import { describe, expect, test } from 'vitest';
import { encodeValue } from '../history/jsonl.ts';
import { parseHistory } from '../history/read.ts';
import { prepared } from './prepare.ts';

const opsOf = (text: string, workload?: string): readonly string[] =>
  [...prepared(parseHistory(text), workload, { file: 'h' }).ops()].map(({ process, type, f, key, value, error }) =>
    [process, type, f, encodeValue(key ?? null), encodeValue(value), ...(error === undefined ? [] : [error])].join(' '),
  );

const lines = (...ops: readonly object[]): string => ops.map((op) => JSON.stringify(op)).join('\n');

const writeAndRead = ['0 invoke write "x" 1', '0 ok write "x" 1', '1 invoke read "x" null', '1 ok read "x" 1'];
const write = { process: 0, f: 'write', key: 'x', value: 1 };
const read = { process: 1, f: 'read', key: 'x' };
const plain = [
  { type: 'invoke', ...write },
  { type: 'ok', ...write },
  { type: 'invoke', ...read },
  { type: 'ok', ...read, value: 1 },
];
const changed = (change: (op: object) => object): string => lines(...plain.map(change));

describe('a write and a read', () => {
  test.each([
    ['in the canonical format', lines(...plain)],
    ['with types in upper case', changed((op) => ({ ...op, type: (op as { type: string }).type.toUpperCase() }))],
    ['with named clients', changed((op) => ({ ...op, process: `worker-${(op as { process: number }).process}` }))],
    ['with an index and times as text', changed((op) => ({ ...op, index: '0', time: '12' }))],
    ['with dates', changed((op) => ({ ...op, time: '2026-01-02T03:04:05.678+01:00' }))],
    ['called set and get', changed((op) => ({ ...op, f: (op as { f: string }).f === 'read' ? 'get' : 'set' }))],
    ['called WRITE and READ', changed((op) => ({ ...op, f: (op as { f: string }).f.toUpperCase() }))],
    ['with the f under another name', changed(({ f, ...op }: { f?: string }) => ({ ...op, operation: f }))],
    ['with a comma after each line', `${lines(...plain).replaceAll('\n', ',\n')},`],
    ['with comments', `# today\n${lines(...plain)}\n// the end`],
    ['pretty-printed', plain.map((op) => JSON.stringify(op, null, 2)).join('\n')],
    ['nested in a field', JSON.stringify({ name: 'run', nodes: ['a'], history: plain, took: { s: 3 } }, null, 2)],
    [
      'with the key on invocations only',
      lines(plain[0]!, { type: 'ok', process: 0, f: 'write', value: 1 }, ...plain.slice(2)),
    ],
    ['with the value read in a result field', lines(...plain.slice(0, 3), { type: 'ok', ...read, result: 1 })],
    [
      'with the value read in a result field and a nil value',
      lines(...plain.slice(0, 3), { type: 'ok', ...read, value: null, result: 1 }),
    ],
  ])('%s', (_, text) => {
    expect(opsOf(text)).toEqual(writeAndRead);
  });

  test('with an OK response, which carries no value', () => {
    const text = lines(plain[0]!, { ...plain[1], value: 'OK' }, ...plain.slice(2));
    expect(opsOf(text)).toEqual(writeAndRead.with(1, '0 ok write "x" null'));
  });
});

test('a cas that returns false is a failed cas', () => {
  const cas = { process: 0, f: 'cas', value: [1, 2] };
  const refused = ['0 invoke cas null [1,2]', '0 fail cas null null precondition-failed'];
  expect(opsOf(lines({ type: 'invoke', ...cas }, { type: 'ok', ...cas, value: false }))).toEqual(refused);
  expect(opsOf(lines({ type: 'invoke', ...cas }, { type: 'ok', ...cas, result: false }))).toEqual(refused);
  expect(opsOf(lines({ type: 'invoke', ...cas }, { type: 'ok', ...cas, value: true }))[1]).toBe('0 ok cas null null');
});

describe('op names', () => {
  const named = (workload: string | undefined, ...fs: readonly string[]): readonly string[] =>
    [...prepared(parseHistory(lines(...fs.map((f, process) => ({ process, type: 'invoke', f })))), workload).ops()].map(
      ({ f }) => f,
    );

  test.each([
    [undefined, ['compareAndSet', 'read'], ['cas', 'read']],
    [undefined, ['incr', 'get'], ['inc', 'read']],
    [undefined, ['get', 'put'], ['get', 'put']],
    [undefined, ['push', 'pop'], ['push', 'pop']],
    [undefined, ['produce', 'consume'], ['enqueue', 'dequeue']],
    ['register', ['get', 'put'], ['read', 'write']],
    ['kv', ['get', 'set'], ['get', 'put']],
    [undefined, ['jump', 'read'], ['jump', 'read']],
  ])('for %s, %j become %j', (workload, fs, expected) => {
    expect(named(workload, ...fs)).toEqual(expected);
  });

  test('are listed in a note if they were renamed', () => {
    const text = lines({ process: 0, type: 'invoke', f: 'set', value: 1 }, { process: 1, type: 'invoke', f: 'get' });
    expect(prepared(parseHistory(text), undefined).notes).toEqual(['get was read as read, set was read as write']);
  });

  test('of a custom model are unchanged', () => {
    expect(opsOf(lines({ process: 0, type: 'invoke', f: 'set', value: 1 }))[0]).toContain('write');
    const own = prepared(parseHistory(lines({ process: 0, type: 'invoke', f: 'set', value: 1 })), { fs: ['set'] });
    expect(own.f(0)).toBe('set');
  });
});

describe('transactions', () => {
  const expected = ['0 invoke txn null [["append","x",1]]', '0 ok txn null [["append","x",1]]'];

  test.each([
    ['with micro-ops as objects', [{ f: 'append', key: 'x', value: 1 }]],
    ['with micro-ops in upper case', [['APPEND', 'x', 1]]],
  ])('%s', (_, value) => {
    const op = { process: 0, f: 'txn', value };
    expect(opsOf(lines({ type: 'invoke', ...op }, { type: 'ok', ...op }))).toEqual(expected);
  });

  test('with any op name', () => {
    const op = { process: 0, f: 'write', value: [['append', 'x', 1]] };
    expect(opsOf(lines({ type: 'invoke', ...op }, { type: 'ok', ...op }))).toEqual(expected);
  });

  test('with completions only', () => {
    const text = '{:type :ok :value [[:append :x 1] [:r :y [2]]]}\n{:type :ok :value [[:r :x nil]]}';
    expect(opsOf(text)).toEqual([
      '0 invoke txn null [[":append",":x",1],[":r",":y",null]]',
      '0 ok txn null [[":append",":x",1],[":r",":y",[2]]]',
      '1 invoke txn null [[":r",":x",null]]',
      '1 ok txn null [[":r",":x",null]]',
    ]);
    expect(prepared(parseHistory(text), undefined).realTime).toBe(false);
  });
});

describe('keys in values', () => {
  test('may be vectors, and may precede both values of a cas', () => {
    const text = [
      '{:process 0 :type :invoke :f :cas :value [[:a 1] 5 6]}',
      '{:process 0 :type :ok :f :cas :value [[:a 1] 5 6]}',
      '{:process 0 :type :invoke :f :read :value [[:a 1] nil]}',
      '{:process 0 :type :ok :f :read :value [[:a 1] 6]}',
    ].join('\n');
    expect(opsOf(text)).toEqual([
      '0 invoke cas [":a",1] [5,6]',
      '0 ok cas [":a",1] [5,6]',
      '0 invoke read [":a",1] null',
      '0 ok read [":a",1] 6',
    ]);
  });
});
