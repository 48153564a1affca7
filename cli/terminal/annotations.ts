/** Annotations of a job of GitHub Actions: commands in its output, which its page shows. */
import { cut } from '../../history/display.ts';

/** Why a command failed. */
export interface Problem {
  /** Which run, where there may be several. */
  readonly title?: string;
  /** What a terminal says first. */
  readonly message: string;
}

/** GitHub shows 10 errors of a step. */
const shownMax = 10;
/** The runner cuts off what is longer. */
const messageMax = 4096;

export const isOnGithub = (): boolean => process.env.GITHUB_ACTIONS === 'true';

/** Says it where GitHub runs the job. Its runner reads stderr too; stdout belongs to the result. */
export function annotate(problems: readonly Problem[]): void {
  if (isOnGithub()) process.stderr.write(renderAnnotations(problems));
}

/** The first ten, a line each. */
export const renderAnnotations = (problems: readonly Problem[]): string =>
  problems
    .slice(0, shownMax)
    .map(({ title, message }) => {
      const named = title === undefined ? '' : ` title=${escapeProperty(title)}`;
      return `::error${named}::${escapeData(cut(message, messageMax))}\n`;
    })
    .join('');

const escapeData = (text: string): string =>
  text.replaceAll('%', '%25').replaceAll('\r', '%0D').replaceAll('\n', '%0A');

const escapeProperty = (text: string): string => escapeData(text).replaceAll(':', '%3A').replaceAll(',', '%2C');
