/** Adds a crash at a file operation to a run that has reached it, and brings the cluster back in one of two ways. */

import { type SiteVisit, triggerLeadNs } from '../../../harness/recording/io-sites.ts';
import { secondsOf, type TimedFault } from '../../../harness/schedule/fault-syntax.ts';
import { instantCrashes } from '../../../harness/spec/fault.ts';
import { nodeIdsOf, type TestSpec } from '../../../harness/spec/spec.ts';
import { nsPerMs } from '../../../history/time-units.ts';
import { entriesOf, withFaultsUntil, withScheduleOf } from '../../space/site-schedules.ts';
import { restartMs, type Stage, startOf } from '../situations/situations.ts';

/**
 * `alone` tests the node's own recovery. `with-peers` also takes away the nodes that could repair it, so that what it has stored
 * competes with the data of others in an election.
 */
export const crashForms = ['alone', 'with-peers'] as const;
export type CrashForm = (typeof crashForms)[number];

export interface SiteCrash extends Pick<Stage, 'nodes' | 'crash' | 'phaseMs' | 'hasPrimaries'> {
  /** The run that has made the visit. */
  readonly spec: TestSpec;
  readonly site: string;
  readonly visit: SiteVisit;
  /** The nodes that are down at the time of the visit. */
  readonly down: readonly string[];
  readonly form: CrashForm;
}

/** @param injected The faults of a run, without selectors. */
export function nodesDownAt(injected: readonly TimedFault[], atNs: number): readonly string[] {
  const down = new Set<string>();
  for (const { fault } of injected.filter(({ at }) => at <= atNs)) {
    if (fault.f === 'start') for (const node of fault.nodes) down.delete(node);
    if ('nodes' in fault && instantCrashes.includes(fault.f)) for (const node of fault.nodes) down.add(node);
  }
  return [...down];
}

/** Returns the nodes that crash, and those that then start. The others stay down until the final heal. */
function outageOf({
  spec,
  nodes: replicas,
  visit,
  down,
  form,
  hasPrimaries,
}: SiteCrash): readonly [readonly string[], readonly string[]] {
  const node = visit.from;
  if (form === 'alone' || !replicas.includes(node)) return [[node], [node]];
  const nodes = nodeIdsOf(spec).filter((id) => replicas.includes(id));
  const peers = nodes.filter((each) => each !== node && !down.includes(each));
  if (down.length === 0) return [[node, hasPrimaries ? 'leader' : peers[0]!], [node]];
  const majority = (nodes.length >> 1) + 1;
  return [[node, ...peers], [node, ...down, ...peers].slice(0, majority)];
}

/** Returns the run, and the time at which its recovery begins. The run is the same as the earlier one up to the crash. */
export function withSiteCrash(siteCrash: SiteCrash): { readonly spec: TestSpec; readonly restartNs: number } {
  const { spec, site, visit, crash, form, phaseMs } = siteCrash;
  const earlierNs = entriesOf(spec).flatMap(({ at }) => (at <= visit.atNs ? at : []));
  // An entry stops waiting for its trigger when the next one is due.
  const dueNs = Math.max(0, visit.atNs - triggerLeadNs, visit.previousNs + 1, ...earlierNs);
  const restartNs = visit.atNs + restartMs * nsPerMs;
  const [crashing, starting] = outageOf(siteCrash);
  const faults = [
    ...spec.schedule!.faults.slice(0, earlierNs.length),
    `at ${secondsOf(dueNs)} s ${crash} ${crashing.join(' ')} on io:${site}`,
    `at ${secondsOf(restartNs)} s ${startOf(starting)}`,
  ];
  const untilMs = restartNs / nsPerMs + (form === 'alone' ? restartMs : 2 * phaseMs);
  return { spec: withScheduleOf(withFaultsUntil(spec, untilMs), faults), restartNs };
}
