/** Maps positions in files that the user's build has generated back to their sources. */
import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { dirname, resolve } from 'node:path';

export interface SourceLine {
  readonly file: string;
  readonly line: number;
}

/** Returns a function from a line and a column of the file to its source. Must be called outside the simulation. */
export function sourceMapOf(file: string): (line: number, column: number) => SourceLine {
  const unmapped = (line: number): SourceLine => ({ file, line });
  try {
    const [, url] = /^\/\/# sourceMappingURL=(\S+)/m.exec(readFileSync(file, 'utf8')) ?? [];
    if (url === undefined) return unmapped;
    const [, inline] = url.split(';base64,');
    const path = inline ? file : resolve(dirname(file), decodeURI(url));
    const payload = JSON.parse(String(inline ? Buffer.from(inline, 'base64') : readFileSync(path)));
    const map = new SourceMap(payload);
    return (line, column) => {
      // ftest keeps the lines of a module that it compiles but not the columns, so the position may precede the line's code.
      const entry = [column - 1, Number.MAX_SAFE_INTEGER]
        .map((offset) => map.findEntry(line - 1, offset))
        .find((each) => 'generatedLine' in each && each.generatedLine === line - 1);
      if (entry === undefined || !('originalSource' in entry) || !entry.originalSource) return unmapped(line);
      const source = entry.originalSource.replace('file://', '');
      return { file: resolve(dirname(path), payload.sourceRoot ?? '', source), line: entry.originalLine + 1 };
    };
  } catch {
    // Node also ignores a missing or malformed map.
    return unmapped;
  }
}
