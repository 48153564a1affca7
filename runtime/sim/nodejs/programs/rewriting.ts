/** Rewrites JavaScript without touching its strings, comments, templates, or regular expressions. */
import { compileFunction } from 'node:vm';
import { orUndefined } from '../../../../harness/support/or-undefined.ts';

function isValid(body: string): boolean {
  return orUndefined(() => compileFunction(body)) !== undefined;
}

/**
 * Replaces the matches that begin an expression. V8 decides which ones do: the reserved word `enum` is a syntax error
 * there, but not in text or as the name of a member. Matches are tried in groups, so those in text cost little.
 *
 * @param body The body of a function. It is returned unchanged if it is not valid.
 * @param pattern A global pattern whose matches begin with a word.
 */
export function replaceInCode(body: string, pattern: RegExp, replacementOf: (match: string) => string): string {
  const matches = [...body.matchAll(pattern)];
  if (matches.length === 0 || !isValid(body)) return body;
  const replace = (chosen: typeof matches, replacer: typeof replacementOf): string => {
    const offsets = new Set(chosen.map(({ index }) => index));
    return body.replace(pattern, (match, offset) => (offsets.has(offset) ? replacer(match) : match));
  };
  const inCode = (group: typeof matches): typeof matches => {
    if (isValid(replace(group, (match) => match.replace(/^\w+/, 'enum')))) return [];
    const half = group.length >> 1;
    return half === 0 ? group : [...inCode(group.slice(0, half)), ...inCode(group.slice(half))];
  };
  return replace(inCode(matches), replacementOf);
}

/** `import(`, and the calls of `Function` and `eval` with which packages hide a dynamic import from their compilers. */
const dynamicImports =
  /(?<![\w$#]|[^.]\.)(?:(?:import)(?=\s*(?:\/\*[^*]*\*\/\s*)?\()|Function(?=\((?:\s*['"`]\w+['"`],)*\s*['"`]return import\()|eval\(['"`](?:import)(?=\())/g;

/** Redirects dynamic imports to the variable `$mport`, which is as long as the keyword. */
export const withSimulatedImport = (body: string): string =>
  replaceInCode(body, dynamicImports, (match) =>
    match === 'Function' ? '$mport.Function' : match.replace('import', '$$mport'),
  );

/** A Babel plugin that redirects `import.meta`. It runs before jiti's plugins, which would invent `import.meta.env`. */
export const simulatedImportMeta = () => ({
  pre({ path }: { path: { traverse(visitor: object): void } }): void {
    path.traverse({
      MetaProperty({ node }: { node: { meta: { name: string } } }) {
        if (node.meta.name === 'import') Object.assign(node, { type: 'Identifier', name: '$mport_meta' });
      },
    });
  },
});
