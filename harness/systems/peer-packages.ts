/** Loads ftest's optional peer dependencies. */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import manifest from '../../package.json' with { type: 'json' };
import { SpecError } from '../spec/spec.ts';
import { orUndefined } from '../support/or-undefined.ts';
import { isOlder } from './version-numbers.ts';

type Peer = keyof typeof manifest.peerDependencies;

/**
 * Throws a SpecError if the installed package is below ftest's peer range. Package managers may only warn about that,
 * and an old client can cause a wrong verdict.
 *
 * @param from the module whose import would find the package.
 */
export function checkPeerVersion(name: Peer, from: string = import.meta.url): void {
  const path = manifestOf(name, from);
  if (path === undefined) return;
  const { version } = JSON.parse(readFileSync(path, 'utf8')) as { readonly version: string };
  const lowest = manifest.peerDependencies[name].replace(/^\D+/, '');
  if (isOlder(version, lowest)) {
    throw SpecError.unavailable(
      `${name} ${version} is installed, but ftest needs ${lowest} or later: npm install ${name}@latest`,
    );
  }
}

function manifestOf(name: Peer, from: string): string | undefined {
  const { resolve } = createRequire(from);
  // Not every package exports its package.json.
  const candidates = resolve.paths(name)?.map((folder) => join(folder, name, 'package.json'));
  return orUndefined(() => resolve(`${name}/package.json`)) ?? candidates?.find((path) => existsSync(path));
}

/** The simulator replaces `load`, because importing a module is real I/O. */
export const packageLoader = { load: <Module>(importModule: () => Promise<Module>): Promise<Module> => importModule() };

const checked = new Set<Peer>();

/**
 * Imports a peer dependency. Rejects with a `SpecError` if it is missing or too old.
 *
 * @param feature the feature that needs it, as a plural noun phrase
 */
export async function importPeer<Module>(name: Peer, feature: string, load: () => Promise<Module>): Promise<Module> {
  if (!checked.has(name)) checkPeerVersion(name);
  checked.add(name);
  try {
    return await packageLoader.load(load);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw error;
    throw SpecError.unavailable(`${feature} need the optional package ${name}: npm install ${name}`);
  }
}
