/** Adds the facts that only a failed run of servers has to its results. */

import type { Test } from '../../harness/parts/test.ts';
import type { NodeEvent } from '../../harness/recording/node-event.ts';
import type { Headline, Results } from '../../harness/results/results.ts';
import { beginsFault, faultOpsOf, powerFailures } from '../../harness/spec/fault.ts';
import type { History } from '../../history/history.ts';
import { clusterTraceOf } from './cluster-events.ts';
import { describeLastFailures } from './last-failures.ts';

/** Names the line with which a target stops guaranteeing linearizability. */
export function weakerGuaranteeOf(system: Test['system']): string {
  const file = system.kind === 'server' ? system.clusterFile : undefined;
  const remedy =
    file === undefined
      ? "use --workload durable, or add { property: 'linearizable', under: 'never' } to the target's guarantees"
      : `add the line "promise: durable" to ${file}`;
  return `If stale reads are intended, ${remedy}.`;
}

/** Names the line of a cluster file that rules out power failures, if the run had one. */
function withoutPowerFailures({ system }: Test, { faults }: Results): Pick<Headline, 'weakerGuarantee'> {
  const file = system.kind === 'server' ? system.clusterFile : undefined;
  if (file === undefined || !powerFailures.some((f) => f in faults)) return {};
  return { weakerGuarantee: `If the server does not sync its files by design, add "survives: kills" to ${file}.` };
}

export function withClusterFacts(results: Results, history: History, test: Test, logs: readonly NodeEvent[]): Results {
  if (results.headline === undefined) return results;
  // A fault that has ended in an error may still have had an effect.
  const hasFaults =
    faultOpsOf(history).some(({ value }) => beginsFault(value.f)) || Boolean(test.spec.schedule?.holds?.length);
  const mayBeIntended = results.headline.effect === 'stale-read' && results.expected === null;
  const lastFailures = results.headline.checker === 'recovery' ? describeLastFailures(history).join(' ') : '';
  const headline: Headline = {
    ...results.headline,
    ...(lastFailures !== '' && { lastFailures }),
    ...(!hasFaults && { needsNoFault: true }),
    ...(results.headline.effect === 'lost-data' && results.expected === null && withoutPowerFailures(test, results)),
    ...(!hasFaults && mayBeIntended && { weakerGuarantee: weakerGuaranteeOf(test.system) }),
  };
  return { ...results, headline, clusterTrace: clusterTraceOf(results, history, test.nodeIds, logs) };
}

/** The parts of a failed run's results that explain it. */
export type ClusterExplanation = Required<Pick<Results, 'headline' | 'clusterTrace'>> & Pick<Results, 'quotes'>;

export const clusterExplanationOf = ({
  headline,
  clusterTrace,
  quotes,
}: Partial<Results> = {}): ClusterExplanation | undefined =>
  headline && clusterTrace && { headline, clusterTrace, ...(quotes && { quotes }) };
