/**
 * Reads dbcop's text format. A transaction is a list of events in brackets, such as `[x:=1 y==2 z==?]`, and is followed
 * by `!` if it did not commit. A line of `-` separates sessions, and `//` starts a comment.
 */
import type { History } from '../history.ts';
import { LineReader } from './line-reader.ts';
import { parseIntegerOrNull } from './session-text.ts';
import { Sessions } from './sessions.ts';

export class DbcopTextReader extends LineReader {
  readonly #sessions = new Sessions();
  #session = 0;

  protected override readPlainLine(): boolean {
    return false;
  }

  protected override readLine(text: string): void {
    const line = text.split('//', 1)[0]!.trimEnd();
    if (/^\s*-+$/.test(line)) {
      this.#session++;
      return;
    }
    const pattern = /\s*\[([^[\]]*)\](!?)/y;
    while (pattern.lastIndex < line.length) {
      const offset = pattern.lastIndex;
      const [, events, aborted] =
        pattern.exec(line) ??
        this.malformed(offset + 1, 'a dbcop transaction, such as [x:=1 y==2]', line.slice(offset, offset + 40));
      const transaction = this.#sessions.begin(this.#session, this.line, aborted === '');
      for (const event of events!.match(/\S+/g) ?? []) {
        const [, key, written, read] =
          /^([\p{L}\p{N}_]+)(?::=(\d+)|==(\d+|\?))$/u.exec(event) ??
          this.malformed(offset + 1, 'a dbcop event: x:=1, x==1, or x==?', event.slice(0, 40));
        this.#sessions.add(transaction, written !== undefined, key!, parseIntegerOrNull(written ?? read!) ?? null);
      }
    }
  }

  protected override build(): History {
    return this.#sessions.build();
  }
}
