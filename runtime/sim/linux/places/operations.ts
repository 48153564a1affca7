/** Turns the operations of a function into places, in the same way for all languages. */
import { isAbsolute, relative } from 'node:path';
import { type CodePlace, entryPosition, type SourceFrame } from '../../../../harness/recording/code-places.ts';
import type { Instruction } from './instructions.ts';

export interface PlacedInstruction {
  readonly address: number;
  readonly place: CodePlace;
}

/** An instruction at which the order of threads may matter. */
export interface Operation {
  readonly instruction: Instruction;
  readonly frame: SourceFrame;
  /** A noun phrase, such as `a channel send`. */
  readonly name: string;
  /** Whether a stall directly after it is of use too. */
  readonly synchronizes: boolean;
}

export const atomicOperation = 'an atomic instruction';

export const entryAt = (address: number, frame: SourceFrame): PlacedInstruction => ({
  address,
  place: { ...frame, position: entryPosition },
});

/**
 * Returns a place before each operation, and one after it if it synchronizes. The latter is left out if a jump also leads there,
 * because its name would then be wrong.
 */
export function placesAround(
  operations: readonly Operation[],
  instructions: readonly Instruction[],
): readonly PlacedInstruction[] {
  const end = instructions.at(-1)?.next;
  const taken = new Set([...instructions.map(({ target }) => target), end]);
  for (const { instruction } of operations) taken.add(instruction.address);
  return operations.flatMap(({ instruction: { address, next, flow }, frame, name, synchronizes }) => {
    const before = { address, place: { ...frame, position: `before ${name}` } };
    if (!synchronizes || flow === 'jump' || taken.has(next)) return [before];
    return [before, { address: next, place: { ...frame, position: `after ${name}` } }];
  });
}

/** Returns the path of a source file from the working folder, or only its name if it is elsewhere. */
export function shownPathOf(file: string): string {
  const path = isAbsolute(file) ? relative(process.cwd(), file) : file;
  return path.startsWith('../') ? path.slice(path.lastIndexOf('/') + 1) : path.replace(/^(?:\.\/)+/, '');
}
