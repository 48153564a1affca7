/** Applies the remedies of `init --check` to the failures of a search. The project is read only after a failure. */

import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { failureClasses } from '../../harness/diagnostics/failures.ts';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { displayText } from '../../history/display.ts';
import type { RaceResults } from '../../races/model/verdict.ts';
import type { RemediesOf } from '../../races/report/failed-replays.ts';

type Adviser = (message: string, variables?: readonly string[]) => readonly string[];

async function loadAdviser(): Promise<Adviser> {
  const [{ blankProject, recognizeProject }, { knownRemediesFor }] = await Promise.all([
    import('./init/project/project.ts'),
    import('./init/remedies.ts'),
  ]);
  // A malformed manifest must not hide the failure itself.
  const project = orUndefined(() => recognizeProject(process.cwd()) ?? blankProject(process.cwd()));
  return (message, variables) => (project && orUndefined(() => knownRemediesFor(message, project, variables))) ?? [];
}

export async function remediesOfReplays({ failedReplays }: RaceResults): Promise<RemediesOf | undefined> {
  if (failedReplays === undefined) return undefined;
  const advise = await loadAdviser();
  return ({ error, reply, variables }) => advise(error ?? reply ?? '', variables);
}

/** Adds remedies to an error that quotes a program's output, such as that of a migration. */
export async function rethrowWithRemedies(error: unknown): Promise<never> {
  if (!(error instanceof Error)) throw error;
  const isExplained = error instanceof BadInput || Object.hasOwn(failureClasses, error.name);
  if (isExplained && error.message.includes('\n')) {
    const remedies = (await loadAdviser())(error.message).map((remedy) => `→ ${displayText(remedy)}`);
    error.message = [error.message, ...remedies].join('\n');
  }
  throw error;
}
