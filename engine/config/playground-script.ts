/** Bundles a config file and its imports into a script for the playground. */
import { readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createJiti, type Jiti } from 'jiti';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { displayText } from '../../history/display.ts';

/**
 * Returns a script that defines `ftestOwnCode` for `playground/custom-parts.ts`. The user's code is not executed here.
 * Throws a BadInput if a file imports a Node.js module or a missing one.
 */
export function playgroundScript(config: string): string {
  const main = resolve(config);
  const jiti = createJiti(main, { fsCache: false });
  const files = new Map<string, string>();
  const nameOf = (path: string): string => relative(dirname(main), path);
  const add = (path: string): void => {
    if (files.has(nameOf(path))) return;
    files.set(nameOf(path), '');
    const code = jiti.transform({
      source: readFileSync(path, 'utf8'),
      filename: nameOf(path),
      ts: /\.[cm]?tsx?$/.test(path),
    });
    const linked = code.replace(/\brequire\((["'])([^"']+)\1\)/g, (_, __, specifier: string) => {
      if (specifier === 'ftest') return 'require("ftest")';
      const found = resolveImport(jiti, specifier, path, nameOf(path));
      add(found);
      return `require(${JSON.stringify(nameOf(found))})`;
    });
    files.set(nameOf(path), linked);
  };
  add(main);
  const functions = [...files].map(([name, code]) => `${JSON.stringify(name)}(exports,require,module){${code}\n}`);
  return `globalThis.ftestOwnCode={main:${JSON.stringify(nameOf(main))},files:{${functions.join(',\n')}}};\n`;
}

function resolveImport(jiti: Jiti, specifier: string, importer: string, name: string): string {
  const found = isBuiltin(specifier) ? undefined : jiti.esmResolve(specifier, { parentURL: importer, try: true });
  if (found?.startsWith('file:')) return fileURLToPath(found);
  const reason = isBuiltin(specifier) ? 'Node.js modules are not available in a browser' : 'it was not found';
  throw BadInput.unsupported(displayText(`${name} imports ${specifier}, which the playground cannot load: ${reason}`));
}
