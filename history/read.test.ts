import { Buffer } from 'node:buffer';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { afterAll, describe, expect, test } from 'vitest';
import { numRuns, sampled } from '../dev/testing/cases.ts';
import { errorWith } from '../dev/testing/error-with.ts';
import { hasRecorded, recordedPath } from '../dev/testing/outside.ts';
import { validatePairing } from './completions.ts';
import type { History } from './history.ts';
import { encodeHistory } from './jsonl.ts';
import { HistoryError, MalformedHistory } from './malformed.ts';
import { HistoryReader, parseHistory, type ReadHistoryOptions, type ReadOptions, readHistory } from './read.ts';

const textOf = (history: History): string => [...encodeHistory(history)].join('');

/** Returns the encoded history or the error message. */
function outcome(chunks: Iterable<Uint8Array>, options: ReadOptions = {}): string {
  const reader = new HistoryReader({ file: 'h', ...options });
  try {
    for (const chunk of chunks) reader.feed(chunk);
    const history = reader.finish();
    return `${textOf(history)}${history.cutAtLine ?? ''}`;
  } catch (error) {
    if (error instanceof MalformedHistory) return error.message;
    throw error;
  }
}

async function* streamOf(...chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array, void, void> {
  yield* chunks;
}

const read = (bytes: Uint8Array, options: ReadHistoryOptions = {}): Promise<History> =>
  readHistory(streamOf(bytes), { file: 'h', ...options });

const jsonLine = (fields = ''): string => `{"process":0,"type":"invoke","f":"write"${fields}}`;

const samples: Readonly<Record<string, string>> = {
  'JSON lines': `\ufeff{"index":0,"time":12,"process":0,"type":"invoke","f":"txn","key":":x","value":[["r","é𝄞",null],{"a\\u00e9":-1.5e3}]}\r\n\r\n{"process":"nemesis","type":"info","f":"kill","value":12345678901234567890,"error":true,"node":"n1","more":{"#edn":"#{1}"}}\n`,
  'a JSON array':
    '[{"process":0,"type":"invoke","f":"w","value":null} ,\n {"process":0,"type":"ok","f":"w","value":[]}\n]',
  'EDN lines':
    '#jepsen.history.Op{:index 0, :time 12, :process 0, :type :invoke, :f :txn, :value [[:r "é𝄞\\u00e9\\n" nil] #{1 2.5} \\a \\é sym -7 12N 1/2]}\r\n{:process :nemesis :type :info :f :kill :é 1, :x #inst "2020", :y #:n{:a 1} :z ##NaN}\n',
  'an EDN list':
    '; comment é\n({:process 0 :type :invoke :f :w :value nil}\n #_ {:a 1} ; more\n {:type :ok :process 0, :f :w})\n',
  'bad JSON': `${jsonLine()}\n${jsonLine(',"é":"𝄞","value":tru')}\n`,
  'bad EDN': '[{:process 0 :type :invoke :f :w :é "𝄞" :value 08x}]',
  'truncated JSON': `${jsonLine()}\n${jsonLine().slice(0, -4)}`,
  'truncated EDN': '[{:process 0 :type :invoke :f :w :value [1 "two',
};

describe('chunked input', () => {
  test.each(Object.entries(samples))('gives the same result for %s at any split', (_, text) => {
    const bytes = Buffer.from(text);
    const whole = outcome([bytes]);
    for (let at = 0; at <= bytes.length; at++) {
      expect(outcome([bytes.subarray(0, at), bytes.subarray(at)]), `split at ${at}`).toBe(whole);
    }
    expect(outcome(Array.from(bytes, (byte) => Uint8Array.of(byte)))).toBe(whole);
    const tolerant = { tolerateTruncatedTail: true };
    expect(
      outcome(
        Array.from(bytes, (byte) => Uint8Array.of(byte)),
        tolerant,
      ),
    ).toBe(outcome([bytes], tolerant));
  });
});

describe('malformed text is rejected with its position', () => {
  test.each([
    [
      jsonLine().replace('invoke', 'okay'),
      '1:21: expected one of "invoke", "ok", "fail", "info" for type, found "okay"',
    ],
    ['{:process 0\n :type :okay}', '2:8: expected one of :invoke, :ok, :fail, :info for type, found :okay'],
    [jsonLine().replace('0', '-1'), '1:12: expected a non-negative integer or a name for "process", found -1'],
    [jsonLine().replace('0', '1.5'), '1:12: expected a non-negative integer or a name for "process", found 1.5'],
    [
      jsonLine(',"time":"noon"'),
      '1:49: expected nanoseconds or a date such as 2026-01-31T12:00:00Z for "time", found "noon"',
    ],
    ['{"process":0,"f":"w"}', '1:1: expected an op with the field "type", found an op without it'],
    ['{:process 0 :type :ok}', '1:1: expected an op with the field :f, found an op without it'],
    [jsonLine(',"f":"read"'), '1:42: expected each field once, found a second "f"'],
    [jsonLine(',"a":1,"a":2'), '1:48: expected each field once, found a second "a"'],
    [jsonLine(',"value":{"b":1,"b":2}'), '1:50: expected a map with unique keys, found a duplicate key'],
    [`${jsonLine()}\n${jsonLine().slice(0, -1)}\n`, '2:41: expected , or }, found the end of the line'],
    [`${jsonLine().slice(0, -1)}\n${jsonLine()}`, '2:1: expected , or }, found {'],
    [jsonLine().slice(0, -1), '1:41: expected , or }, found the end of the file'],
    [jsonLine(',"value":"é𝄞",,'), '1:55: expected a quoted field name, found ,'],
    [jsonLine(',"value":[1,]'), '1:53: expected a value, found ]'],
    [jsonLine(',"value":01'), '1:50: expected a number, found 01'],
    [jsonLine(',"value":1e999'), '1:50: expected a number within ±1.8e308, found 1e999'],
    [jsonLine(',"value":"\t"'), '1:51: expected the end of the string, found the byte 0x09'],
    [jsonLine(',"value":"\\x"'), '1:50: expected a string with valid JSON escapes, found an invalid escape'],
    [
      jsonLine(',"value":{"#edn":"#{1 1}"}'),
      '1:50: expected EDN text for "#edn", found a duplicate element where EDN has a set with unique elements',
    ],
    [`${jsonLine()}\nnull`, '2:1: expected an op: an object { … }, found null'],
    [`[${jsonLine()}`, '1:43: expected an op or ], found the end of the file'],
    [`[${jsonLine()}] x`, '1:45: expected the end of the file, found x'],
    ['({:process 0 :type :ok :f :w}]', '1:30: expected an op: a map { … }, found ]'],
    [
      'garbage',
      '1:1: expected a history, found garbage: ftest reads JSON lines, EDN, CSV, and the other formats in docs/reference/history-formats.md',
    ],
    [
      'process,typ,f,value\n0,invoke,write,1',
      '1:1: expected a history, found process,typ,f,value: a table of ops needs a header with the columns process, type, f, and value',
    ],
    [
      '0,:invoke,:write,3',
      '1:1: expected a history, found 0,:invoke,:write,3: a table of ops needs a header with the columns process, type, f, and value',
    ],
    ['{:process 0 :type :ok :f :w :value}', '1:35: expected a value for :value, found }'],
  ])('%s', (text, message) => {
    expect(outcome([Buffer.from(text)])).toBe(`h:${message}`);
  });

  test('invalid UTF-8', () => {
    const bytes = Buffer.from(jsonLine(',"value":"é"'));
    bytes[bytes.indexOf(0xc3) + 1] = 0x28;
    expect(outcome([bytes])).toBe('h:1:50: expected text in UTF-8, found invalid bytes: save it as UTF-8');
    expect(outcome([Buffer.from('{:process 0 :f :\xff}', 'latin1')])).toBe(
      'h:1:17: expected text in UTF-8, found invalid bytes: save it as UTF-8',
    );
  });

  test.each([
    ['JSON arrays', (n: number) => jsonLine(`,"value":${'['.repeat(n)}${']'.repeat(n)}`)],
    ['JSON objects', (n: number) => jsonLine(`,"value":${'{"a":'.repeat(n)}1${'}'.repeat(n)}`)],
    ['EDN vectors', (n: number) => `{:process 0 :type :ok :f :w :value ${'['.repeat(n)}${']'.repeat(n)}}`],
    ['EDN tags', (n: number) => `{:process 0 :type :ok :f :w :value ${'#a '.repeat(n)} 1}`],
    ['EDN discards', (n: number) => `{:process 0 :type :ok :f :w ${'#_ '.repeat(n)} ${'1 '.repeat(n)}}`],
  ])('%s deeper than the limit', (_, nested) => {
    expect(outcome([Buffer.from(nested(500))])).not.toContain('expected');
    expect(outcome([Buffer.from(nested(600))])).toContain('expected at most 512 levels of nesting, found more');
    expect(outcome([Buffer.from(nested(100_000))])).toContain('expected at most 512 levels of nesting, found more');
  });

  test.each([
    ['JSON', jsonLine(`,"value":"${'x'.repeat(3000)}"`)],
    ['EDN', `{:process 0 :type :ok :f :w :value "${'x'.repeat(3000)}"}`],
  ])('an oversized op in %s is rejected without buffering it', (_, text) => {
    const reader = new HistoryReader({ file: 'h', formLengthMax: 2000 });
    const chunk = Buffer.from(text);
    let fed = 0;
    const feedAll = (): void => {
      for (; fed < 100; fed++) reader.feed(fed === 0 ? chunk.subarray(0, 50) : Buffer.alloc(50, 'x'));
    };
    expect(feedAll).toThrow('h:1:1: expected an op of at most 2000 bytes, found a longer one');
    expect(fed).toBeLessThan(60);
    expect(outcome([chunk], { formLengthMax: 2000 })).toContain('at most 2000 bytes');
    expect(outcome([chunk], { formLengthMax: 4000 })).not.toContain('expected');
  });

  test('a comment of any length is skipped', () => {
    const op = '#_ 1 {:process 0 :type :ok :f :w}';
    const chunks = [`; ${'x'.repeat(3000)}`, '; y', `\n${op}`, `;${'z'.repeat(3000)}`].map((text) => Buffer.from(text));
    expect(outcome(chunks, { formLengthMax: 100 })).toBe(outcome([Buffer.from(op)]));
    const behind = ['; [x', 'y]\n#', op.slice(1)].map((text) => Buffer.from(text));
    expect(outcome(behind)).toBe(outcome([Buffer.from(op)]));
  });
});

describe('format detection', () => {
  const found = (text: string, file: string): string => {
    try {
      return String(parseHistory(text, { file }).length);
    } catch (error) {
      return `${(error as Error).constructor.name} ${(error as Error).message}`;
    }
  };
  test.each([
    ['h.jsonl', `# today\n${jsonLine()}`, '1'],
    ['h.json.gz', '#today', '0'],
    ['stdin', `// today\n${jsonLine()}`, '1'],
    ['stdin', `; today\n${jsonLine()}`, '1'],
    ['h.jsonl', `${jsonLine()}\n# today`, '1'],
    ['h.jsonl', 'garbage', 'MalformedHistory h.jsonl:1:1: expected an op: an object { … }, found garbage'],
    ['h.edn', '# today\n{:process 0}', 'MalformedHistory h.edn:1:2: expected a tag, found a space'],
    ['h.jsonl', '#jepsen.history.Op{:process 0 :type :ok :f :w}', '1'],
    ['h.jsonl', '; today\n{:process 0 :type :ok :f :w}', '1'],
    ['h.jsonl', '#_ {:a 1} {:process 0 :type :ok :f :w}', '1'],
    ['h.edn', jsonLine(), '1'],
    ['h.json', '', '0'],
    [
      'h.json',
      '{\n  "name": 1\n}',
      'NoHistory h.json:1:1: expected an op with the field "process", found an op without it',
    ],
    [
      'h.json',
      '{"name":1,"type":"module"}',
      'NoHistory h.json:1:18: expected one of "invoke", "ok", "fail", "info" for type, found "module"',
    ],
    ['h.json', '[{"name":1}]', 'NoHistory h.json:1:2: expected an op with the field "process", found an op without it'],
    ['h.edn', '{:name 1}', 'NoHistory h.edn:1:1: expected an op with the field :process, found an op without it'],
    [
      'h.edn',
      '{:process 0}',
      'MalformedHistory h.edn:1:1: expected an op with the field :type, found an op without it',
    ],
    [
      'h.edn',
      '{:process 0 :type :ok :f :w}\n{:name 1}',
      'MalformedHistory h.edn:2:1: expected an op with the field :process, found an op without it',
    ],
  ])('of %s containing %j', (file, text, expected) => {
    expect(found(text, file)).toBe(expected);
  });

  test('does not depend on chunk boundaries', () => {
    for (const text of [
      `# today\n${jsonLine()}`,
      '#jepsen.history.Op{:process 0 :type :ok :f :w}',
      `;\n${jsonLine()}`,
    ]) {
      for (const file of ['h.jsonl', 'h.edn']) {
        const whole = outcome([Buffer.from(text)], { file });
        expect(
          outcome(
            Array.from(Buffer.from(text), (byte) => Uint8Array.of(byte)),
            { file },
          ),
        ).toBe(whole);
      }
    }
  });

  test('supports UTF-16', () => {
    for (const mark of ['\ufeff', '']) {
      const text = Buffer.from(`${mark}${jsonLine(',"value":"é"')}`, 'utf16le');
      for (const bytes of [text, Buffer.from(text).swap16()]) {
        const history = parseHistory(bytes);
        expect(history.value(0)).toBe('é');
        expect(outcome(Array.from(bytes, (byte) => Uint8Array.of(byte)))).toBe(outcome([bytes]));
      }
    }
  });
});

describe('an op without f', () => {
  test('is a transaction if its value is one', () => {
    const value = '[["append",253,1],["r",255,null]]';
    const history = parseHistory(`[{"index":0,"process":1,"type":"invoke","value":${value}}]`);
    expect(history.f(0)).toBe('txn');
    expect(parseHistory('{:process 1 :type :ok :value [[:w :x 1]]}').f(0)).toBe('txn');
  });

  test.each(['[]', '[1]', '[[1,2]]', '"a"'])('is rejected if its value is %s', (value) => {
    expect(outcome([Buffer.from(`{"process":1,"type":"ok","value":${value}}`)])).toBe(
      'h:1:1: expected an op with the field "f", found an op without it',
    );
  });
});

test('error messages replace control characters in quoted input', () => {
  const found = (word: string) => outcome([Buffer.from(`{:process 0 :type ${word}}`)]).split('found ')[1];
  expect(found('"a\u009b\u202e\u2028x"')).toBe('"a\ufffd\ufffd\ufffdx"');
  expect(found('"a\\u001b\\nx"')).toBe('"a\\u001b\\nx"');
});

describe('a file truncated in its last op', () => {
  const whole = `${jsonLine()}\n${jsonLine(',"value":1')}\n`;

  test('is rejected by default', () => {
    expect(() => parseHistory(whole.slice(0, -9))).toThrow('the end of the file');
  });

  test('drops that op and records its line if tolerateTruncatedTail is set', () => {
    const tolerant = { tolerateTruncatedTail: true };
    for (let length = jsonLine().length + 2; length < whole.length - 1; length++) {
      const history = parseHistory(whole.slice(0, length), tolerant);
      expect([history.length, history.cutAtLine]).toEqual([1, 2]);
    }
    expect(parseHistory(whole.slice(0, -1), tolerant)).toMatchObject({ length: 2, cutAtLine: undefined });
    expect(parseHistory(whole, tolerant)).toMatchObject({ length: 2, cutAtLine: undefined });
    expect(parseHistory('({:process 0 :type :ok :f :w}\n{:pro', tolerant)).toMatchObject({ length: 1, cutAtLine: 2 });
  });

  test('is still rejected for earlier errors', () => {
    expect(() => parseHistory(`{"process":0}\n${whole}`, { tolerateTruncatedTail: true })).toThrow('"type"');
  });
});

describe('readHistory', () => {
  const folder = mkdtempSync(join(tmpdir(), 'history-'));
  afterAll(() => rmSync(folder, { recursive: true }));
  const lines = `${Array.from({ length: 20_000 }, (_, i) => jsonLine(`,"value":${i}`)).join('\n')}\n`;

  test('reads plain and compressed files and streams, and reports progress', async () => {
    for (const [name, bytes] of [
      ['h.jsonl', Buffer.from(lines)],
      ['h.jsonl.gz', gzipSync(lines)],
    ] as const) {
      const file = join(folder, name);
      writeFileSync(file, bytes);
      const progress: number[] = [];
      const history = await readHistory(file, { onProgress: (count) => progress.push(count) });
      expect([history.length, history.value(19_999)]).toEqual([20_000, 19_999]);
      expect(progress.at(-1)).toBe(bytes.length);
      expect((await read(bytes)).length).toBe(20_000);
      const dribble = streamOf(...Array.from({ length: 5 }, (_, i) => bytes.subarray(i, i + 1)), bytes.subarray(5));
      expect((await readHistory(dribble)).length).toBe(20_000);
    }
  });

  test('names the file in messages', async () => {
    const file = join(folder, 'bad.edn');
    writeFileSync(file, '{:process 0}');
    await expect(readHistory(file)).rejects.toThrow(`${file}:1:1: expected an op with the field :type`);
  });

  test('propagates file system errors', async () => {
    await expect(readHistory(join(folder, 'missing'))).rejects.toMatchObject({ code: 'ENOENT' });
  });

  test.each(['', ' \n', '[]', '()', '; nothing', '\ufeff'])('finds no line in %j', async (text) => {
    expect((await read(Buffer.from(text))).length).toBe(0);
  });

  test('detects the format after any amount of whitespace', async () => {
    expect((await read(Buffer.from(`${' '.repeat(100_000)}\n{:process 0 :type :ok :f :w}`))).length).toBe(1);
    expect((await read(Buffer.from(`${'\n'.repeat(60_000)}${jsonLine()}`))).line(0)).toBe(60_001);
  });

  test('rejects a truncated gzip stream unless truncation is tolerated', async () => {
    const bytes = gzipSync(lines);
    const isTruncated = bytes.subarray(0, bytes.length - 3000);
    await expect(read(isTruncated)).rejects.toThrow(MalformedHistory);
    const history = await read(isTruncated, { tolerateTruncatedTail: true });
    expect(history.length).toBeGreaterThan(1000);
    expect(history.length).toBeLessThan(20_000);
    expect([history.length, history.length + 1]).toContain(history.cutAtLine);
    expect(history.value(history.length - 1)).toBe(history.length - 1);
    const withoutTrailer = bytes.subarray(0, bytes.length - 4);
    await expect(read(withoutTrailer)).rejects.toThrow(errorWith('invalid-history', 'truncated'));
    expect((await read(withoutTrailer, { tolerateTruncatedTail: true })).length).toBe(20_000);
  });

  test('rejects corrupt gzip data', async () => {
    const bytes = gzipSync(lines);
    bytes[bytes.length - 6]! ^= 0xff;
    await expect(read(bytes)).rejects.toThrow(MalformedHistory);
    await expect(read(bytes, { tolerateTruncatedTail: true })).rejects.toThrow('expected gzip data');
  });
});

test('a corrupted file is either read or rejected with a history error', () => {
  const texts = Object.values(samples).map((text) => Buffer.from(text));
  const bytes = fc.oneof(fc.integer({ min: 0, max: 255 }), fc.constantFrom(...Buffer.from('{}[]()"\\:;#_,\n-+.0eN/')));
  const edit = fc.record({ at: fc.nat(), remove: fc.nat({ max: 4 }), insert: fc.array(bytes, { maxLength: 4 }) });
  fc.assert(
    fc.property(
      fc.constantFrom(...texts),
      fc.array(edit, { minLength: 1, maxLength: 4 }),
      fc.nat(),
      (text, edits, split) => {
        let damaged: Buffer = text;
        for (const { at, remove, insert } of edits) {
          const from = at % (damaged.length + 1);
          damaged = Buffer.concat([damaged.subarray(0, from), Buffer.from(insert), damaged.subarray(from + remove)]);
        }
        const at = split % (damaged.length + 1);
        const whole = outcome([damaged]);
        expect(outcome([damaged.subarray(0, at), damaged.subarray(at)])).toBe(whole);
        try {
          validatePairing(parseHistory(damaged));
        } catch (error) {
          expect(error instanceof MalformedHistory || error instanceof HistoryError).toBe(true);
        }
      },
    ),
    { numRuns: numRuns * 2 },
  );
});

const recorded = recordedPath('histories');

describe.runIf(hasRecorded)('the recorded histories', () => {
  const files = existsSync(recorded)
    ? readdirSync(recorded, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.edn'))
    : [];

  test('all parse, pair, and round-trip through JSON lines', async () => {
    expect(files.length).toBe(213);
    for (const file of sampled(files, 70)) {
      const history = await readHistory(join(recorded, file));
      const expected = readFileSync(join(recorded, file), 'utf8').match(/:type/g)?.length;
      expect(history.length, file).toBe(expected);
      validatePairing(history);
      const text = textOf(history);
      expect(textOf(parseHistory(text)), file).toBe(text);
    }
  });
});
