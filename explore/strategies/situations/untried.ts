/** Names the situations that a search cannot try, each with the lines or flags that would enable it. */

import { specOptions } from '../../../harness/options/spec-options.ts';
import { replicaIdsOf, sizeNear } from '../../space/cluster-sizes.ts';
import { declarationOf } from '../../space/declarations.ts';
import { loadFlagsOf, whyLoadIsFixed } from '../../space/fixed-load.ts';
import { allowedNemesesOf, type SearchSpace } from '../../space/settings.ts';
import { type ProgramContext, whyTurnedOff } from '../context.ts';

/** A kind of situation that the search could not try. */
export interface UntriedSituation {
  readonly situation: string;
  /** The changes to the target or to the command that would enable it. It needs all of them. */
  readonly needs: readonly string[];
}

/** Returns why a search has no situations at all, as a clause for the summary. */
export function whyNoSituations({ space, corpus }: ProgramContext): string | undefined {
  const { isReplicated, replicas = [], operations = [] } = space;
  const reason = whyTurnedOff(space, 'situations') ?? whyLoadIsFixed(space);
  if (reason !== undefined) return reason;
  if (!allowedNemesesOf(space).includes('kill')) return 'need the nemesis kill';
  const hasRareWork = isReplicated || (replicas.length > 0 && (operations.length > 0 || corpus.hasFileOperations));
  return hasRareWork ? undefined : 'need a server that writes files, has operations, or talks to its replicas';
}

/** Returns the unmet needs of each kind of situation, apart from those that all have. */
function needsOf(space: SearchSpace): Readonly<Record<string, readonly string[]>> {
  const { base, fixed, hasPrimaries, hasMembership, operations = [], exploredOptions = [] } = space;
  const unless = (isMet: boolean | undefined, need: string): readonly string[] => (isMet ? [] : [need]);
  const nemesis = (name: string) => unless(allowedNemesesOf(space).includes(name), `--nemesis kill,${name}`);
  const nodes = (count: number, name: 'threeNodes' | 'fiveNodes'): readonly string[] => {
    if (replicaIdsOf(space, sizeNear(count, space)).length >= count) return [];
    if (base.roles !== undefined) return [`${count} nodes in the replicated role`];
    return [
      ...unless(space.sizes?.some((size) => size >= count) ?? true, declarationOf(name, space)),
      ...unless(!fixed.has('nodes'), `--nodes ${count}`),
    ];
  };
  const three = nodes(3, 'threeNodes');
  const leader = three.length > 0 ? three : unless(hasPrimaries, declarationOf('leader', space));
  const operation =
    operations.length === 0
      ? [declarationOf('operations', space)]
      : [...nemesis('operation'), ...unless(!fixed.has('operation'), 'no --operation')];
  const membership = unless(hasMembership, declarationOf('membership', space));
  return {
    'recovery of all nodes': [],
    'catch-up after a crash': three,
    'catch-up that restores the majority': three,
    'catch-up after many writes': three,
    'catch-up after an isolation': [...three, ...nemesis('partition')],
    election: leader,
    'crash of the leader after the last write': leader,
    'return of a deposed leader': [...leader, ...nemesis('partition')],
    'overlapping outages': nodes(5, 'fiveNodes'),
    operation,
    'repeated operations': operation,
    'change of membership': [...three, ...membership, ...nemesis('membership')],
    'restart after a disk error': nemesis('failed-fsync'),
    upgrade: [...nemesis('upgrade'), ...unless(specOptions(base).upgradeTo !== undefined, '--upgrade-to')],
    option: unless(exploredOptions.length > 0, declarationOf('options', space)),
  };
}

/**
 * Returns nothing unless the nodes are a cluster.
 *
 * @param planned The names of the situations that the search has planned.
 */
export function untriedSituationsOf(space: SearchSpace, planned: readonly string[]): readonly UntriedSituation[] {
  if (!space.isReplicated || space.base.isScenario || space.without?.includes('situations')) return [];
  const common = [
    ...loadFlagsOf(space).map((flag) => `no ${flag}`),
    ...(allowedNemesesOf(space).includes('kill') ? [] : ['--nemesis kill']),
  ];
  const isPlanned = (kind: string): boolean => planned.some((name) => name === kind || name.startsWith(`${kind} `));
  return Object.entries(needsOf(space)).flatMap(([situation, own]) => {
    const isImplied = (need: string): boolean => own.some((each) => each.startsWith(`${need},`));
    const needs = [...common.filter((need) => !isImplied(need)), ...own];
    return isPlanned(situation) ? [] : { situation, needs: needs.length > 0 ? needs : ['a longer search'] };
  });
}
