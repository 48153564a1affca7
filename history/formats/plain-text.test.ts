/** Compares the fast path of each line-based reader with its general parser. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { checkRwRegister } from '../../checkers/transactional/rw-register.ts';
import { manyRuns } from '../../dev/testing/cases.ts';
import { parseHistory } from '../read.ts';
import { AwditTestReader } from './awdit-test.ts';
import { CsvReader } from './csv.ts';
import { JepsenTextReader } from './jepsen-text.ts';
import { SessionTextReader } from './session-text.ts';

const usually = (common, rare) =>
  fc.oneof({ arbitrary: fc.constantFrom(...common), weight: 12 }, { arbitrary: fc.constantFrom(...rare), weight: 1 });
const joined = (...parts) =>
  fc.tuple(...parts.map((part) => (typeof part === 'string' ? fc.constant(part) : part))).map((all) => all.join(''));

const number = usually(
  ['0', '1', '2', '30'],
  ['', '007', '-1', '1.000', ' 1', 'nil', '4294967296', '9007199254740993'],
);
const value = usually(
  ['1', 'nil', ':timed-out', '[1 2]', '[1, 2]', '[[:r 1 nil] [:w 2 3]]', '[]', 'x', ''],
  [
    '[1,2]',
    '[1  2]',
    '[1 ...]',
    '[null]',
    '[1 2',
    'NIL',
    'True',
    'nile',
    ':a/b',
    '1x',
    '01',
    '1.000',
    'é',
    '"a"',
    '1E5',
  ],
);
const type = usually(['invoke', 'ok', 'fail', 'info'], ['OK', 'type', 'done', '']);
const f = usually(['read', 'write', 'cas'], ['nil', 'a.b', '', '5']);
const end = usually(['\n', '\r\n'], ['\r', ' \n', '\n\n', ';\n']);
const tab = usually(['\t'], [' ', '\t\t']);
const prefix = usually(
  ['', 'INFO  jepsen.util - ', '2020-01-02 03:04:05,678{GMT}\tINFO\t[worker 1] jepsen.util: '],
  ['a-', 'x :ok :read ', '\u001b[0m', ':nemesis', '; '],
);
const cell = fc.oneof(value, joined('"', value, '"'));
const row = (separator) => joined(number, separator, type, separator, f, separator, cell, separator, number, end);
const rw = usually(['r', 'w'], ['x', ' r', '#']);

const formats = [
  [
    'sessions',
    SessionTextReader,
    '',
    joined(rw, '(', number, ',', number, ',', usually(['0'], ['1']), ',', number, ')', end),
  ],
  [
    'AWDIT tests',
    AwditTestReader,
    '',
    fc.oneof(joined(rw, ' ', number, ' ', number, end), fc.constantFrom('--\n', '=\n')),
  ],
  [
    'Jepsen logs',
    JepsenTextReader,
    '',
    joined(prefix, number, tab, ':', type, tab, ':', f, tab, value, fc.oneof(fc.constant(''), joined(tab, value)), end),
  ],
  ...[',', ';', '\t'].map((by) => [
    `tables with ${JSON.stringify(by)}`,
    CsvReader,
    `${['process', 'type', 'f', 'value', 'time'].join(by)}\n`,
    row(by),
  ]),
];

function outcomeOf(reader, bytes, cutAt) {
  try {
    reader.feed(bytes.subarray(0, cutAt));
    reader.feed(bytes.subarray(cutAt));
    const history = reader.finish(false);
    return { ops: [...history.ops()].map((op) => ({ ...op, line: history.line(op.index) })), gaps: history.gaps };
  } catch ({ message }) {
    return message;
  }
}

test.each(formats)('%s are read the same with and without the fast path', (_, Reader, header, line) => {
  let plainLines = 0;
  class General extends Reader {
    readPlainLine = () => false;
  }
  class Counting extends Reader {
    readPlainLine(text) {
      return super.readPlainLine(text) && ++plainLines > 0;
    }
  }
  fc.assert(
    fc.property(fc.array(line, { minLength: 2, maxLength: 5 }), fc.nat(200), (lines, cutAt) => {
      const bytes = Buffer.from(header + lines.join(''));
      expect(outcomeOf(new Counting({}), bytes, cutAt)).toEqual(outcomeOf(new General({}), bytes, 0));
    }),
    { numRuns: manyRuns },
  );
  expect(plainLines).toBeGreaterThan(30);
});

test('packed transactions get the same verdict as their ops', () => {
  const event = fc.tuple(fc.constantFrom('r', 'w'), fc.nat(2), fc.nat(4), fc.integer({ min: -1, max: 4 }));
  const models = fc.constantFrom('strong-session-monotonic-atomic-view', 'strong-session-causal', 'serializable');
  fc.assert(
    fc.property(fc.array(event, { minLength: 1 }), models, (events, model) => {
      const packed = parseHistory(events.map(([f, key, value, t]) => `${f}(${key},${value},${t & 1},${t})\n`).join(''));
      const options = { consistencyModels: [model], order: true };
      expect(packed.packed).toBeDefined();
      expect(checkRwRegister(packed, options)).toEqual(checkRwRegister(packed.revised({ packed: undefined }), options));
    }),
    { numRuns: manyRuns },
  );
});
