/**
 * No part of an input may be silently ignored. The CLI and the library must support it, reject it, or name it in an
 * unknown verdict.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { errorWith } from '../../../dev/testing/error-with.ts';
import { check } from '../../../engine/check/check.ts';
import { BadInput } from '../../../harness/diagnostics/bad-input.ts';
import { HistoryError, MalformedHistory } from '../../../history/malformed.ts';
import { readHistory } from '../../../history/read.ts';
import { temporaryFolder } from '../../testing/ftest.ts';
import { ftestHere } from '../../testing/here.ts';

const cwd = temporaryFolder();

function write(files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), text);
  }
}

type Answer = boolean | 'unknown' | 'refused';
const answers: Readonly<Record<number, Answer>> = { 0: true, 1: false, 2: 'unknown', 254: 'refused' };

async function command(...args: readonly string[]): Promise<readonly [Answer | undefined, string]> {
  const { code, stdout, stderr } = await ftestHere(['check', ...args], { cwd });
  return [answers[code!], stdout + stderr];
}

async function library(path: string, workload: string | undefined): Promise<Answer> {
  try {
    const history = await readHistory(join(cwd, path));
    return (workload === undefined ? check(history) : check(history, { workload })).valid;
  } catch (error) {
    if (error instanceof MalformedHistory || error instanceof HistoryError || error instanceof BadInput)
      return 'refused';
    throw error;
  }
}

type Case = readonly [name: string, text: string, answer: Answer, says?: string, workload?: string];

const agree = (cases: readonly Case[]): void =>
  test.each(cases.map(([name, ...rest]) => [name, rest] as const))(
    '%s',
    async (_, [text, answer, says = '', workload]) => {
      write({ input: text });
      const args = workload === undefined ? [] : ['--workload', workload];
      expect(await command('input', ...args)).toEqual([answer, expect.stringContaining(says)]);
      expect(await library('input', workload)).toBe(answer);
    },
  );

type Exchange = readonly [input: object, output: unknown, more?: object];

/** Builds sequential operations in Porcupine's format. */
const operations = (...exchanges: readonly Exchange[]): string =>
  exchanges
    .map(([Input, Output, more], i) =>
      JSON.stringify({ ClientId: i, Input, Call: 10 * i + 1, Output, Return: 10 * i + 5, ...more }),
    )
    .join('\n');

describe("Porcupine's key-value operations", () => {
  const put = (Value: unknown, output: unknown = {}, more = {}): Exchange => [{ Op: 1, Key: 'k', Value }, output, more];
  const get = (output: unknown, more = {}): Exchange => [{ Op: 0, Key: 'k' }, output, more];
  const [a, b] = [get({ Value: 'a' }), get({ Value: 'b' })];
  const never = { Return: 9e18 };
  agree([
    ['a put without output that returned', operations(put('a', null), put('b', null), a), false],
    ['a put that never returned', operations(put('a'), put('b', null, never), a, b), true],
    ['a put whose return was not filled in', operations(put('a'), put('b', null, { Return: 0 }), a, b), true],
    ['a put of unknown outcome', operations(put('a'), put('b', { Unknown: true }), a, b), true],
    ['a get that timed out', operations(put('a'), get({ Value: '', Unknown: true }, never), a), true],
    ['a get of a missing key', operations(put('a'), get({ Err: 'ErrNoKey' })), false],
    ['a get that returns a bare number', operations(put(1), get(1)), true],
    ['a get without output', operations(put('a'), get(null)), 'unknown', 'no Output'],
    ['an unknown error', operations(put('a'), put('b', { Err: 'ErrBusy' }), a), 'unknown', 'ErrBusy'],
    ['a violation despite an unknown error', operations(put('a'), put('b'), put('c', { Err: 'ErrBusy' }), a), false],
    ['an unknown output field', operations(put('a'), put('b', { Ok: false }), a), 'unknown', 'Output.Ok'],
    ['an unknown input field', operations([{ Op: 1, Key: 'k', Value: 'a', TTL: 0 }, {}], a), 'unknown', 'Input.TTL'],
    ['an unknown field of the operation', operations(put('a', {}, { Failed: true }), a), 'unknown', 'field Failed'],
    ['metadata', operations(put('a', {}, { Metadata: { node: 1 } }), a), true],
    [
      'the result of an append',
      operations([{ Op: 2, Key: 'k', Value: 'a' }, { Value: 'x' }], a),
      'unknown',
      'Output.Value',
    ],
    ['versions on outputs only', operations(put('a'), get({ Value: 'a', Version: 7 })), 'unknown', 'Output.Version'],
    [
      'a return before the call',
      operations(put('a'), put('b', {}, { Return: 3 })),
      'refused',
      'a "Return" of at least 11',
    ],
    [
      'two puts of one version',
      operations(...['a', 'b'].map((Value): Exchange => [{ Op: 1, Key: 'k', Value, Version: 0 }, { Err: 'OK' }])),
      false,
      'put "b" expecting version 0 and got OK',
    ],
  ]);
});

const txn = (Revision: number, ...keys: readonly string[]): Exchange => [
  {
    Type: 'txn',
    Txn: { OperationsOnSuccess: keys.map((Key) => ({ Type: 'put-operation', Put: { Key, Value: { Value: '1' } } })) },
  },
  { Txn: { Results: keys.map(() => ({})) }, Revision },
];
const range = (Revision: number, keys: readonly string[], options = {}, Value: object = { Value: '1' }): Exchange => [
  { Type: 'range', Range: { Start: 'a', End: 'z', ...options } },
  { Range: { KVs: keys.map((Key) => ({ Key, Value, ModRevision: 2 })), Count: keys.length }, Revision },
];

describe("etcd's requests", () => {
  agree([
    ['half of a transaction', operations(txn(2, 'a', 'b'), range(2, ['a'])), false],
    ['a skipped revision', operations(txn(2, 'a'), txn(4, 'b')), false],
    ['a range of keys only', operations(txn(2, 'a'), range(2, ['a'], { KeysOnly: true }, {})), true],
    ['a read of an earlier revision', operations(txn(2, 'a'), txn(3, 'b'), range(3, ['a'], { Revision: 2 })), true],
    ['a wrong read of an earlier revision', operations(txn(2, 'a'), txn(3, 'b'), range(3, [], { Revision: 2 })), false],
    [
      'an unknown option',
      operations(txn(2, 'a'), range(2, [], { CountOnly: true })),
      'unknown',
      'Input.Range.CountOnly',
    ],
    ['an unknown option that is off', operations(txn(2, 'a'), range(2, ['a'], { CountOnly: false })), true],
    [
      'an unknown request',
      operations(txn(2, 'a'), [{ Type: 'deleteRange' }, {}], range(3, [])),
      'unknown',
      '"deleteRange"',
    ],
    ['only unknown requests', operations([{ Type: 'moveLeader' }, {}]), 'unknown', '"moveLeader"'],
    ['an unknown refusal', operations(txn(2, 'a'), [txn(3, 'b')[0], { ClientError: 'full' }]), 'unknown', '"full"'],
    ['data from before the report', operations(range(9, ['a'])), 'unknown', 'start at revision 9'],
  ]);

  test('a report is valid only if all its client files were checked', async () => {
    const [first, second] = operations(txn(2, 'a'), range(2, ['a'])).split('\n') as [string, string];
    write({
      'report/client-1/operations.json': first,
      'report/client-2/operations.json': second,
      'report/traffic.json': '{}',
    });
    const files = ['report/client-1/operations.json', 'report/client-2/operations.json'];
    expect([
      (await command('report'))[0],
      (await command('--merge', ...files))[0],
      await library('report', undefined),
    ]).toEqual([true, true, true]);
    expect(await command(files[0]!)).toEqual(['unknown', expect.stringContaining('whole folder')]);
    write({ 'report/client-3/watch.json': '{"Request": {"Key": "a", "NoDelete": true}}' });
    expect(await command('report')).toEqual(['unknown', expect.stringContaining('NoDelete')]);
    expect(await library('report', undefined)).toBe('unknown');
  });
});

/** Builds sequential ops in Jepsen's text format. Each op is given as `process|f|value` or `process|f|value|result`. */
const text = (...ops: readonly string[]): string =>
  ops
    .map((op) => op.split('|'))
    .map(
      ([process, f, value, result = value]) =>
        `${process}\t:invoke\t:${f}\t${value}\n${process}\t:ok\t:${f}\t${result}\n`,
    )
    .join('');
const edn = (...ops: readonly string[]): string =>
  text(...ops).replace(/^(\d+)\t(\S+)\t(\S+)\t(.*)$/gm, '{:process $1 :type $2 :f $3 :value $4}');

describe("Jepsen's text format", () => {
  const withError = (error: string): string =>
    `${text('0|write|3')}1\t:invoke\t:write\t4\n1\t:info\t:write\t4\t${error}\n${text('0|read|nil|3')}`;
  const converges = ['0|add|3', '1|read|nil|0', '0|read|nil|3'];
  agree([
    ['an error with an open quote', withError('indeterminate: said "no'), true],
    ['an error with brackets', withError("can't reach http://n1:2379 (refused]: #3"), true],
    ['an error on two lines', withError('ERROR: deadlock\n  Detail: process 7 waits'), true],
    ['an unparsable op in a log', `INFO start\n${text('0|write|3')}0\t:ok\t"read"\t4\n`, 'unknown', 'line 4'],
    ['an abbreviated value', text('0|add|1', '0|add|2', '0|read|nil|#{1 ...}'), 'unknown', 'abbreviated'],
    ['a value of several forms', text('0|write|1 2', '0|read|nil|1'), 'unknown', 'EDN form'],
    ['a counter that converges', text(...converges, '1|read|nil|3'), 'unknown', '--workload pn-counter'],
    ['a counter that does not converge', text(...converges), false],
    ['a set that converges', text('0|add|3', '1|read|nil|[]', '1|read|nil|[3]'), 'unknown', '--workload g-set'],
    [
      'an early read of a process that ended',
      text('2|read|nil|0', ...converges, '1|read|nil|3'),
      true,
      'history.edn',
      'g-counter',
    ],
    ['a counter without final reads', text('1|read|nil|0', '0|add|3'), 'unknown', 'history.edn', 'g-counter'],
    ['causal ops without their links', text('0|read-init|nil', '0|write|1'), 'unknown', 'history.edn', 'causal'],
    ['consumers of a log', text('0|assign|["k"]', '0|poll|[[:poll]]|[[:poll {}]]'), 'unknown', 'history.edn', 'kafka'],
  ]);

  test('node logs in a run folder are skipped', async () => {
    const message = '{"type": "ok", "src": "n1"}';
    write({
      'run/history.edn': edn('0|write|1'),
      'run/empty.log': '',
      'run/n1/blank.log': '\n',
      'run/n1/out.json': message,
    });
    expect(await command('run')).toEqual([true, expect.stringContaining('empty.log, blank.log, out.json')]);
    write({ 'empty/history.edn': '' });
    expect((await command('empty'))[0]).toBe('unknown');
  });
});

describe('CSV', () => {
  const table = (separator: string, ...ops: readonly string[]): string =>
    [
      'process|type|f|key|value',
      ...ops.flatMap((op) => [`0|invoke|${op.replace(/^(read\|.*\|).*/, '$1')}`, `0|ok|${op}`]),
    ]
      .join('\n')
      .replaceAll('|', separator);
  const sum = (separator: string, total: string): string =>
    table(separator, 'add|c|600', 'add|c|400', `read|c|${total}`);
  const keys = (a: string, b: string): string => table(',', `write|${a}|5`, `write|${b}|6`, `read|${a}|5`);
  agree([
    ['a point that may group digits', sum(';', '1.000'), 'refused', 'input:7:1:'],
    ['a point that may group digits, with tab separators', sum('\t', '1.000'), 'refused'],
    ['a comma that may be a decimal separator', sum(';', '1,000'), 'refused'],
    ['a comma that groups digits', sum(',', '"1,000"'), true],
    ['an apostrophe that groups digits', sum(';', "1'000"), true],
    ['three decimals among other decimals', table(';', 'write|x|0.5', 'write|x|1.250', 'read|x|1.25'), true],
    ['the keys 1.1 and 1.10', keys('1.1', '1.10'), true],
    ['the keys 7 and 007', keys('7', '007'), true],
    ['the values 1.1 and 1.10', table(',', 'write|x|1.1', 'write|x|1.10', 'read|x|1.1'), 'unknown', 'written as 1.10'],
    ['a value that is always written as 1.0', table(',', 'write|x|1.0', 'write|x|1.0', 'read|x|1'), true],
    ['a duplicate column', 'process,type,f,value,value\n0,invoke,write,1,2', 'refused', 'a second value'],
    ['an op above the header', `0,ok,write,x,1\n${table(',', 'read|x|1', 'write|x|2')}`, 'unknown', 'above the header'],
    ['values in another column', table(',', 'write|x|1', 'read|x|2').replace('value', 'val'), 'unknown', '"val"'],
  ]);
});

describe('JSON', () => {
  const done = (f: string, asked: object, answered = asked): readonly object[] => [
    { process: 0, type: 'invoke', f, ...asked },
    { process: 0, type: 'ok', f, ...answered },
  ];
  const [one, read] = [done('write', { value: 1 }), done('read', {}, { value: 2 })];
  const sessions = (event: object): string => JSON.stringify([[{ events: [event], committed: true }]]);
  agree([
    ['a second array of ops', JSON.stringify({ a: one, b: read }), 'unknown', 'field "b"'],
    [
      'an initial value next to the ops',
      JSON.stringify({ initial: 2, history: [...read, ...one] }),
      'unknown',
      '--initial',
    ],
    [
      'a write that may have been refused',
      JSON.stringify([...one, ...done('write', { value: 3 }, { result: 'BUSY' }), ...read]),
      'unknown',
      'results of write ops',
    ],
    [
      'a write that returns a version',
      JSON.stringify(done('write', { value: 3 }, { result: 7 })),
      'unknown',
      'results of write ops',
    ],
    [
      'a violation despite such a write',
      JSON.stringify([...done('write', { value: 3 }, { result: 7 }), ...read]),
      false,
    ],
    [
      'an ok that says it failed',
      JSON.stringify(done('cas', { value: [1, 2] }, { swapped: false })),
      'unknown',
      '"swapped": false',
    ],
    ['a title next to the ops', JSON.stringify({ title: 'x', history: one, nodes: ['n1'] }), true],
    ['results in another field', JSON.stringify([...one, ...done('read', {}, { data: 1 })]), 'unknown', '"data"'],
    [
      'a latency on every completion',
      JSON.stringify([...done('write', { value: 1 }, { ms: 1 }), ...done('read', {}, { ms: 1 })]),
      false,
    ],
    [
      'registers named in another field',
      JSON.stringify([...done('write', { register: 'x', value: 1 }), ...done('read', { register: 'y' }, { value: 1 })]),
      'unknown',
      '--key register',
    ],
    [
      'a named client that has only an op of unknown outcome',
      JSON.stringify([
        { process: 'a', type: 'info', f: 'write', value: 2 },
        { process: 'b', type: 'ok', f: 'write', value: 1 },
        { process: 'b', type: 'ok', f: 'read', value: 2 },
      ]),
      true,
    ],
    ['an unknown dbcop field', sessions({ Write: { variable: 0, version: 1, ttl: 5 } }), 'unknown', '"ttl"'],
    ['an unknown dbcop event', sessions(['delete', 0, 1]), 'refused', 'expected an event'],
    ['a type after many colons', JSON.stringify([one[0], { ...one[1], type: `${':'.repeat(50_000)}ok` }]), true],
  ]);
});

describe('op names from Jepsen tests', () => {
  const sent = ['0|publish|"a"', '0|publish|"b"'];
  agree([
    [
      'final-read is the only read that must be complete',
      edn('0|add|2', '1|read|nil|0', '1|final-read|nil|2'),
      true,
      'as a final read',
    ],
    ['final-read of a counter', edn('0|add|2', '1|final-read|nil|0'), false, '', 'counter-bounds'],
    ['strong-read of a set', edn('0|add|1', '0|add|2', '1|strong-read|nil|#{2}'), false, '', 'set-full'],
    ['fetch until nothing is left', edn(...sent, '1|fetch|nil|["b"]', '1|fetch|nil|[]'), false, '"a" was enqueued'],
    ['fetch that stops early', edn(...sent, '1|fetch|nil|["b"]'), 'unknown', 'more may be left'],
    ['next-message and crash', edn(...sent, '1|next-message|nil|"a"', '1|crash|nil', '2|fetch|nil|["b"]'), true],
  ]);
});

describe('unsupported ops', () => {
  const predicate = edn(
    '0|init|{:x 1}',
    '0|txn|[[:rp [:mod 2 1] nil] [:insert :y 2]]|[[:rp [:mod 2 1] {:x 1}] [:insert :y 2]]',
  );
  const watch = edn('0|write|1', '1|final-watch|nil|{:revision 2 :log []}');
  agree([
    ['a predicate read', predicate, true],
    ['a predicate read in a named workload', predicate, 'refused', 'predicate reads', 'long-fork'],
    ['a watch without events', watch, 'unknown', 'no watch delivered'],
  ]);
});

test('a session history starts from 0 unless --initial overrides it', async () => {
  write({ 'sessions.txt': 'r(1,0,0,1)\nw(1,5,0,1)\nr(1,5,1,2)\nr(2,0,1,2)\nw(2,0,0,-1)\n' });
  const verdicts = [];
  for (const args of [[], ['--initial', '0'], ['--initial', '7']]) {
    verdicts.push((await command('sessions.txt', '--model', 'strong-session-causal', ...args))[0]);
  }
  expect(verdicts).toEqual([true, true, false]);
  const history = await readHistory(join(cwd, 'sessions.txt'));
  expect(check(history, { workload: 'rw-register', initial: 0 }).valid).toBe(true);
});

test('both the library and the CLI reject a linearizability check of a history without invocations', async () => {
  write({
    completions: JSON.stringify([
      { process: 0, type: 'ok', f: 'write', value: 1 },
      { process: 1, type: 'ok', f: 'read' },
    ]),
  });
  expect((await command('completions', '--model', 'linearizable'))[0]).toBe('refused');
  const history = await readHistory(join(cwd, 'completions'));
  expect(() => check(history, { workload: 'register', model: 'linearizable' })).toThrow(
    errorWith('unsupported', 'linearizable', 'real-time order'),
  );
});

test('--initial resolves an initial value that is stored next to the ops', async () => {
  const history = [
    { process: 0, type: 'invoke', f: 'read' },
    { process: 0, type: 'ok', f: 'read', value: 2 },
  ];
  write({ initial: JSON.stringify({ initial: 2, history }) });
  expect((await command('initial', '--workload', 'register', '--initial', '2'))[0]).toBe(true);
});

test('a violation that is downgraded to unknown has no evidence', async () => {
  write({ gap: operations([{ Op: 0, Key: 'k', Stale: true }, { Value: 'a' }]) });
  const { stdout } = await ftestHere(['check', 'gap', '--json'], { cwd });
  expect(JSON.parse(stdout)).toMatchObject({ valid: 'unknown', anomalies: [], evidence: { failures: [] } });
});
