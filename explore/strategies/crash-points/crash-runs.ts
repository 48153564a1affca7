/** Adds a crash at a file operation to a run that has reached it. The new run is the same up to that operation. */

import { specOptions, withOptions } from '../../../harness/options/spec-options.ts';
import type { FileOperation } from '../../../harness/recording/file-operations.ts';
import { secondsOf, type TimedFault } from '../../../harness/schedule/fault-syntax.ts';
import { instantCrashes } from '../../../harness/spec/fault.ts';
import { nodeIdsOf, type TestSpec } from '../../../harness/spec/spec.ts';
import { nsPerMs } from '../../../history/time-units.ts';
import { burstsOf, entriesOf, withBursts, withScheduleOf } from '../../space/site-schedules.ts';
import { type CrashKind, restartMs, type Stage, startOf } from '../situations/situations.ts';

/**
 * What follows the crash:
 * - `checked`: the node restarts, and the load has ended, so that no write repairs the damage before the final reads.
 * - `continued`: the load goes on until the interrupted work has recurred, and the node crashes again. Leftovers do their harm only then.
 * - `with-peers`: the nodes that could repair it crash too, so that its data competes with that of others in an election.
 */
export type Sequel = 'checked' | 'continued' | 'with-peers';

export interface Crash {
  /** The run that has made the visit. */
  readonly spec: TestSpec;
  readonly stage: Pick<Stage, 'nodes' | 'phaseMs' | 'hasPrimaries'>;
  readonly visit: FileOperation;
  /** The nodes that are down at the time of the visit. */
  readonly down: readonly string[];
  readonly kind: CrashKind;
  readonly sequel: Sequel;
}

/** Work that a count or a timer starts recurs after about the time that it first took to begin. */
const recurrenceFactor = 1.25;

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
function outageOf({ spec, stage, visit, down, sequel }: Crash): readonly [readonly string[], readonly string[]] {
  const { node } = visit;
  if (sequel !== 'with-peers' || !stage.nodes.includes(node)) return [[node], [node]];
  const nodes = nodeIdsOf(spec).filter((id) => stage.nodes.includes(id));
  const peers = nodes.filter((each) => each !== node && !down.includes(each));
  if (down.length === 0) return [[node, stage.hasPrimaries ? 'leader' : peers[0]!], [node]];
  const majority = (nodes.length >> 1) + 1;
  return [[node, ...peers], [node, ...down, ...peers].slice(0, majority)];
}

function withLength(spec: TestSpec, timeLimitMs: number): TestSpec {
  const bursts = burstsOf(spec).filter((ms) => ms < timeLimitMs);
  return withBursts(withOptions({ ...spec, timeLimitMs }, { burstAt: undefined }), bursts);
}

/** Returns the run, and the time at which its recovery begins. */
export function runWith(crash: Crash): { readonly spec: TestSpec; readonly restartNs: number } {
  const { spec, visit, kind, sequel, stage } = crash;
  const earlier = entriesOf(spec).filter(({ at }) => at <= visit.atNs);
  const atMs = Math.ceil(visit.atNs / nsPerMs);
  const restartNs = (atMs + restartMs) * nsPerMs;
  const [crashing, starting] = outageOf(crash);
  // An entry stops waiting for its trigger when the next one is due.
  const dueNs = Math.max(visit.dueNs, ...earlier.map(({ at }) => at));
  const faults = [
    ...spec.schedule!.faults.slice(0, earlier.length),
    `at ${secondsOf(dueNs)} s ${kind} ${crashing.join(' ')}${visit.skip > 0 ? ` skip ${visit.skip}` : ''} on io:${visit.site}`,
    `at ${secondsOf(restartNs)} s ${startOf(starting)}`,
  ];
  const endingAfter = (ms: number): TestSpec => withLength(spec, atMs + restartMs + Math.ceil(ms));
  if (sequel === 'with-peers') return { spec: withScheduleOf(endingAfter(2 * stage.phaseMs), faults), restartNs };
  if (sequel === 'checked') {
    const loadUntilMs = Math.min(atMs, specOptions(spec).loadUntilMs ?? atMs);
    return { spec: withScheduleOf(withOptions(endingAfter(stage.phaseMs), { loadUntilMs }), faults), restartNs };
  }
  const isUnprovoked = earlier.every(({ at }) => at === 0);
  const longer = endingAfter(stage.phaseMs + (isUnprovoked ? recurrenceFactor * atMs : 0));
  const lastCrash = `at ${secondsOf((longer.timeLimitMs - 1) * nsPerMs)} s ${kind} ${visit.node}`;
  return { spec: withScheduleOf(longer, [...faults, lastCrash]), restartNs };
}
