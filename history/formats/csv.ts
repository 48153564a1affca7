/**
 * Reads CSV-like tables with a header and one op per row, separated by commas, semicolons, tabs, or bars. A cell is
 * parsed as JSON or EDN if possible, and is otherwise text. An empty cell is absent. Outside the value columns, `1.1`
 * and `1.10`, or `7` and `007`, are different names.
 */

import { fieldOfName } from '../atoms.ts';
import type { Extra, History } from '../history.ts';
import { HistoryBuilder } from '../history-builder.ts';
import { MalformedHistory } from '../malformed.ts';
import { OpDraft, processNames, typeNames } from '../op-draft.ts';
import { resultNames } from '../responses.ts';
import { formatValue, isArray, setField, type Value } from '../value.ts';
import { CsvNumbers, numberInName, Spellings } from './csv-numbers.ts';
import { parseEdn } from './edn.ts';
import { parseJson } from './json.ts';
import { LineReader } from './line-reader.ts';
import type { PlainText } from './plain-text.ts';

interface Columns {
  readonly separator: string;
  /** In lower case. */
  readonly names: readonly string[];
}

const separators = [',', ';', '\t', '|'];

/** The maximum number of lines before the header, such as a title, Excel's separator line, or comments. */
const preambleLinesMax = 20;

/** Finds a header of op fields in the first lines and returns its columns, or undefined. */
export function columnsOf(text: string): Columns | undefined {
  for (const line of text.split(/\r\n?|\n/, preambleLinesMax + 1)) {
    const columns = columnsIn(line);
    if (columns !== undefined) return columns;
  }
  return undefined;
}

/** Whether the first line looks like a table row, although it is not a valid header. */
export function isOtherTable(text: string): boolean {
  const [first = ''] = text.split(/\r\n?|\n/, 1);
  return separators.some((separator) => {
    const cells = cellsOf(first, separator) ?? [];
    const isHeader = cells.every((cell) => /^[\p{L}_][\p{L}\d _-]*$/u.test(cell.text));
    return cells.length > 2 && (isHeader || cells.some(isOpType));
  });
}

/** A name of the type column, or a character that may hide one until the cells are normalized. */
const mayBeHeader = new RegExp(`type|${typeNames.join('|')}|[^\\t -!#-~]`, 'i');

function columnsIn(line: string): Columns | undefined {
  if (!mayBeHeader.test(line)) return undefined;
  for (const separator of separators) {
    const names = (cellsOf(line, separator) ?? []).map(({ text }) => text.normalize('NFKC').trim().toLowerCase());
    const has = (...known: readonly string[]): boolean => names.some((name) => known.includes(name));
    if (names.length > 2 && has('process', ...processNames) && has('type', ...typeNames)) return { separator, names };
  }
  return undefined;
}

interface Cell {
  readonly text: string;
  readonly isQuoted: boolean;
}

/** Splits a line into trimmed cells. Quoted cells may contain separators. Returns undefined for an unclosed quote. */
function cellsOf(line: string, separator: string): readonly Cell[] | undefined {
  const cells: Cell[] = [];
  for (let offset = 0; offset <= line.length; ) {
    while (line[offset] === ' ') offset++;
    if (line[offset] !== '"') {
      const next = line.indexOf(separator, offset);
      const end = next < 0 ? line.length : next;
      cells.push({ text: line.slice(offset, end).trimEnd(), isQuoted: false });
      offset = end + 1;
      continue;
    }
    let text = '';
    for (offset++; ; ) {
      const quote = line.indexOf('"', offset);
      if (quote < 0) return undefined;
      text += line.slice(offset, quote);
      offset = quote + 1;
      if (line[offset] !== '"') break;
      text += '"';
      offset++;
    }
    const next = line.indexOf(separator, offset);
    const end = next < 0 ? line.length : next;
    cells.push({ text: text + line.slice(offset, end).trimEnd(), isQuoted: true });
    offset = end + 1;
  }
  return cells;
}

const quote = 0x22;

/** Words that a cell does not hold as text. */
const constantWord = /^(?:nil|null|true|false)$/i;

/** Reads a cell that is a word or a plain value. A list may contain commas only if `mayHaveCommas` is set. */
function plainCell(text: PlainText, mayHaveCommas: boolean): Value | undefined {
  const start = text.pos;
  const word = text.word()?.name;
  if (word !== undefined) return word === 'nil' ? null : constantWord.test(word) ? undefined : word;
  const value = text.value();
  return isArray(value) && !mayHaveCommas && text.bytes.subarray(start, text.pos).includes(0x2c) ? undefined : value;
}

const lineLengthMax = 1 << 20;

const isOpType = ({ text }: Cell): boolean => /^:?(?:invoke|ok|fail|info)$/i.test(text);

/** The columns in which a number means the same however it is spelled. */
const quantityColumns: ReadonlySet<string> = new Set(['value', ...resultNames]);

export class CsvReader extends LineReader {
  readonly #builder = new HistoryBuilder();
  readonly #draft = new OpDraft();
  readonly #numbers = new CsvNumbers();
  readonly #times = new CsvNumbers();
  /** The ops whose times look like `13.000`, in a table with semicolons. */
  readonly #timesWithPoint: number[] = [];
  readonly #spellings = new Spellings();
  #columns: Columns | undefined;
  /** The partial row, if a quoted cell spans several lines. */
  #partialRow = '';
  readonly #plainCells: (Value | undefined)[] = [];

  protected override readPlainLine(text: PlainText): boolean {
    if (this.#columns === undefined || this.#partialRow !== '') return false;
    const { separator, names } = this.#columns;
    const cells = this.#plainCells;
    for (let i = 0; i < names.length; i++) {
      if (i > 0 && !text.skip(separator.charCodeAt(0))) return false;
      const isQuoted = text.skip(quote);
      const start = text.pos;
      cells[i] = plainCell(text, isQuoted || separator !== ',');
      if (cells[i] === undefined && (isQuoted || text.pos > start)) return false;
      if (isQuoted && !text.skip(quote)) return false;
      // `readLine` does not parse a time as a value.
      if (names[i] === 'time' && cells[i] !== undefined && typeof cells[i] !== 'number') return false;
    }
    if (!text.endLine()) return false;
    const draft = this.#draft;
    draft.clear();
    for (let i = 0; i < names.length; i++) {
      const [name, cell] = [names[i]!, cells[i]];
      if (cell === undefined) continue;
      this.#assign(name, cell);
      if (typeof cell === 'number' && quantityColumns.has(name)) this.#numbers.noteInteger();
    }
    if (draft.resolve() !== undefined) return false;
    this.#pushDraft();
    return true;
  }

  protected override readLine(text: string): void {
    if (this.#columns === undefined) {
      this.#readHead(text);
      return;
    }
    const { separator, names } = this.#columns;
    const cells = cellsOf(this.#partialRow + text, separator);
    if (cells === undefined) {
      this.#partialRow += `${text}\n`;
      if (this.#partialRow.length > lineLengthMax) this.malformed(1, 'the end of a quoted cell', 'none within 1 MiB');
      return;
    }
    this.#partialRow = '';
    if (cells.every((cell) => cell.text.trim() === '') || text.startsWith('```')) return;
    if (cells.length > names.length && cells.slice(names.length).some((cell) => cell.text.trim() !== '')) {
      this.malformed(
        1,
        `${names.length} cells to match the header`,
        `${cells.length}: quote cells that contain ${separator}`,
      );
    }
    this.#push(names, cells);
  }

  /** Reads a line up to and including the header. */
  #readHead(text: string): void {
    this.#columns = columnsIn(text);
    if (this.#columns !== undefined) {
      const duplicate = this.#columns.names.find(
        (name, i, names) => fieldOfName(name) !== 0 && names.indexOf(name) < i,
      );
      if (duplicate !== undefined) this.malformed(1, 'each column once', `a second ${duplicate}`);
      return;
    }
    if (this.line > preambleLinesMax)
      this.malformed(1, 'a header that names process, type, f, and value', text.slice(0, 40));
    const isOp = separators.some((separator) => {
      const cells = cellsOf(text, separator) ?? [];
      return cells.length > 2 && cells.some(isOpType);
    });
    if (isOp)
      this.#builder.gaps.add('both', 'an op above the header was not read: move the header to the top', this.line);
  }

  #push(names: readonly string[], cells: readonly Cell[]): void {
    const draft = this.#draft;
    draft.clear();
    for (const [i, name] of names.entries()) {
      const cell = cells[i];
      if (cell === undefined || (cell.text.trim() === '' && !cell.isQuoted)) continue;
      this.#assign(name, name === 'time' ? cell.text.trim() : this.#valueOf(cell.text, name));
    }
    const missing = draft.resolve();
    if (missing !== undefined) this.malformed(1, `an op with ${missing}`, 'an op without it');
    const textOf = (name: string): string => cells[names.indexOf(name)]?.text.trim() ?? '';
    if (draft.type === 'invoke') this.#spellings.add(draft.f, draft.value, textOf('value'));
    if (this.#columns!.separator === ';') {
      this.#times.read(textOf('time'), ';', this.line);
      if (/^[1-9]\d{0,2}\.\d{3}$/.test(textOf('time'))) this.#timesWithPoint.push(this.#builder.length);
    }
    this.#pushDraft();
  }

  #pushDraft(): void {
    const draft = this.#draft;
    this.#builder.push(draft);
    this.#builder.setLine(this.line);
    if (draft.extra !== undefined) this.#builder.setExtra(draft.extra as Extra);
  }

  #assign(name: string, value: Value): void {
    const draft = this.#draft;
    switch (name) {
      case 'index':
        return;
      case 'process':
        // pandas writes a column of integers as 1.0 if one of its cells is empty.
        if (!draft.setProcess(typeof value === 'string' ? value.replace(/^(\d+)\.0$/, '$1') : value))
          this.malformed(1, 'a number or a name for process', formatValue(value, 40));
        return;
      case 'type':
        if (!draft.setType(value)) this.malformed(1, 'invoke, ok, fail, or info for type', formatValue(value, 40));
        return;
      case 'time':
        if (!draft.setTime(value)) this.malformed(1, 'nanoseconds or a date for time', formatValue(value, 40));
        return;
      case 'f':
        if (!draft.setF(value)) this.malformed(1, 'a name for f', formatValue(value, 40));
        return;
      case 'key':
        draft.key = value;
        return;
      case 'value':
        draft.value = value;
        return;
      case 'error':
        draft.error = value;
        return;
      case 'node':
        draft.node = typeof value === 'string' ? value : formatValue(value);
        return;
      default:
        draft.extra ??= {};
        setField(draft.extra, name, value);
    }
  }

  #valueOf(text: string, name: string): Value {
    const trimmed = text.trim();
    if (trimmed === '') return text;
    const scientific = /^-?\d(?:[.,](\d+))?E[+]?(\d+)$/.exec(trimmed);
    if (scientific !== null && Number(scientific[2]) > (scientific[1] ?? '').length) {
      this.malformed(
        1,
        `all digits of ${name}`,
        `${trimmed}, as spreadsheets shorten numbers: format the column as text`,
      );
    }
    const number = quantityColumns.has(name)
      ? this.#numbers.read(trimmed, this.#columns!.separator, this.line)
      : numberInName(trimmed);
    if (number !== undefined) return number;
    if (/^(?:nil|null)$/i.test(trimmed)) return null;
    if (/^(?:true|false)$/i.test(trimmed)) return trimmed.toLowerCase() === 'true';
    if (!/^[[{:"(#]/.test(trimmed)) return text;
    for (const parse of [parseJson, parseEdn]) {
      try {
        return parse(trimmed);
      } catch (error) {
        if (!(error instanceof MalformedHistory)) throw error;
        // A value beyond a limit is well formed, so it must not be taken for text.
        if (/\bat most\b/.test(error.expected)) this.malformed(1, error.expected, error.found);
      }
    }
    return text;
  }

  protected override build(cutAtLine?: number): History {
    if (this.#partialRow !== '') this.malformed(1, 'the end of a quoted cell', 'the end of the file');
    const { ambiguous } = this.#numbers;
    if (ambiguous !== undefined) {
      this.line = ambiguous.line;
      const found = `${ambiguous.text}, which may have a thousands separator or three decimals: save the table without digit grouping, or as JSON lines`;
      this.malformed(1, 'a number with one meaning', found);
    }
    this.#builder.epoch = this.#draft.epoch;
    const history = this.#builder.build(cutAtLine);
    // Nanoseconds are whole numbers, so the point groups digits unless other times have decimals.
    if (this.#times.ambiguous !== undefined) {
      for (const i of this.#timesWithPoint) history.times[i] = Math.round(history.times[i]! * 1000);
    }
    return history.withGaps(this.#spellings.gapsIn(history));
  }
}
