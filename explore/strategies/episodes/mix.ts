/**
 * Draws the few faults, operations, and kinds of load that all episodes of one run share. This is swarm testing (Groce et al., ISSTA
 * 2012): a bug needs many attempts with the same ingredients, and most others would only hide it.
 */

import type { OptionField } from '../../../harness/options/spec-options.ts';
import { faultDescriptors } from '../../../harness/spec/fault.ts';
import type { Random } from '../../../harness/support/random.ts';
import { allowedNemesesOf, type SearchSpace } from '../../space/settings.ts';
import { type EpisodeStage, logUniform } from './episode-stage.ts';

interface Ingredient {
  readonly nemeses: readonly string[];
  /** The options with which the user restricts it. If one is given, the ingredient is not used. */
  readonly options?: readonly OptionField[];
  readonly nodesMin?: number;
  readonly needsDiskModel?: true;
  /** Default: 1. */
  readonly weight?: number;
}

const outages = {
  kill: { nemeses: ['kill'], weight: 3 },
  'lose-unfsynced': { nemeses: ['lose-unfsynced'], options: ['loseUnfsynced'], needsDiskModel: true, weight: 4 },
  stop: { nemeses: ['stop'] },
  pause: { nemeses: ['pause'], options: ['pause'], nodesMin: 2, weight: 4 },
  isolate: { nemeses: ['partition'], options: ['partition', 'direction'], nodesMin: 2, weight: 5 },
  cut: { nemeses: ['partition'], options: ['partition', 'direction'], nodesMin: 2 },
  remove: { nemeses: ['membership'], nodesMin: 3 },
} satisfies Record<string, Ingredient>;

const failpoints = {
  crash: { nemeses: ['kill'], weight: 6 },
  stall: { nemeses: ['stall'], weight: 3 },
  'stall and crash': { nemeses: ['stall', 'kill'] },
  error: { nemeses: ['call-error'], needsDiskModel: true, weight: 3 },
} satisfies Record<string, Ingredient>;

const disturbances = {
  'slow-connection': { nemeses: ['slow-connection'], options: ['between'], nodesMin: 2, weight: 2 },
  delay: { nemeses: ['packet'], options: ['between'], nodesMin: 2 },
  reset: { nemeses: ['reset'], options: ['between'], nodesMin: 2 },
  clock: { nemeses: ['clock'], options: ['clock'] },
  'slow-disk': { nemeses: ['slow-disk'], needsDiskModel: true },
} satisfies Record<string, Ingredient>;

/** Returns the entry of an episode that begins a disturbance. */
export function disturbanceEntryOf(random: Random, { nodes, phaseMs }: EpisodeStage, disturbance: Disturbance): string {
  const [node, other] = random.shuffle(nodes);
  const ms = logUniform(random, 10, phaseMs);
  const entries: Record<Disturbance, string> = {
    'slow-connection': `delay-connection ${node} ${random.pick([0, 50])} % by ${ms} ms seed ${random.below(1000)}`,
    delay: `delay ${node}>${other} by ${ms} ms`,
    reset: `reset-connection ${node} ${random.pick([0, 20])} %`,
    clock: `bump ${node} ${random.pick(['+', '-'])}${logUniform(random, 100, 100_000)} ms`,
    'slow-disk': `slow-disk ${node} ${logUniform(random, 4, 100)} times`,
  };
  return entries[disturbance];
}

export type Outage = keyof typeof outages;
export type Failpoint = keyof typeof failpoints;
type Disturbance = keyof typeof disturbances;

/** Lists hold the choices that each episode has. An entry that is repeated is likelier. */
export interface Ingredients {
  readonly outages: readonly Outage[];
  readonly failpoints: readonly Failpoint[];
  readonly disturbances: readonly Disturbance[];
  readonly operations: readonly string[];
}

export interface Mix extends Ingredients {
  /** Absent if no crash is allowed. */
  readonly crash: 'kill' | 'lose-unfsynced' | undefined;
  readonly victims: 'one' | 'leader' | 'all';
  /** Whether an outage lasts until the other nodes have replaced a leader. */
  readonly outlastsFailover: boolean;
  /** Whether a second outage begins before the first has ended, or directly afterwards. */
  readonly overlapsOutages: boolean;
  /** Whether a node that returns reads each connection's backlog at its own pace. */
  readonly returnsUnevenly: boolean;
  /** Whether an operation runs again and again during its episode. */
  readonly repeatsOperations: boolean;
  /** Whether clients are silent while the operations and failpoints take effect. */
  readonly isQuiet: boolean;
  /** Whether a node restarts once more at the end, which reveals any difference between its memory and its disk. */
  readonly restartsAfterwards: boolean;
  readonly opsPerBurstMax: number;
  readonly omittedOp: string | undefined;
  /** Whether its stalls are at places in the code instead of at system calls. */
  readonly stallsInCode?: boolean;
}

/** Returns everything that episodes may use on this many nodes. */
export function ingredientsOf(space: SearchSpace, nodes: number, hasDiskModel: boolean): Ingredients {
  const { fixed, without = [], operationNodesMin } = space;
  const operations = (space.operations ?? []).filter((name) => nodes >= (operationNodesMin?.[name] ?? 1));
  const further = fixed.has('nemesis') || nodes === 1 ? [] : (space.episodeNemeses ?? []);
  const allowed = [...allowedNemesesOf(space), ...further].filter((name) => !without.some((part) => part === name));
  const isUsable = ({ nemeses, options = [], nodesMin = 1, needsDiskModel }: Ingredient): boolean =>
    nemeses.every((name) => allowed.includes(name)) &&
    !options.some((option) => fixed.has(option)) &&
    nodes >= nodesMin &&
    (hasDiskModel || !needsDiskModel);
  const usable = <Name extends string>(table: Record<Name, Ingredient>): readonly Name[] =>
    (Object.keys(table) as Name[]).flatMap((name) =>
      isUsable(table[name]) ? Array<Name>(table[name].weight ?? 1).fill(name) : [],
    );
  return {
    outages: usable(outages),
    failpoints: without.includes('failpoints') ? [] : usable(failpoints),
    disturbances: usable(disturbances),
    operations: isUsable({ nemeses: ['operation'], options: ['operation'] }) ? operations : [],
  };
}

export const countOf = (ingredients: Ingredients): number => Object.values(ingredients).flat().length;

/** The percentages of the runs that get some of each ingredient. An outage is a test by itself, and is costly enough. */
const sharesOfRuns = {
  withOutages: { failpoints: 25, disturbances: 15, operations: 50 },
  withoutOutages: { failpoints: 90, disturbances: 15, operations: 80 },
};

function chooseSubsets(random: Random, all: Ingredients, main: readonly Outage[]): Ingredients {
  const subset = <Item>(items: readonly Item[], percent: number, sizes = [1, 1, 2]): readonly Item[] =>
    items.length > 0 && random.chance(percent, 100)
      ? Array.from({ length: random.pick(sizes) }, () => random.pick(items))
      : [];
  const hasOutages = main.length > 0;
  const percents = hasOutages ? sharesOfRuns.withOutages : sharesOfRuns.withoutOutages;
  const chosen = {
    outages: hasOutages ? [random.pick(main), ...subset(all.outages, 20).slice(0, 1)] : [],
    failpoints: subset(all.failpoints, percents.failpoints),
    disturbances: subset(all.disturbances, percents.disturbances),
    // A further operation costs little beside an outage.
    operations: subset(all.operations, percents.operations, hasOutages ? [1, 2, 3, 4] : undefined),
  };
  return countOf(chosen) > 0 || countOf({ ...all, outages: main }) === 0 ? chosen : chooseSubsets(random, all, main);
}

export const isCrash = (outage: Outage): boolean => faultDescriptors.get(outage)?.condition === 'down';

/** A node that keeps its memory returns with outdated beliefs, which matters most if it was the leader. */
function chooseVictims(random: Random, { outages }: Ingredients, hasLeader: boolean): Mix['victims'] {
  const keepsMemory = !outages.every(isCrash);
  if (hasLeader && outages.length > 0 && random.chance(keepsMemory ? 3 : 1, 4)) return 'leader';
  return random.pick(['one', 'one', 'all']);
}

/**
 * @param main The outages of which the mix has one. If there is none, it has no outage at all.
 * @param opNames The kinds of op that the workload is known to send.
 */
export function chooseMix(
  random: Random,
  all: Ingredients,
  main: readonly Outage[],
  hasLeader: boolean,
  opNames: readonly string[],
): Mix {
  const crashes = all.outages.filter((outage) => outage === 'kill' || outage === 'lose-unfsynced');
  const subsets = chooseSubsets(random, all, main);
  const victims = chooseVictims(random, subsets, hasLeader);
  return {
    ...subsets,
    crash: crashes.length === 0 ? undefined : random.pick(crashes),
    victims,
    outlastsFailover: random.chance(victims === 'leader' ? 7 : 1, 8),
    overlapsOutages: random.chance(1, 4),
    returnsUnevenly: all.disturbances.includes('slow-connection') && random.chance(4, 5),
    repeatsOperations: random.chance(1, 5),
    isQuiet: subsets.outages.length + subsets.failpoints.length > 0 && random.chance(7, 10),
    restartsAfterwards: random.chance(subsets.outages.length > 0 && subsets.operations.length > 0 ? 4 : 1, 6),
    opsPerBurstMax: random.pick([4, 4, 8, 8, 24]),
    omittedOp: opNames.length > 1 && random.chance(1, 4) ? random.pick(opNames) : undefined,
  };
}

export const stallsAmong = ({ failpoints }: Ingredients): readonly Failpoint[] => [
  ...new Set(failpoints.filter((each) => each === 'stall' || each === 'stall and crash')),
];

/**
 * Returns a mix whose failpoints are stalls in the code, either to let other threads overtake one, or to crash while they have. Most have
 * nothing else, because most of a server's code runs under its ordinary load.
 */
export function chooseStallMix(random: Random, all: Ingredients, hasLeader: boolean, opNames: readonly string[]): Mix {
  const mix = chooseMix(random, all, random.chance(1, 6) ? all.outages : [], hasLeader, opNames);
  const operations = random.chance(1, 3) ? mix.operations : [];
  return {
    ...mix,
    failpoints: [random.pick(stallsAmong(all))],
    operations,
    isQuiet: mix.isQuiet && operations.length > 0,
    stallsInCode: true,
  };
}
