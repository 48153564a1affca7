/** Gives each file one name in the steps of all programs, however they spell its path. */

import { diskPathOf } from '../files/paths.ts';

export interface FileCallText {
  readonly text: string;
  readonly spellings: readonly string[];
}

const projectFolder = diskPathOf(process.cwd(), '.');

/** A file of the project has a relative name, so that a schedule also works in another copy of the project. */
function nameOf(path: string): string {
  if (projectFolder === '/') return path;
  if (path === projectFolder) return '.';
  return path.startsWith(`${projectFolder}/`) ? path.slice(projectFolder.length + 1) : path;
}

/**
 * @param paths Absolute, and without symbolic links.
 * @param given The same paths as the program has spelled them.
 */
export function fileCallTextOf(call: string, paths: readonly string[], given: readonly unknown[]): FileCallText {
  const [text, ...others] = new Set([paths.map(nameOf), paths, given].map((each) => `${call} ${each.join(' to ')}`));
  return { text: text!, spellings: others };
}
