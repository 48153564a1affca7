/** The tokens of a statement, from which parts can be left out. */

import { isComment, tokensOf } from './sql-tokens.ts';

/** Positions of tokens. The end is exclusive. */
export type Range = readonly [start: number, end: number];

export const ellipsis = '…';

const clauseStart =
  /^(?:from|into|where|group|having|window|order|limit|offset|fetch|for|union|intersect|except|returning|[,;)\]])$/;

export class SqlOutline {
  /** The original tokens in lower case, without comments. */
  readonly words: readonly string[];
  readonly #shown: string[];
  readonly #followsSpace: readonly boolean[];
  readonly #positions: ReadonlyMap<number | undefined, number>;
  /** The closing bracket of each opening one. */
  readonly #partners = new Map<number, number>();

  constructor(sql: string) {
    const tokens = tokensOf(sql).filter(({ text }) => !isComment(text));
    const ends = new Set(tokens.map(({ index, text }) => index + text.length));
    this.#shown = tokens.map(({ text }) => text);
    this.words = tokens.map(({ text }) => text.toLowerCase());
    this.#followsSpace = tokens.map(({ index }) => !ends.has(index));
    this.#positions = new Map(tokens.map(({ index }, position) => [index, position]));
    const open: number[] = [];
    for (const [position, word] of this.words.entries()) {
      if (word === '(' || word === '[') open.push(position);
      if (word === ')' || word === ']') this.#partners.set(open.pop() ?? -1, position);
    }
  }

  /** Returns the position of the token at which a node of the syntax tree starts. */
  startOf({ location }: { readonly location?: number }): number {
    return this.#positions.get(location) ?? this.words.length;
  }

  /** Returns the position after a token, or after its closing bracket. */
  after(position: number): number {
    return (this.#partners.get(position) ?? position) + 1;
  }

  /** Returns the positions from `start` to the end of its list item or clause, without those inside brackets. */
  *itemFrom(start: number): Generator<number> {
    for (let at = start; !this.endsItem(at); at = this.after(at)) yield at;
  }

  endsItem(position: number): boolean {
    const word = this.words[position];
    if (word === undefined || /^(?:on conflict|on duplicate|lock in)$/.test(`${word} ${this.words[position + 1]}`))
      return true;
    return clauseStart.test(word) && !/^(?:\.|as|distinct|within)$/.test(this.words[position - 1] ?? '');
  }

  itemAt(start: number): Range {
    const last = [...this.itemFrom(start)].at(-1);
    return [start, last === undefined ? start : this.after(last)];
  }

  /** Returns the items that commas separate. */
  listAt(start: number): readonly Range[] {
    const items = [this.itemAt(start)];
    for (let end = items[0]![1]; this.words[end] === ','; end = items.at(-1)![1]) items.push(this.itemAt(end + 1));
    return items;
  }

  rewrite(change: (token: string) => string): void {
    for (const [position, token] of this.#shown.entries()) if (token !== '') this.#shown[position] = change(token);
  }

  /** Removes tokens that do not add to the meaning. */
  drop([start, end]: Range): void {
    this.#shown.fill('', start, end);
  }

  /** Replaces tokens with an ellipsis. */
  omit([start, end]: Range): void {
    if (this.#shown.slice(start, end).every((token) => token === '')) return;
    this.drop([start, end]);
    this.#shown[start] = ellipsis;
  }

  textOf([start, end]: Range = [0, this.words.length]): string {
    const parts: string[] = [];
    let hasSpace = false;
    for (let at = start; at < end; at++) {
      const token = this.#shown[at]!;
      hasSpace ||= this.#followsSpace[at]! || (token === '' && /^[()]$/.test(this.words[at]!));
      if (token === '') continue;
      const previous = parts.at(-1);
      if (token === ellipsis && previous === ',' && parts.at(-2) === ellipsis) parts.pop();
      else if (token !== ellipsis || previous !== ellipsis) {
        if (hasSpace && previous !== '(' && !',)'.includes(token)) parts.push(' ');
        parts.push(token);
      }
      hasSpace = false;
    }
    return parts.join('').replace(/\s+/g, ' ').trim();
  }
}
