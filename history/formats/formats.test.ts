/** Tests each format on samples in the style of the tool that writes it. */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import type { History } from '../history.ts';
import { encodeValue } from '../jsonl.ts';
import { HistoryReader, parseHistory } from '../read.ts';

/** Formats each line as process, type, f, key, and value: `0 invoke write x 1`. */
const opsOf = (history: History): readonly string[] =>
  [...history.ops()].map(({ process, type, f, key, value }) =>
    [process, type, f, ...(key === undefined ? [] : [encodeValue(key)]), encodeValue(value)].join(' '),
  );

const register = ['0 invoke write 3', '0 ok write 3', '1 invoke read null', '1 ok read 4'];
const transactions = (...values: readonly [number, string, string?, string?][]): readonly string[] =>
  values.flatMap(([process, asked, done = asked, type = 'ok']) => [
    `${process} invoke txn ${asked}`,
    `${process} ${type} txn ${done}`,
  ]);

const formats: readonly (readonly [name: string, text: string, ops: readonly string[]])[] = [
  [
    "Jepsen's history.txt",
    '0\t:invoke\t:write\t3\n0\t:ok\t:write\t3\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t4\n',
    register,
  ],
  [
    "Jepsen's log, with unrelated lines",
    [
      '2026-03-01 09:00:00,000{GMT}\tINFO\t[main] jepsen.cli: Test options:',
      ' {:concurrency 2}',
      '2026-03-01 09:00:01,000{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:invoke\t:write\t3',
      '2026-03-01 09:00:01,010{GMT}\tINFO\t[jepsen nemesis] jepsen.util: :nemesis\t:info\t:kill\t#object[x 0x1 "y]',
      '2026-03-01 09:00:01,020{GMT}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:ok\t:write\t3',
      'java.net.SocketTimeoutException: Read timed out',
      'INFO  jepsen.util - 1\t:invoke\t:read\tnil',
      'INFO  jepsen.util - 1\t:ok\t:read\t4',
    ].join('\n'),
    [register[0]!, 'nemesis info kill null', ...register.slice(1)],
  ],
  [
    "Jepsen's lines with spaces for tabs, and an error",
    '0  :invoke  :cas  [1 2]\n0  :info  :cas  [1 2]  :timeout\n',
    ['0 invoke cas [1,2]', '0 info cas [1,2]'],
  ],
  [
    'CSV',
    'process,type,f,value,comment\n0,invoke,write,3,"a, b"\n0,ok,write,3,\n1,invoke,read,,\n1,ok,read,4,"two\nlines"\n',
    register,
  ],
  [
    'CSV from Excel in a European locale',
    'sep=;\r\nType;Process;F;Value\r\nINVOKE;0;write;3\r\nOK;0;write;3\r\n;;;\r\ninvoke;1;read;\r\nok;1;read;4\r\n',
    register,
  ],
  [
    'CSV with a space after each comma',
    'process, type, f, value\n0, invoke, write, 3\n0, ok, write, "3"\n1, invoke, read, \n1, ok, read, 4\n',
    register,
  ],
  [
    "Jepsen's lines with ANSI colours",
    [
      '\u001b[32mINFO\u001b[0m  jepsen.util - \u001b[1m0\u001b[0m\t:invoke\t:write\t3',
      '\u001b[32mINFO\u001b[0m  jepsen.util - 0\t:ok\t:write\t3\u001b[0m',
      'INFO  jepsen.util - 1\t:invoke\t:read\tnil',
      'INFO  jepsen.util - 1\t:ok\t:read\t4',
    ].join('\n'),
    register,
  ],
  [
    'CSV of transactions',
    'process\ttype\tvalue\n0\tinvoke\t"[[""r"", 1, null]]"\n0\tok\t[[:r 1 7]]\n',
    ['0 invoke txn [["r",1,null]]', '0 ok txn [[":r",1,7]]'],
  ],
  [
    'the text of Plume and PolySI',
    'w(1,5,7,1)\nr(2,0,7,1)\nw(1,9,0,-1)\nr(1,5,8,2)\n',
    transactions(
      [7, '[["w",1,5],["r",2,null]]'],
      [0, '[["w",1,9]]', '[["w",1,9]]', 'fail'],
      [8, '[["r",1,null]]', '[["r",1,5]]'],
    ),
  ],
  [
    "dbcop's text",
    '// a comment\n[x:=1 y==?] [x:=2]!\n---\n[x==1]\n',
    transactions(
      [0, '[["w","x",1],["r","y",null]]'],
      [0, '[["w","x",2]]', '[["w","x",2]]', 'fail'],
      [1, '[["r","x",null]]', '[["r","x",1]]'],
    ),
  ],
  [
    "AWDIT's test text",
    'w 0 0\n=====\nr 0 0\n-----\nw 0 1\nr 1 0\n',
    transactions([0, '[["w",0,0]]'], [1, '[["r",0,null]]', '[["r",0,0]]'], [1, '[["w",0,1],["r",1,null]]']),
  ],
  [
    "dbcop's sessions",
    '[[{"events":[{"Write":{"variable":0,"version":1}}],"committed":true}],[{"events":[["r",0,1],["w",1,2]],"committed":false}]]',
    transactions([0, '[["w",0,1]]'], [1, '[["r",0,null],["w",1,2]]', '[["r",0,null],["w",1,2]]', 'fail']),
  ],
  [
    "dbcop's legacy format",
    '{"params":{"id":0,"n_node":1,"n_variable":1,"n_transaction":1,"n_event":2},"data":[[{"events":[{"write":true,"variable":0,"value":1,"success":true},{"write":false,"variable":1,"value":0,"success":true}],"success":true}]]}',
    transactions([0, '[["w",0,1],["r",1,null]]']),
  ],
  [
    "Porcupine's operations, which touch",
    '{"ClientId":1,"Input":{"Op":1,"Key":"k","Value":"a"},"Call":10,"Output":{"Value":""},"Return":20}\n' +
      '{"ClientId":1,"Input":{"Op":0,"Key":"k","Value":""},"Call":20,"Output":{"Value":"a"},"Return":30}\n',
    ['0 invoke put "k" "a"', '1 invoke get "k" null', '0 ok put "k" "a"', '1 ok get "k" "a"'],
  ],
  [
    "requests of etcd's robustness tests",
    [
      {
        Type: 'txn',
        Txn: { OperationsOnSuccess: [{ Type: 'put-operation', Put: { Key: 'a', Value: { Value: '1' } } }] },
      },
      { Type: 'range', Range: { Start: 'b', End: '' }, Txn: null },
      { Type: 'defragment', Defragment: {} },
      { Type: 'compact', Compact: { Revision: 2 } },
    ]
      .map((Input, i) => {
        const outputs = [
          { Txn: { Failure: false, Results: [{}] }, Revision: 2, 'member-id': '8e9e05c52164694d' },
          { Range: { KVs: null, Count: 0 }, Revision: 2 },
          { Defragment: {}, Revision: -1 },
          { Error: 'timed out' },
        ];
        return JSON.stringify(
          { ClientId: 4, Input, Call: 10 * i, Output: outputs[i], Return: 10 * i + 5, Metadata: null },
          null,
          2,
        );
      })
      .join('\n'),
    [
      '0 invoke etcd-txn {"Type":"txn","Txn":{"OperationsOnSuccess":[{"Type":"put-operation","Put":{"Key":"a","Value":{"Value":"1"}}}]}}',
      '0 ok etcd-txn {"Txn":{"Results":[{}]},"Revision":2}',
      '0 invoke etcd-range {"Type":"range","Range":{"Start":"b"}}',
      '0 ok etcd-range {"Range":{"Count":0},"Revision":2}',
      '0 invoke etcd-compact {"Type":"compact","Compact":{"Revision":2}}',
    ],
  ],
];

describe('parses the ops of', () => {
  test.each(formats)('%s', (_, text, ops) => {
    const bytes = Buffer.from(text);
    expect(opsOf(parseHistory(bytes))).toEqual(ops);
    const reader = new HistoryReader();
    for (const byte of bytes) reader.feed(Uint8Array.of(byte));
    expect(opsOf(reader.finish())).toEqual(ops);
    expect(opsOf(parseHistory(text.replace(/\r?\n/g, '\r\n')))).toEqual(ops);
    expect(opsOf(parseHistory(Buffer.from(`\ufeff${text}`, 'utf16le')))).toEqual(ops);
  });

  test('sessions are not ordered relative to each other', () => {
    expect(parseHistory('w(1,5,7,1)\n').realTime).toBe(false);
    expect(parseHistory('0\t:invoke\t:write\t3\n').realTime).toBe(true);
  });
});

describe('unreadable input is reported with its position', () => {
  test.each([
    ['r(1,2,3,4)\nr(1,2,3)', 'h:2:1: expected r(key,value,session,transaction) or w(…), found r(1,2,3)'],
    ['r(1,2,3,4)\nr(1,2,4,4)', 'h:2:1: expected transaction 4 in one session, found sessions 3 and 4'],
    ['w 0 1\nwrite 1 2', 'h:2:1: expected r key value, w key value, or a line of - or =, found write 1 2'],
    [
      'process,type,f,value\n0,invoke,write,1.7E+18',
      'h:2:1: expected all digits of value, found 1.7E+18, as spreadsheets',
    ],
    ['process,type,f,value\n0,begin,write,1', 'h:2:1: expected invoke, ok, fail, or info for type, found "begin"'],
    ['process,type,f,value\n0,ok,write,[1,2]', 'h:2:1: expected 4 cells to match the header, found 5: quote cells'],
    ['0\t:ok\t:write\t3\nnothing', 'h:2:1: expected process, type, f, and value, separated by tabs, found nothing'],
    [
      '{"ClientId":1,"Input":{"Op":9},"Call":1,"Return":2}',
      'h:1:1: expected an "Input" with "Op" (0 get, 1 put, 2 append)',
    ],
    ['{"ClientId":1,"Input":{"Op":0,"Key":"k"},"Call":1}', 'h:1:1: expected an integer for "return", found none'],
    ['[[{"events":[{"Lock":1}]}]]', 'h:1:1: expected an event: Read or Write of a variable'],
    ['PK\x03\x04\x14\x00', 'h:1:1: expected a history, found a zip archive: unpack it first'],
    ['<html><body>', 'h:1:1: expected a history, found <html><body>'],
  ])('%j', (text, message) => {
    expect(() => parseHistory(Buffer.from(text, 'latin1'), { file: 'h' })).toThrow(message);
  });

  test('text in a legacy code page', () => {
    const text = 'process,type,f,value\n0,invoke,write,1\n0,ok,write,Gr\xfc\xdfe\n';
    expect(() => parseHistory(Buffer.from(text, 'latin1'), { file: 'h' })).toThrow('h:3:1: expected text in UTF-8');
  });
});

describe('excessive nesting is rejected in', () => {
  const deep = `${'['.repeat(100_000)}${']'.repeat(100_000)}`;
  test.each([
    ["Jepsen's text", `0\t:invoke\t:write\t${deep}\n`],
    ["Porcupine's operations", `{"ClientId":1,"Input":${deep},"Call":1,"Return":2}`],
    ["dbcop's sessions", `[[{"events":${deep}}]]`],
    ['a table', `process,type,f,value\n0,invoke,write,${deep}\n`],
  ])('%s', (_, text) => {
    expect(() => parseHistory(text)).toThrow('at most 512 levels of nesting');
  });
});

test('the error column is a value if it is one EDN form, and text otherwise', () => {
  const errorOf = (error: string) => parseHistory(`0\t:fail\t:cas\t[1 2]\t${error}\n`).error(0);
  const errors = [':precondition-failed', '[:busy 3]', 'timeout', 'said "no'].map(errorOf);
  expect(errors.map((error) => encodeValue(error!))).toEqual([
    '":precondition-failed"',
    '[":busy",3]',
    '"timeout"',
    '"said \\"no"',
  ]);
});

test('points in the times of a table with semicolons group digits, unless other times have decimals', () => {
  const timesOf = (...times: readonly string[]) => [
    ...parseHistory(['time;process;type;f', ...times.map((time) => `${time};0;ok;read`)].join('\n')).times,
  ];
  expect(timesOf('999', '13.000', '1.000.000')).toEqual([999, 13_000, 1_000_000]);
  expect(timesOf('1.234', '1.5')).toEqual([1.234, 1.5]);
});
