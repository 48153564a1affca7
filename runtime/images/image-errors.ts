/** The errors of images that cannot be loaded. */
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { displayCount, displayText, truncate } from '../../history/display.ts';

/** Formats untrusted text from an image. */
export const quoted = (text: string): string => `"${displayText(truncate(text, 200))}"`;

export const damaged = (problem: string): SpecError =>
  new SpecError(`it is damaged (${problem}): build or save it again`);

/** Throws if `count` exceeds `limit`. `unit` is a plural noun phrase. */
export function checkLimit(count: number, limit: number, unit: string): void {
  if (count > limit) throw new SpecError(`it exceeds the limit of ${displayCount(limit)} ${unit}: use a smaller image`);
}

export const hasCode = (error: unknown, ...codes: readonly string[]): boolean =>
  codes.includes((error as NodeJS.ErrnoException).code ?? '');

/** Adds the image's name to the errors of `load`, including those of the file system. */
export async function withImageName<Result>(name: string, load: () => Promise<Result>): Promise<Result> {
  try {
    return await load();
  } catch (error) {
    if (!(error instanceof SpecError) && (error as NodeJS.ErrnoException).syscall === undefined) throw error;
    throw new SpecError(displayText(`cannot load the image ${name}: ${truncate((error as Error).message, 2000)}`));
  }
}
