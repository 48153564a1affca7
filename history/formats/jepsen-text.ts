/**
 * Reads Jepsen's history.txt and the same lines in jepsen.log or console output. The tab-separated columns are process,
 * type, f, value, and error: `0 :invoke :write 3`. The error is free text and may span lines. Other lines in a log are
 * skipped. The format omits all other fields of an op.
 */
import type { History } from '../history.ts';
import { HistoryBuilder } from '../history-builder.ts';
import { MalformedHistory } from '../malformed.ts';
import { isType, OpDraft } from '../op-draft.ts';
import { Literal, type Value } from '../value.ts';
import { isDigit, parseEdn, parseFirstEdn } from './edn.ts';
import { LineReader } from './line-reader.ts';
import type { PlainText } from './plain-text.ts';

const tab = 0x09;
const space = 0x20;
const colon = 0x3a;

/** Editors replace tabs with spaces. The `:type :ok :f` in a printed map is not an op. */
export const jepsenLine =
  /(?:^|[\s:\]-])(?!:?type\s)(:?[\w.-]+)[\t ]+:(invoke|ok|fail|info)[\t ]+(:[^\s,;"(){}[\]]+|nil)(?:[\t ]+(.*))?$/m;

/** Matches the type column of an op whose other columns are damaged or unusual. */
const typeColumn = /(?:\t|^\d+ +):(?:invoke|ok|fail|info)(?:\s|$)/;

const timestampPattern = /^\d{4}-\d\d-\d\d[ T]+\d\d:\d\d:\d\d[.,]\d+(?:\{GMT\}|Z)?/;

/** Clojure prints `...` in place of the elements beyond `*print-length*`. */
const elision = /\s\.\.\.[\])}]/;

export class JepsenTextReader extends LineReader {
  readonly #builder = new HistoryBuilder();
  readonly #draft = new OpDraft();
  /** Whether the text is a log, which has other lines between the ops. Undefined before the first line. */
  #isLog: boolean | undefined;

  protected override readPlainLine(text: PlainText): boolean {
    const { bytes, pos: start } = text;
    if (this.#isLog === undefined || !findProcess(text)) return false;
    const process = text.integer();
    const type = keywordColumn(text);
    const f = keywordColumn(text);
    const value = text.skip(tab) ? text.value() : undefined;
    const hasError = text.skip(tab);
    const error = hasError ? text.value() : undefined;
    if (process < 0 || !isType(type) || f === undefined || value === undefined) return false;
    if ((hasError && error === undefined) || !text.endLine()) return false;
    const draft = this.#draft;
    draft.clear();
    if (!draft.setProcess(process)) return false;
    draft.type = type;
    draft.f = f;
    draft.value = value;
    draft.error = error;
    if (this.#isLog && isDigit(bytes[start]!)) this.#readTime(bytes.toString('latin1', start, text.pos));
    this.#builder.push(draft);
    this.#builder.setLine(this.line);
    return true;
  }

  #readTime(text: string): void {
    const time = timestampPattern.exec(text)?.[0];
    if (time !== undefined) this.#draft.setTime(time);
  }

  protected override readLine(text: string): void {
    const match = jepsenLine.exec(text);
    if (match === null) {
      this.#skip(text);
      return;
    }
    const [, process, type, f, rest = ''] = match as unknown as [string, string, string, string, string | undefined];
    this.#isLog ??= text.slice(0, match.index).trim() !== '';
    const draft = this.#draft;
    draft.clear();
    draft.setProcess(process.replace(/^:/, ''));
    draft.setType(type);
    draft.setF(f === 'nil' ? null : f.slice(1));
    if (this.#isLog) this.#readTime(text);
    this.#readColumns(rest, text.length - rest.length + 1);
    if (draft.resolve() !== undefined) this.malformed(match.index + 1, 'an op with an f', 'an op without it');
    this.#builder.push(draft);
    this.#builder.setLine(this.line);
  }

  #skip(text: string): void {
    if (text.trim() === '') return;
    const isOp = typeColumn.test(text);
    const continuesError = this.#draft.error !== undefined && !isOp;
    if (this.#isLog === false && !text.startsWith(';') && !continuesError) {
      this.malformed(1, 'process, type, f, and value, separated by tabs', text.trim().slice(0, 40));
    }
    this.#isLog ??= true;
    if (isOp && !/^;|nemesis\t/.test(text))
      this.#builder.gaps.add('both', 'an op in the log cannot be read', this.line);
  }

  /** Reads the value and the error. The value of the nemesis may be anything that Clojure prints. */
  #readColumns(text: string, column: number): void {
    const draft = this.#draft;
    const isNemesis = /nemesis$/.test(`${draft.process}`);
    try {
      const { value, rest } = parseFirstEdn(text);
      draft.value = value;
      if (rest.trim() !== '') draft.error = errorOf(rest.trim());
      const printed = text.slice(0, text.length - rest.length);
      if (isNemesis) return;
      if (elision.test(printed) && elision.test(printed.replace(/"(?:[^"\\]|\\.)*"/g, ''))) {
        this.#builder.gaps.add('both', 'a value is abbreviated with "...": check history.edn instead', this.line);
      }
      const mayHaveError = draft.type === 'fail' || draft.type === 'info' || /^\s*(?:$|[;:])|^ *\t/.test(rest);
      if (!mayHaveError) this.#builder.gaps.add('both', 'the value of an op is not a single EDN form', this.line);
    } catch (error) {
      if (!(error instanceof MalformedHistory)) throw error;
      if (!isNemesis) this.malformed(column + error.column - 1, error.expected, error.found);
      draft.error = text;
    }
  }

  protected override build(cutAtLine?: number): History {
    const builder = this.#builder;
    builder.epoch = this.#draft.epoch;
    if (builder.fNames.includes('poll') && builder.fNames.some((f) => f === 'assign' || f === 'subscribe')) {
      const reason = 'this format does not record seeks and rebalances of consumers: check history.edn instead';
      builder.gaps.add('both', reason);
    }
    if (builder.fNames.includes('read-init')) {
      builder.gaps.add('valid', 'this format does not record the links between causal ops: check history.edn instead');
    }
    return builder.build(cutAtLine).revised({ lacksExtras: true });
  }
}

/**
 * Moves to the digits before the line's first keyword, which is where `jepsenLine` matches if that keyword is a type.
 * Returns false if they are not a whole word, or if anything before them is not printable ASCII.
 */
function findProcess(text: PlainText): boolean {
  const { bytes, pos: start } = text;
  let offset = start;
  for (; bytes[offset + 1] !== colon || (bytes[offset] !== tab && bytes[offset] !== space); offset++) {
    if ((bytes[offset]! < space && bytes[offset] !== tab) || bytes[offset]! > 0x7e) return false;
  }
  while (offset > start && isDigit(bytes[offset - 1]!)) offset--;
  text.pos = offset;
  return offset === start || bytes[offset - 1] === space || bytes[offset - 1] === tab;
}

const keywordColumn = (text: PlainText): string | undefined =>
  text.skip(tab) && text.skip(colon) ? text.word()?.name : undefined;

/** Returns the error as a value if it is one EDN form other than a bare word, and otherwise as text. */
function errorOf(text: string): Value {
  try {
    const error = parseEdn(text);
    return error instanceof Literal ? text : error;
  } catch (error) {
    if (error instanceof MalformedHistory) return text;
    throw error;
  }
}
