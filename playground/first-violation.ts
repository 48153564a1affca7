/** Finds the point in a run at which the evidence of its headline is complete. */
import type { Headline } from '../harness/results/results.ts';
import { evidenceExtent, headlineOf } from '../reports/explain/headline.ts';
import { registry } from './parts.ts';
import type { Tape } from './tape.ts';

export interface ViolationPoint {
  /** The index of the event that completes the violation. */
  readonly at: number;
  readonly headline: Headline;
  /** The invocation indexes of the conflicting ops. */
  readonly conflictingOps: ReadonlySet<number>;
}

/** Whether the workload's checkers accept a prefix of a history, rather than only a complete run. */
export const canCheckPrefix = ({ test }: Tape): boolean =>
  registry.workloads.get(test.spec.workload)?.checksAnyOps === true;

/** Returns undefined if the run is not invalid, or if its violation has no point in time, like a failed recovery. */
export function firstViolation({ results, history, events }: Tape): ViolationPoint | undefined {
  const headline = results.valid === false ? headlineOf(results, history) : undefined;
  if (headline === undefined) return undefined;
  const { checker, ops = [] } = headline;
  const [broken] = results.brokenInvariants;
  const lastLine = evidenceExtent(results, history)?.lines.at(-1) ?? -1;
  const at = events.findIndex((event) =>
    checker === 'invariants'
      ? event.is === 'step' && event.atNs === broken?.time && event.node === broken.node
      : event.is === 'line' && lastLine >= 0 && event.lines > lastLine,
  );
  return at < 0 ? undefined : { at, headline, conflictingOps: new Set(ops) };
}
