import { lineOfHeal } from '../../checkers/properties/phases.ts';
import { quantilesOf } from '../../checkers/properties/quantiles.ts';
import type { NodeChange } from '../../harness/results/execution.ts';
import { beginsFault, faultsWhere, isFaultOp } from '../../harness/spec/fault.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { type History, okCode } from '../../history/history.ts';
import { nsPerMs } from '../../history/time-units.ts';

/** Faults that force a failover or a restart. An operation or a graceful stop can transfer leadership without any timeout. */
const disruptions: ReadonlySet<string> = new Set(
  faultsWhere(({ family, stops }) => family === 'partition' || (stops && ['crash', 'pause'].includes(family))),
);

/**
 * Returns the median time from a fault until another node is the primary. If the run has one node or no primaries, it is the
 * median time from the end of a fault until an op succeeds. Returns undefined if the run shows neither.
 */
export function failoverMsOf(spec: TestSpec, history: History, changes: readonly NodeChange[]): number | undefined {
  const healLine = lineOfHeal(history);
  const lines = history.nemesisLines().filter((line, i) => i % 2 === 0 && line < healLine);
  const faults = Array.from(lines, (line) => history.op(line)).filter(isFaultOp);
  const primaries = changes.filter(({ primary }) => primary);
  const elections = primaries.flatMap(({ node, time }, i) => {
    const previous = primaries[i - 1];
    if (previous === undefined || previous.node === node) return [];
    // A fault during the election did not cause it.
    const deposedAt = changes.find((each) => each.node === previous.node && each.time > previous.time)?.time ?? time;
    const cause = faults.findLast((fault) => beginsFault(fault.f) && fault.time <= Math.min(time, deposedAt));
    return cause !== undefined && disruptions.has(cause.f) && cause.time > previous.time ? time - cause.time : [];
  });
  const outages = faults.flatMap(({ f, index, time }, i) => {
    const served = history.types.indexOf(okCode, index);
    const isEnd = !beginsFault(f) && disruptions.has(faults[i - 1]?.f ?? '');
    return isEnd && served >= 0 ? history.time(served) - time : [];
  });
  return quantilesOf((spec.nodes > 1 && primaries.length > 0 ? elections : outages).map((ns) => ns / nsPerMs))?.p50;
}
