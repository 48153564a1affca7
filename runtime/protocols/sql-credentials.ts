/** Masks the values that a SQL statement assigns to or compares with columns such as `password`. */
import { isCredentialName, secretMask } from '../../harness/secrets.ts';

const insertion = /\(([\w\s",]+)\)\s*values\s*(?=\()/i;
const comparison = /\b(\w+)"?\s*=\s*(?:\w+\()?\$(\d+)/g;
/** A string, a parameter, or punctuation that separates values. */
const token = /'(?:[^']|'')*'|\$\d+|[(),[\]]/g;

/** Returns the statement, followed by its parameters. */
export function statementText(sql: string, parameters: readonly string[] = []): string {
  const secrets = new Set(
    [...sql.matchAll(comparison)].flatMap(([, column, number]) => (isCredentialName(column!) ? `$${number}` : [])),
  );
  const { 1: list = '', index } = insertion.exec(sql) ?? { 1: '', index: sql.length };
  const isSecret = list.replace(/[\s"]/g, '').split(',').map(isCredentialName);
  let [depth, column] = [0, 0];
  const rows = sql.slice(index).replace(token, (text) => {
    if ('(['.includes(text)) depth++;
    else if (')]'.includes(text)) depth--;
    else if (text === ',' && depth === 1) column++;
    if (depth === 0) column = 0;
    if (depth === 0 || !isSecret[column]) return text;
    if (text.startsWith('$')) secrets.add(text);
    return text.startsWith("'") ? secretMask : text;
  });
  const shown = parameters.map((value, i) => (secrets.has(`$${i + 1}`) ? secretMask : value));
  return `${sql.slice(0, index)}${rows}${shown.length === 0 ? '' : ` [${shown.join(', ')}]`}`;
}
