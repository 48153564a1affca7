/** The checks that a target declares, but that a run could not make. */

import type { Verdict } from '../../checkers/checker.ts';
import { groupBy } from '../../checkers/group-by.ts';
import type { ConvergenceVerdict } from '../../checkers/properties/convergence.ts';
import { displayList } from '../../history/display.ts';
import type { Test } from '../parts/test.ts';
import { capabilitiesOf } from '../spec/capabilities.ts';
import { clientNodesOf } from '../systems/roles.ts';
import type { Execution } from './execution.ts';

/** A check that the verdict does not cover. */
export interface SkippedCheck {
  /** The field that declares it, in the target or, for `unfinished`, in the descriptions of its nodes. `convergence` is a guarantee. */
  readonly check: 'invariants' | 'servesMajority' | 'unfinished' | 'raftTerms' | 'digests' | 'convergence';
  /** A clause that says why it was not made. */
  readonly reason: string;
  /** The replicas that were left out, if the check compares replicas. */
  readonly nodes?: readonly string[];
}

export function skippedChecksOf(
  test: Test,
  execution: Execution,
  checkers: Readonly<Record<string, Verdict>>,
): readonly SkippedCheck[] {
  const [{ system, spec }, { termPolls = [], startFailure }] = [test, execution];
  if (startFailure !== undefined) return [];
  const skipped: SkippedCheck[] = [];
  if (system.kind === 'state-machine') {
    const { inProcess, virtualTime } = capabilitiesOf(spec.runtime);
    const reason = 'checked only with --runtime sim';
    if (!inProcess && system.invariants.length > 0) skipped.push({ check: 'invariants', reason });
    if (!virtualTime && system.servesMajority !== undefined) skipped.push({ check: 'servesMajority', reason });
    if (!inProcess) skipped.push({ check: 'unfinished', reason });
  } else if (system.invariants.length > 0) {
    skipped.push({ check: 'invariants', reason: 'checked only for state machines' });
  }
  if (system.kind === 'server' && system.raftTerms && !termPolls.some(({ term }) => term > 0))
    skipped.push({ check: 'raftTerms', reason: 'status never reported a term above 0' });
  const hasDigests = system.kind === 'server' && system.digests !== undefined && test.nodeIds.length > 1;
  return [...skipped, ...(hasDigests ? skippedDigestsOf(execution) : skippedReadsOf(test, checkers.convergence))];
}

const absencePhrases = {
  down: 'down at the end',
  paused: 'paused at the end',
  removed: 'removed from the cluster',
  omitted: 'no digest reported',
  failed: 'the request failed',
  alone: 'no other node was running',
} as const;

const notCompared = (check: SkippedCheck['check'], nodes: readonly string[], why: string): SkippedCheck => ({
  check,
  reason: `${displayList(nodes)} not compared: ${why}`,
  nodes,
});

/** Names every replica outside the largest group that has one position. */
function skippedDigestsOf({ digests = [], withoutDigest = {} }: Execution): readonly SkippedCheck[] {
  const groups = [...groupBy(digests, ({ position }) => position)]
    .map(([position, group]) => ({ position, nodes: group.map(({ node }) => node) }))
    .sort((a, b) => b.nodes.length - a.nodes.length);
  const compared = groups.find(({ nodes }) => nodes.length > 1);
  const describe = (position: string): string =>
    compared ? `at ${position}, but ${displayList(compared.nodes)} at ${compared.position}` : `alone at ${position}`;
  const apart = groups.filter((group) => group !== compared);
  const absent = groupBy(Object.keys(withoutDigest), (node) => absencePhrases[withoutDigest[node]!]);
  if (groups.length + absent.size === 0) return [{ check: 'digests', reason: 'no node reported a digest' }];
  return [
    ...apart.map(({ position, nodes }) => notCompared('digests', nodes, describe(position))),
    ...[...absent].map(([phrase, nodes]) => notCompared('digests', nodes, phrase)),
  ];
}

function skippedReadsOf(test: Test, convergence: Partial<ConvergenceVerdict> | undefined): readonly SkippedCheck[] {
  if (convergence === undefined) return [];
  const replicas = clientNodesOf(test);
  const nodes = replicas.filter((node) => !convergence.comparedNodes?.includes(node));
  return replicas.length < 2 || nodes.length === 0
    ? []
    : [notCompared('convergence', nodes, 'no comparable final read')];
}

/** Whether a run has skipped a check, or a replica in a check, that another run has not. */
export function skipsMore(skipped: readonly SkippedCheck[] = [], other: readonly SkippedCheck[] = []): boolean {
  const namesOf = ({ check, nodes = [''] }: SkippedCheck): string[] => nodes.map((node) => `${check} ${node}`);
  const known = new Set(other.flatMap(namesOf));
  return skipped.flatMap(namesOf).some((name) => !known.has(name));
}

/** Returns one phrase for each reason. */
export const describeSkipped = (skipped: readonly SkippedCheck[] = []): readonly string[] =>
  [...groupBy(skipped, ({ reason }) => reason)].map(
    ([reason, group]) => `${group.map(({ check }) => check).join(', ')} (${reason})`,
  );
