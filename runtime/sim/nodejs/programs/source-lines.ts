/** Moves a compiler's output back to the lines of its source, so that stack traces and coverage need no source map. */
import { firstWhere } from '../../../../checkers/binary-search.ts';
import type { Untyped } from '../../machine/running.ts';

/** A position in the output, and the line of the source that it came from. Lines start at 1. */
interface Mapping {
  readonly line: number;
  readonly column: number;
  readonly sourceLine: number;
}

const digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';

/** Decodes the `mappings` of a source map (ECMA-426). */
function decode(mappings: string): Mapping[] {
  const numberOf = (text: string): number => {
    const bits = [...text].reduceRight((sum, digit) => 32 * sum + (digits.indexOf(digit) & 31), 0);
    return bits & 1 ? -(bits >> 1) : bits >> 1;
  };
  let sourceLine = 1;
  return mappings.split(';').flatMap((segments, i) => {
    let column = 0;
    return segments.split(',').flatMap((segment) => {
      const [columns = 0, , lines] = (segment.match(/[g-z0-9+/]*[A-Za-f]/g) ?? []).map(numberOf);
      column += columns;
      sourceLine += lines ?? 0;
      return lines === undefined ? [] : { line: i + 1, column, sourceLine };
    });
  });
}

/** Returns the number of leading items that satisfy a condition, by bisection. */
function countWhile<Item>(items: readonly Item[], predicate: (item: Item) => boolean): number {
  return firstWhere(0, items.length, (i) => !predicate(items[i] as Item));
}

/** Returns a longest subsequence whose source lines never decrease. This leaves out the code that the compiler moved. */
function inSourceOrder(mappings: readonly Mapping[]): Mapping[] {
  const ends: Mapping[] = [];
  const previous = new Map<Mapping, Mapping | undefined>();
  for (const mapping of mappings) {
    const length = countWhile(ends, ({ sourceLine }) => sourceLine <= mapping.sourceLine);
    previous.set(mapping, ends[length - 1]);
    ends[length] = mapping;
  }
  const kept: Mapping[] = [];
  for (let each = ends.at(-1); each !== undefined; each = previous.get(each)) kept.push(each);
  return kept.reverse();
}

/**
 * Returns the lines of the output that apply decorators. They repeat the source lines of a whole class, and may have more mappings
 * than its methods, which would then count as the moved code.
 */
function decoratorLinesOf(types: Untyped, ast: Untyped): ReadonlySet<number> {
  const lines = new Set<number>();
  types.traverseFast(ast, ({ type, callee, loc }: Untyped) => {
    if (type !== 'CallExpression' || !/^__(?:esD|d)ecorate$/.test((callee.property ?? callee).name)) return;
    for (let line = loc.start.line; line <= loc.end.line; line++) lines.add(line);
  });
  return lines;
}

/** A Babel plugin that gives each node the line of its source, at which `retainLines` then prints it. */
export function sourceLines({ types }: Untyped, { mappings }: { mappings: string }): object {
  return {
    pre({ ast }: Untyped): void {
      const decoratorLines = decoratorLinesOf(types, ast);
      const kept = inSourceOrder(decode(mappings).filter(({ line }) => !decoratorLines.has(line)));
      const toSourcePosition = ({ line, column }: Mapping): object => {
        const count = countWhile(kept, (each) => each.line < line || (each.line === line && each.column <= column));
        return { line: kept[count - 1]?.sourceLine ?? 1, column };
      };
      types.traverseFast(ast, (node: Untyped) => {
        node.loc &&= { ...node.loc, start: toSourcePosition(node.loc.start), end: toSourcePosition(node.loc.end) };
      });
    },
  };
}
