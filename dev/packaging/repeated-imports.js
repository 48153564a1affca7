/**
 * Removes the imports that have no effect. esbuild makes each entry point import every chunk that it needs, even indirectly, and Node
 * resolves each of these statements separately.
 */
import { dirname, join } from 'node:path';

/** esbuild puts these statements at the start of a file. */
const importOfChunk = /import (\{[^}]*\} from )?"(\.[^"]+)";\n/gy;

/**
 * Returns the texts without each bare import whose chunk an earlier statement has loaded, so the order of evaluation stays the same.
 *
 * @param {ReadonlyMap<string, string>} texts The files of one bundle by their paths. They must not import each other in a cycle.
 */
export function withoutRepeatedImports(texts) {
  const importsOf = (path) =>
    [...texts.get(path).matchAll(importOfChunk)].map((match) => join(dirname(path), match[2]));
  const imports = new Map([...texts.keys()].map((path) => [path, importsOf(path)]));
  const shorten = (path, text) => {
    const loaded = new Set();
    const load = (chunk) => {
      if (loaded.has(chunk)) return;
      loaded.add(chunk);
      for (const each of imports.get(chunk) ?? []) load(each);
    };
    return text.replace(importOfChunk, (statement, names, specifier) => {
      const chunk = join(dirname(path), specifier);
      if (names === undefined && loaded.has(chunk)) return '';
      load(chunk);
      return statement;
    });
  };
  return new Map([...texts].map(([path, text]) => [path, shorten(path, text)]));
}
