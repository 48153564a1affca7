/**
 * Distinguishes the file operations of a run by their predecessors. A program makes the same call in many places, and a crash is safe after
 * some and not after others. Stacks would identify the place, but an interpreter has the same stack for all of them.
 */

import { getOrInsert, groupBy } from '../../checkers/group-by.ts';
import { isOnTemporaryFile, type ObservedVisit, triggerLeadNs } from './io-sites.ts';
import { matchesSite } from './site-names.ts';

/** One execution of a call that changes or syncs a file. Times are nanoseconds since the load began. */
export interface FileOperation {
  /** The name of its I/O site. */
  readonly site: string;
  readonly node: string;
  readonly atNs: number;
  /** A trigger for the site that waits from `dueNs` on, and lets `skip` visits pass, fires at this one. */
  readonly dueNs: number;
  readonly skip: number;
  /** Whether the node has restarted, and has served no op since. */
  readonly isInStart: boolean;
  /** Whether the nodes make the call for a large share of their ops. */
  readonly isRoutine: boolean;
  /** The site of the node's previous operation that is not routine. A routine one has this only in its first visit after that. */
  readonly after?: string | undefined;
  /** The kind of line that the program has just logged for the first time. */
  readonly afterLog?: string | undefined;
  /** The kind of fault that it triggered. */
  readonly fault?: string | undefined;
}

/** The state of a node at one of its file operations. */
export interface NodeStage {
  /** The simulator's time. A program's own clock runs ahead of it within an event. */
  readonly eventNs: number;
  readonly restarts: number;
  readonly isInStart: boolean;
  /** The numbers of ops that have succeeded and of changes to the faults, in the whole cluster. */
  readonly servedOps: number;
  readonly faults: number;
}

type FileVisit = ObservedVisit & { readonly stage: NodeStage };

const change =
  /^(?:creat|open|p?write|rename|unlink|rmdir|mkdir|(?:sym)?link|f?truncate|fallocate|\w*sync|copy|splice|sendfile)/;

export const changesFile = (site: string): boolean => change.test(site) && !isOnTemporaryFile(site);

/** A site is routine if it is visited between this many pairs of consecutive ops, and after at least one op in `opsPerVisitMax`. */
const routine = { visitsMin: 5, opsPerVisitMax: 12 };

/** The limits for the visits of one operation by one node between two faults, and for a whole run. */
const kept = { visitsMax: 3, operationsMax: 5000 };

function routineSitesOf(visits: readonly FileVisit[]): ReadonlySet<string> {
  const underLoad = visits.filter(({ stage }) => !stage.isInStart);
  const needed = Math.max(routine.visitsMin, (visits.at(-1)?.stage.servedOps ?? 0) / routine.opsPerVisitMax);
  const isRoutine = (ofSite: readonly FileVisit[]): boolean =>
    new Set(ofSite.map(({ stage }) => stage.servedOps)).size >= needed;
  return new Set(
    [...groupBy(underLoad, ({ names }) => names[0])].flatMap(([site, all]) => (isRoutine(all) ? site : [])),
  );
}

/** No entry can become due within an event, so a trigger has to skip the earlier visits of its own event. */
function triggerOf(visits: readonly FileVisit[], position: number): Pick<FileOperation, 'dueNs' | 'skip'> {
  const [site] = visits[position]!.names;
  let beforeNs = visits[position]!.stage.eventNs;
  let skip = 0;
  for (let index = position - 1; index >= 0 && visits[index]!.atNs >= beforeNs - triggerLeadNs; index--) {
    const { names, atNs, stage } = visits[index]!;
    if (!matchesSite(names, site)) continue;
    if (atNs + 1 < beforeNs) return { dueNs: atNs + 1, skip };
    beforeNs = Math.min(beforeNs, stage.eventNs);
    skip++;
  }
  return { dueNs: Math.max(0, beforeNs - triggerLeadNs), skip };
}

/** The latest operation of a node that is not routine, and the routine sites that have followed it. */
interface RareOperation {
  readonly site: string;
  readonly followers: Set<string>;
}

/** Returns the first few visits of each operation in each context, in their order. */
export function fileOperationsOf(observed: readonly ObservedVisit[]): readonly FileOperation[] {
  const visits = observed.filter((visit): visit is FileVisit => visit.stage !== undefined);
  const routineSites = routineSitesOf(visits);
  const latestRare = new Map<string, RareOperation>();
  const counts = new Map<string, { value: number }>();
  const operations: FileOperation[] = [];
  for (const [position, { names, from: node, atNs, afterLog, fault, isFailure, stage }] of visits.entries()) {
    const [site] = names;
    if (isFailure || !changesFile(site)) continue;
    const { restarts, isInStart, faults } = stage;
    const isRoutine = !isInStart && routineSites.has(site);
    const period = [node, restarts, isInStart].join();
    const previous = latestRare.get(period);
    const after = isRoutine && previous?.followers.has(site) ? undefined : previous?.site;
    if (isRoutine) previous?.followers.add(site);
    else latestRare.set(period, { site, followers: new Set() });
    const count = getOrInsert(counts, [period, faults, site, after].join('\n'), () => ({ value: 0 }));
    const isWanted = ++count.value <= kept.visitsMax || afterLog !== undefined;
    if (fault === undefined && (!isWanted || operations.length >= kept.operationsMax)) continue;
    operations.push({ site, node, atNs, ...triggerOf(visits, position), isInStart, isRoutine, after, afterLog, fault });
  }
  return operations;
}
