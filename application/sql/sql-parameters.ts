/** Takes apart the recorded text of a statement, such as `SELECT $1, $2 [7, paid]`. */

import { orUndefined } from '../../harness/support/or-undefined.ts';
import { tokensOf } from './sql-tokens.ts';

export interface BoundStatement {
  readonly sql: string;
  /** The parameters as SQL literals. Empty if it is uncertain where each ends. */
  readonly literals: readonly string[];
  /** In that case, their text with its brackets. */
  readonly unassigned?: string;
}

const separator = ', ';
/** A recorded value is too short to have more separators. */
const piecesPerValueMax = 100;

const unquoted = /^(?:NULL|true|false|\*\*\*|\(\d+ bytes\)|-?(?:0|[1-9]\d*)(?:\.\d+)?)$/;
const subscript = /^\[[\w$: ]*\][ )]/;

const literalOf = (value: string): string => (unquoted.test(value) ? value : `'${value.replaceAll("'", "''")}'`);

/** Joins the pieces that together are a JSON object or array. */
function withWholeJson(pieces: readonly string[]): readonly string[] {
  const values: string[] = [];
  for (let start = 0; start < pieces.length; ) {
    const joined = (count: number): string => pieces.slice(start, start + count).join(separator);
    const candidates = /^[[{]/.test(joined(1)) ? pieces.slice(start, start + piecesPerValueMax) : [];
    const last = candidates.findIndex(
      (piece, i) => /[\]}]$/.test(piece) && orUndefined(() => JSON.parse(joined(i + 1))),
    );
    const count = Math.max(1, last + 1);
    values.push(joined(count));
    start += count;
  }
  return values;
}

function bind(sql: string, list: string, count: number): BoundStatement {
  const pieces = list.slice(1, -1).split(separator);
  const values = pieces.length > count ? withWholeJson(pieces) : pieces;
  return values.length === count && list.endsWith(']')
    ? { sql, literals: values.map(literalOf) }
    : { sql, literals: [], unassigned: list };
}

export function boundStatementOf(recorded: string): BoundStatement {
  let [count, previous] = [0, ''];
  for (const { text, index } of tokensOf(recorded)) {
    if (/^\$\d/.test(text)) count = Math.max(count, Number(text.slice(1)));
    const mayBeList = count > 0 && text === '[' && recorded[index - 1] === ' ' && !/^array$/i.test(previous);
    if (mayBeList && !subscript.test(recorded.slice(index)))
      return bind(recorded.slice(0, index), recorded.slice(index), count);
    previous = text;
  }
  return { sql: recorded, literals: [] };
}
