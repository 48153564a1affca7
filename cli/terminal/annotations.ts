/** GitHub Actions annotations, which are written as workflow commands in the job's output. */
import { truncate } from '../../history/display.ts';

/** Why a command failed. */
export interface Problem {
  /** Identifies the run, if there can be several. */
  readonly title?: string;
  /** The headline, as the terminal prints it. */
  readonly message: string;
}

/** GitHub shows at most 10 errors per step. */
const shownMax = 10;
/** The runner truncates longer messages. */
const messageMax = 4096;

export const isOnGithub = (): boolean => process.env.GITHUB_ACTIONS === 'true';

/** Prefixes the lines that GitHub would execute as workflow commands, so that a quoted log stays text. */
export const withoutWorkflowCommands = (text: string): string =>
  isOnGithub() ? text.replaceAll(/^\s*(?=::|##\[)/gm, '| ') : text;

/** Prints annotations when running in GitHub Actions. They go to stderr, because stdout is reserved for the result. */
export function annotate(problems: readonly Problem[]): void {
  if (isOnGithub()) process.stderr.write(renderAnnotations(problems));
}

/** Formats the first ten problems, one per line. */
export const renderAnnotations = (problems: readonly Problem[]): string =>
  problems
    .slice(0, shownMax)
    .map(({ title, message }) => {
      const titleProperty = title === undefined ? '' : ` title=${escapeProperty(title)}`;
      return `::error${titleProperty}::${escapeData(truncate(message, messageMax))}\n`;
    })
    .join('');

const escapeData = (text: string): string =>
  text.replaceAll('%', '%25').replaceAll('\r', '%0D').replaceAll('\n', '%0A');

const escapeProperty = (text: string): string => escapeData(text).replaceAll(':', '%3A').replaceAll(',', '%2C');
