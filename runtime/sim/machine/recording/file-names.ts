/** Gives each file one name in the steps of all programs, however they spell its path. */

import type { Incarnation } from '../incarnation.ts';

export interface FileCallText {
  readonly text: string;
  readonly spellings: readonly string[];
}

/** The folder of the run's config file, or else ftest's working folder. */
export const projectOf = (): { folder: string } => ({ folder: '/' });

/** A file of the project has a relative name, so that a schedule also works in another copy of the project. */
function nameOf(path: string, projectFolder: string): string {
  if (projectFolder === '/') return path;
  if (path === projectFolder) return '.';
  return path.startsWith(`${projectFolder}/`) ? path.slice(projectFolder.length + 1) : path;
}

/**
 * @param paths Absolute, and without symbolic links.
 * @param given The same paths as the program has spelled them.
 */
export function fileCallTextOf(
  { world }: Incarnation,
  call: string,
  paths: readonly string[],
  given: readonly unknown[],
): FileCallText {
  const names = paths.map((path) => nameOf(path, world.stateOf(projectOf).folder));
  const [text, ...others] = new Set([names, paths, given].map((each) => `${call} ${each.join(' to ')}`));
  return { text: text!, spellings: others };
}
