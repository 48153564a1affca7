/** Finds the places at which a statement is best broken into lines. A wrong guess affects only the layout. */

const quoted = /'[^']*'|"[^"]*"|\/\*.*?\*\/|--[^\n]*/;
const clauseStart =
  /(?<=\s)(?:(?<!(?:DELETE|DISTINCT) )FROM|(?:(?:LEFT|RIGHT|FULL|INNER|CROSS|OUTER) )*JOIN|WHERE|(?:GROUP|ORDER) BY|HAVING|LIMIT|SET|VALUES|ON CONFLICT|RETURNING|UNION|FOR (?:UPDATE|SHARE|NO KEY|KEY))\b/;
const tokens = new RegExp(`${quoted.source}|(${clauseStart.source})`, 'gis');

/** Returns parts whose concatenation is the text. Text other than SQL has one part. */
export function clausesOf(text: string): readonly string[] {
  if (!/^\s*(?:SELECT|INSERT|UPDATE|DELETE FROM|WITH)\s/i.test(text)) return [text];
  const starts = [...text.matchAll(tokens)].flatMap((match) => (match[1] === undefined ? [] : match.index));
  return [0, ...starts].map((start, index) => text.slice(start, starts[index]));
}
