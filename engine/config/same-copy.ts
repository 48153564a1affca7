/**
 * Makes a config file's imports of 'ftest' resolve to the running installation. jiti does that for the files that it
 * compiles, but it leaves ES modules to Node, which would load a second copy with classes of its own.
 */
import module, { createRequire } from 'node:module';
import { orUndefined } from '../../harness/or-undefined.ts';

type Resolve = (specifier: string, context: object, next: (specifier: string, context: object) => unknown) => unknown;

let isRedirected = false;

const installationOf = (importer: string): string | undefined => orUndefined(() => createRequire(importer).resolve('ftest/package.json'));

/** Has no effect unless `file` would import another installation. Otherwise it applies to this thread from now on. */
export function preferRunningCopy(file: string): void {
  const [importedCopy, runningCopy] = [installationOf(file), installationOf(import.meta.url)];
  if (isRedirected || importedCopy === undefined || runningCopy === undefined || importedCopy === runningCopy) return;
  isRedirected = true;
  const parentURL = import.meta.url;
  const resolve: Resolve = (name, context, next) => next(name, name === 'ftest' ? { ...context, parentURL } : context);
  const { registerHooks } = module as { registerHooks?(hooks: { resolve: Resolve }): void };
  if (registerHooks !== undefined) return void registerHooks({ resolve });
  // Before Node 22.15, a hook must be a module of its own.
  const source = `export const resolve = (name, context, next) =>
    next(name, name === 'ftest' ? { ...context, parentURL: ${JSON.stringify(parentURL)} } : context);`;
  module.register(`data:text/javascript,${encodeURIComponent(source)}`);
}
