/** Describes the files that were applied to a run's databases. */
import type { Results } from '../../harness/results/results.ts';
import { displayList, displayText } from '../../history/display.ts';

const filesListedMax = 4;

/** Returns a line for each database whose schema has several files, or follows the conventions of a tool. */
export const describeSchemas = ({ databases = [] }: Results): readonly string[] =>
  databases
    .filter(({ schemaFiles, tools }) => schemaFiles.length > 1 || tools.length > 0)
    .map(({ node, schemaFiles: files, tools }) => {
      const list =
        files.length > filesListedMax ? `${files.length} files from ${files[0]} to ${files.at(-1)}` : files.join(', ');
      return displayText(`${node}: ${list}${tools.length > 0 ? `, in the order of ${displayList(tools)}` : ''}`);
    });
