/** The user's edits to a run. Each edit is a schedule entry, so the edited run can be saved as a schedule file. */
import type { TestSpec } from '../harness/spec/spec.ts';
import { canCheckPrefix } from './first-violation.ts';
import type { Tape } from './tape.ts';

export interface Change {
  readonly part: 'faults' | 'steps' | 'addedOps' | 'ops';
  /** The schedule entry, such as `at 12.002 s heal`. */
  readonly text: string;
}

/** Appends the changes to the spec's schedule. */
export function withChanges(spec: TestSpec, changes: readonly Change[]): TestSpec {
  if (changes.length === 0) return spec;
  let schedule = spec.schedule ?? { file: 'schedule.yaml', faults: [], options: [] };
  for (const { part, text } of changes) schedule = { ...schedule, [part]: [...(schedule[part] ?? []), text] };
  return { ...spec, schedule };
}

export const isAnyOrder = ({ faults }: Tape['test']): boolean => faults?.includes('any-order') === true;

/**
 * Returns an editable spec for the run. An any-order run chooses each step at random, so inserting one would change all
 * later steps. To prevent that, its recorded steps become an explicit schedule.
 */
export function editableSpec(tape: Tape): TestSpec {
  const { test, recorded } = tape;
  const { spec } = test;
  if (!isAnyOrder(test) || spec.schedule?.steps !== undefined) return spec;
  return {
    ...spec,
    nemesis: [],
    schedule: { ...(canCheckPrefix(tape) ? recorded.whole : recorded.faultsOnly), options: [] },
  };
}
