/** The headline of a valid run: which property held under which faults, and what the run did not test. */
import type { Verdict } from '../../checkers/checker.ts';
import { properties } from '../../checkers/properties/index.ts';
import type { Property } from '../../checkers/properties/property.ts';
import { conclude } from '../../harness/results/gaps.ts';
import type { Results } from '../../harness/results/results.ts';
import { type FaultFamily, faultDescriptors } from '../../harness/spec/fault.ts';
import { capitalize, displayList, displayText, plural } from '../../history/display.ts';
import { readFaults } from './fault-windows.ts';
import type { Lines } from './spans.ts';
import { faultCounts, isTransactional } from './verdict.ts';

export interface ValidRun {
  /** One line without a final period, such as `Linearizable across 4 partitions and 2 leader changes, 6,117 ops`. */
  readonly line: string;
  /** The gaps in the coverage, one sentence each. */
  readonly untested: readonly string[];
}

/** Checkers that every run has. They examine the run and not the workload's property. */
const generalCheckers: ReadonlySet<string> = new Set([
  ...['availability', 'convergence', 'determinism', 'faults', 'final-reads', 'invariants'],
  ...['episodes', 'nodes', 'perf', 'recovery', 'stats', 'strict', 'thresholds'],
]);

/** The meaning of a valid verdict of the checkers that have no descriptor in checkers/properties. */
const phrases: Readonly<Record<string, Property['ifValid']>> = {
  linearizable: ['linearizable'],
  durable: ['every written key kept', 'replicas agree'],
  'bounded-staleness': ['reads within the staleness bound'],
};

/** The families that the summary lists if the run did not test them. */
const familyNames: readonly (readonly [FaultFamily, string])[] = [
  ['partition', 'partitions'],
  ['packet', 'packet faults'],
  ['crash', 'crashes'],
  ['pause', 'pauses'],
  ['clock', 'clock faults'],
  ['disk', 'disk faults'],
];

const coveragePointsMax = 6;

/** Describes a run whose verdict is valid. */
export function describeValidRun(results: Results, lines: Lines): ValidRun {
  const changes = leaderChanges(results, lines);
  const events = [...faultCounts(results.faults), ...(changes === 0 ? [] : [plural(changes, 'leader change')])];
  const propertiesText = displayText(describeProperties(results.checkers));
  const faultsText = events.length === 0 ? 'without faults' : `across ${displayList(events)}`;
  const claim = `${capitalize(propertiesText)} ${faultsText}, ${plural(results.stats.invoke, 'op')}`;
  return { line: conclude(results.checkers, results.gaps ?? [], claim).headline, untested: untestedBy(results) };
}

function describeProperties(checkers: Results['checkers']): string {
  const workloadCheckers = Object.entries(checkers).filter(([name]) => !generalCheckers.has(name));
  const knownPhrases = [...new Set(workloadCheckers.flatMap(([name, verdict]) => propertyOf(name, verdict) ?? []))];
  if (knownPhrases.length > 0) return displayList(knownPhrases);
  const names = workloadCheckers.length > 0 ? workloadCheckers.map(([name]) => name) : Object.keys(checkers);
  return `the ${displayList(names)} ${names.length === 1 ? 'check' : 'checks'} passed`;
}

function propertyOf(name: string, verdict: Verdict): string | undefined {
  if (isTransactional(verdict)) return `no violation of ${displayList(verdict.models)}`;
  const descriptor = properties.find(({ checker }) => checker({}).name === name);
  const [property, count] = descriptor?.ifValid ?? (Object.hasOwn(phrases, name) ? phrases[name]! : []);
  // A custom check with the same name has no such count. A built-in checker's verdict on several keys omits it.
  return count === undefined || verdict[count] === 0 || verdict.untestedKeys !== undefined ? property : undefined;
}

/** Counts how often another node took over as a leader once the faults had begun. */
function leaderChanges({ nodeChanges }: Results, lines: Lines): number {
  const fromNs = readFaults(lines, []).windows[0]?.startNs ?? Number.POSITIVE_INFINITY;
  const atFirst = new Map(nodeChanges.filter(({ time }) => time < fromNs).map(({ node, primary }) => [node, primary]));
  // With several groups, the roles do not show which leader replaces which.
  if ([...atFirst.values()].filter(Boolean).length > 1) return 0;
  const followers = new Set<string>();
  let [leader, changes]: [string | undefined, number] = [undefined, 0];
  for (const { time, node, role, primary } of nodeChanges) {
    if (role === 'paused') continue;
    if (primary && followers.has(node) && leader !== undefined && leader !== node && time >= fromNs) changes++;
    if (primary && (followers.has(node) || leader === undefined)) leader = node;
    if (primary || role === 'down') followers.delete(node);
    else followers.add(node);
  }
  return changes;
}

/** Returns the gaps in the coverage, one sentence each. */
export function untestedBy({ faults: injected, nodeChanges, tested, gaps }: Results): readonly string[] {
  // The crashes of an any-order run are steps, which are not counted as faults.
  const hasCrashes = 'any-order' in injected && nodeChanges.some(({ role }) => role === 'down');
  const faults: Results['faults'] = hasCrashes ? { ...injected, kill: 1 } : injected;
  const injectedFaults = Object.entries(faults).flatMap(([f, count]) => (count > 0 && faultDescriptors.get(f)) || []);
  const families = new Set(injectedFaults.flatMap(({ family, alsoTests = [] }) => [family, ...alsoTests]));
  const missed = familyNames.filter(([family]) => !families.has(family));
  const coveragePoints = tested?.coveragePointsNotReached ?? [];
  const listedPoints =
    coveragePoints.length > coveragePointsMax
      ? [...coveragePoints.slice(0, coveragePointsMax), `${coveragePoints.length - coveragePointsMax} more`]
      : coveragePoints;
  const unread = gaps?.find(({ code }) => code === 'unread-node')?.subjects;
  return [
    ...(unread === undefined ? [] : [displayText(`No request succeeded on ${displayList(unread)}.`)]),
    ...(missed.length === 0 ? [] : [`Not tested: ${displayList(missed.map(([, name]) => name))}.`]),
    ...(coveragePoints.length === 0 ? [] : [displayText(`Coverage points not reached: ${displayList(listedPoints)}.`)]),
  ];
}
