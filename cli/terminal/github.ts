/** Reports a command's result to GitHub Actions. */
import { appendFileSync, statSync } from 'node:fs';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import type { JobSummary } from '../../reports/ci/github-summary.ts';
import { type ExitCode, exitCodes } from '../exit.ts';
import { commandLine } from '../parsing/command-line.ts';
import { annotate, isOnGithub, type Problem } from './annotations.ts';

export interface GithubReport extends Omit<JobSummary, 'command'> {
  /** The reasons for the failure, worst first. */
  readonly problems: readonly Problem[];
}

/** Appends to the job summary, and annotates the job if the command failed. */
export async function reportToGithub(code: ExitCode, outcome: () => GithubReport): Promise<void> {
  if (!isOnGithub()) return;
  const { problems, ...summary } = outcome();
  if (code !== exitCodes.valid) annotate(problems);
  const file = process.env.GITHUB_STEP_SUMMARY;
  if (!file) return;
  const { renderJobSummary, summaryBytesMax } = await import('../../reports/ci/github-summary.ts');
  const command = asTyped(commandLine(process.argv.slice(2)));
  try {
    const usedBytes = statSync(file, { throwIfNoEntry: false })?.size ?? 0;
    appendFileSync(file, renderJobSummary({ ...summary, command }, summaryBytesMax - usedBytes));
  } catch (error) {
    // A reporting failure must not change the exit code.
    process.stderr.write(`the job summary was not written: ${(error as Error).message}\n`);
  }
}
