/** Reads the targets of a project's Makefile. */
import type { ProjectFiles } from './files.ts';

/** Returns the recipes by the names of their targets, in the order of the file. */
export function makeRecipesOf(files: ProjectFiles): ReadonlyMap<string, string> {
  const rules = files.text('Makefile').matchAll(/^([\w-]+):.*\n((?:\t.*\n?)+)/gm);
  return new Map([...rules].map(([, name, recipe]) => [name!, recipe!.replace(/^\t[@-]*/gm, '')]));
}
