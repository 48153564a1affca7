/** Moves the sequences before an experiment, and finds the numbers that they issue. */

import type { SequenceMove, SequenceValues } from '../model/trial.ts';
import { sequenceRange } from '../serial/generated-values.ts';
import type { RunContext } from '../serial/outcome.ts';
import type { DataWatch } from './data/data-watch.ts';

/** More numbers than two requests usually take. */
const nearStep = 23n;

/** An application may reserve the numbers after one that it has fetched, as Hibernate does. */
const reservedMax = 100;

function mapValues(
  all: SequenceValues,
  map: (value: string, name: string, node: string) => string | undefined,
): SequenceValues {
  const entries = Object.entries(all).map(([node, values]) => {
    const mapped = Object.entries(values).map(([name, value]) => [name, map(value, name, node)]);
    return [node, Object.fromEntries(mapped.filter(([, value]) => value !== undefined))];
  });
  return Object.fromEntries(entries);
}

/** Returns the former values of the sequences that have advanced. */
export const advancedSequences = (before: SequenceValues, after: SequenceValues): SequenceValues =>
  mapValues(before, (value, name, node) => (after[node]?.[name] === value ? undefined : value));

/** Resolves with a function that finds the numbers that have been issued since, if they can be recognized. */
export async function moveSequences(
  data: DataWatch,
  move: SequenceMove,
  seed: number,
): Promise<() => Promise<RunContext['issued']>> {
  if (move === 'near')
    await data.advanceSequences(mapValues(await data.readSequences(), (value) => String(BigInt(value) + nearStep)));
  if (move !== 'far') return async () => [];
  // Another seed gives other ids, so that values that are derived from them show up as generated.
  await data.moveSequences((seed * 1237) % (sequenceRange.perSequence / 2));
  const before = await data.readSequences();
  return async () => {
    const after = await data.readSequences();
    return Object.entries(advancedSequences(before, after)).flatMap(([node, values]) =>
      Object.entries(values).map(
        ([name, value]) => [Number(value), Number(after[node]?.[name] ?? value) + reservedMax] as const,
      ),
    );
  };
}
