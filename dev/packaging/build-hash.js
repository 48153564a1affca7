/** Identifies a build by its code, because many commits share a version and a tarball has no git history. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packagesOf } from './licences.js';

/**
 * Hashes the shipped source files among `files`, and the versions of the bundled packages. The bundles themselves would
 * give another hash on each machine, because they contain paths that depend on the package manager.
 */
export function buildHashOf(root, files) {
  // The modules that plugins generate have a namespace, as in `docker:dockerode`.
  const sources = [...new Set(files)].filter((file) => !/^dev\/|^<|:|node_modules\//.test(file)).sort();
  const parts = [
    ...sources.map((file) => [file, readFileSync(join(root, file), 'utf8').replaceAll('\r\n', '\n')]),
    ...packagesOf(root, files).map(({ name, version }) => [name, version]),
  ];
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 12);
}
