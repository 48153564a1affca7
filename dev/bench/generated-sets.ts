/** Selects and runs the members of a generated benchmark. */

export function wholeNumberOf(option: string, text: string | undefined): number {
  const number = Number(text);
  if (Number.isInteger(number) && number >= 1 && number <= 1e6) return number;
  throw new RangeError(`--${option} must be a whole number from 1 to 1000000, got ${text}`);
}

/** Returns whether each word names one of the traits. A word may list alternatives, with commas between them. */
export const hasTraits = (traits: readonly string[], words: readonly string[]): boolean =>
  words.every((word) => word.split(',').some((trait) => traits.includes(trait)));

/** Runs the designs in order, at most `jobs` at a time. */
export async function forEachInJobs<Design>(
  designs: readonly Design[],
  jobs: number,
  run: (design: Design) => Promise<void>,
): Promise<void> {
  const remaining = designs.values();
  async function work(): Promise<void> {
    for (const design of remaining) await run(design);
  }
  await Promise.all(Array.from({ length: jobs }, work));
}
