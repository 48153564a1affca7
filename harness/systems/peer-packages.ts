/** Loads ftest's optional peer dependencies, from its own installation or else from the user's project. */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { getOrInsert } from '../../checkers/group-by.ts';
import manifest from '../../package.json' with { type: 'json' };
import { SpecError } from '../diagnostics/bad-input.ts';
import { orUndefined } from '../support/or-undefined.ts';
import { isOlder } from './version-numbers.ts';

type Peer = keyof typeof manifest.peerDependencies;

/** Returns the modules from which peers are resolved. A global installation is outside the project in the working folder. */
export const peerImporters = (): readonly string[] => [import.meta.url, join(process.cwd(), 'index.js')];

/**
 * Returns the first of the modules from which a supported version of the package resolves, or undefined if it is not
 * installed. Throws a SpecError if it is only installed below ftest's peer range. Package managers may only warn about that,
 * and an old client can cause a wrong verdict.
 */
export function importerOf(name: Peer, importers = peerImporters()): string | undefined {
  const lowest = manifest.peerDependencies[name].replace(/^\D+/, '');
  let oldVersion: string | undefined;
  for (const importer of importers) {
    const path = manifestOf(name, importer);
    if (path === undefined) continue;
    const { version } = JSON.parse(readFileSync(path, 'utf8')) as { readonly version: string };
    if (!isOlder(version, lowest)) return importer;
    oldVersion = version;
  }
  if (oldVersion === undefined) return undefined;
  throw SpecError.unavailable(
    `${name} ${oldVersion} is installed, but ftest needs ${lowest} or later: npm install ${name}@latest`,
  );
}

function manifestOf(name: Peer, from: string): string | undefined {
  const { resolve } = createRequire(from);
  // Not every package exports its package.json.
  const candidates = resolve.paths(name)?.map((folder) => join(folder, name, 'package.json'));
  return orUndefined(() => resolve(`${name}/package.json`)) ?? candidates?.find((path) => existsSync(path));
}

/** The simulator replaces `load`, because importing a module is real I/O. */
export const packageLoader = { load: <Module>(importModule: () => Promise<Module>): Promise<Module> => importModule() };

const loaded = new Map<Peer, Promise<unknown>>();

/**
 * Loads a peer dependency. Rejects with a `SpecError` if it is missing or too old.
 *
 * @param feature the feature that needs it, as a plural noun phrase
 * @param initialize runs once, outside any simulation
 */
export function importPeer<Module>(
  name: Peer,
  feature: string,
  initialize?: (module: Module) => Promise<unknown>,
): Promise<Module> {
  const load = (): Promise<Module> => {
    const importer = importerOf(name);
    if (importer === undefined)
      throw SpecError.unavailable(`${feature} need the optional package ${name}: npm install ${name}`);
    // A cached script cannot import a path.
    const module: Module = createRequire(importer)(name);
    return Promise.resolve(initialize?.(module)).then(() => module);
  };
  return packageLoader.load(async () => getOrInsert(loaded, name, load) as Promise<Module>);
}
