import { groupBy } from '../../checkers/group-by.ts';
import type { UncomparedData } from '../../harness/races/trial.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import { displayList, displayText } from '../../history/display.ts';

const filesNamedMax = 3;

/** Returns a sentence for each role that has data outside the target's databases. */
export function describeUncompared(all: readonly UncomparedData[]): readonly string[] {
  return [...groupBy(all, ({ role }) => role)].map(([role, ofRole]) => {
    if (ofRole.some(({ file }) => file === undefined))
      return `The application talks to ${role}, which is not one of the target's databases, so any data that it keeps was not compared.`;
    const files = [...new Set(ofRole.map(({ file = '' }) => displayText(maskSecrets(file))))].sort();
    const rest = files.length - filesNamedMax;
    const names = rest > 1 ? [...files.slice(0, filesNamedMax), `${rest} more files`] : files;
    return `During the test, ${role} wrote ${displayList(names)}. Data in files, as in SQLite, is not compared.`;
  });
}
