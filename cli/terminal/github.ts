/** Tells GitHub what a command came to, where it runs in a job of GitHub Actions. */
import { appendFileSync, statSync } from 'node:fs';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import type { JobSummary } from '../../reports/ci/github-summary.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import { commandLine } from '../parsing/command-line.ts';
import { annotate, isOnGithub, type Problem } from './annotations.ts';

export interface ForGithub extends Omit<JobSummary, 'command'> {
  /** Why the command failed, the worst first. */
  readonly problems: readonly Problem[];
}

/** Annotates the job where the command fails, and adds to the job's summary in any case. */
export async function tellGithub(code: ExitCode, outcome: () => ForGithub): Promise<void> {
  if (!isOnGithub()) return;
  const { problems, ...summary } = outcome();
  if (code !== exitCodes.valid) annotate(problems);
  const file = process.env.GITHUB_STEP_SUMMARY;
  if (!file) return;
  const { renderJobSummary, summaryBytesMax } = await import('../../reports/ci/github-summary.ts');
  const command = asTyped(commandLine(process.argv.slice(2)));
  try {
    const taken = statSync(file, { throwIfNoEntry: false })?.size ?? 0;
    appendFileSync(file, renderJobSummary({ ...summary, command }, summaryBytesMax - taken));
  } catch (error) {
    // What a run came to does not depend on who hears of it.
    process.stderr.write(`the job summary was not written: ${(error as Error).message}\n`);
  }
}
