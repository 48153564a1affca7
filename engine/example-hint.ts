/** The manual's commands name its examples as they appear in a clone, but most readers have an installed package. */
import { existsSync } from 'node:fs';

/** Returns a clause that suggests the installed copy of a missing example, or an empty string. */
export function exampleHint(path: string): string {
  const installed = `node_modules/ftest/${path}`;
  return /^(?:docs\/)?examples\//.test(path) && existsSync(installed) ? `; did you mean ${installed}?` : '';
}
