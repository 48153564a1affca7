/**
 * Runs of many short episodes. Even a well-aimed fault reveals its bug only a few times in a hundred, and an episode costs a fraction of
 * a run, because it needs neither a start nor final reads.
 */

import { type OptionValues, specOptions } from '../../../harness/options/spec-options.ts';
import { type Episode, withEpisodes } from '../../../harness/schedule/episodes/episode-syntax.ts';
import { escapedNode } from '../../../harness/schedule/fault-syntax.ts';
import { nodeIdsOf, type TestSpec } from '../../../harness/spec/spec.ts';
import { type Random, randomStream } from '../../../harness/support/random.ts';
import { nsPerS } from '../../../history/time-units.ts';
import type { TuningParameter } from '../../../node-contract/system.ts';
import type { Candidate } from '../../corpus/entry.ts';
import { phasesMs } from '../../scheduler/cluster-pace.ts';
import { sizeOfEpisodes } from '../../scheduler/cost-model.ts';
import type { Strategy } from '../../scheduler/strategy.ts';
import { replicaIdsOf, runsAlone, sizeNear } from '../../space/cluster-sizes.ts';
import { whyLoadIsFixed } from '../../space/fixed-load.ts';
import { preferredSizesOf } from '../../space/program-settings.ts';
import {
  chooseExploredOptions,
  chooseScheduledSpec,
  isTransactional,
  type SearchSpace,
  withChosenOptions,
} from '../../space/settings.ts';
import { hasDiskFaults } from '../../space/site-schedules.ts';
import { spaceOfTurn } from '../../space/tolerant-workloads.ts';
import { type ProgramContext, whyTurnedOff } from '../context.ts';
import { type EpisodeStage, logUniform } from './episode-stage.ts';
import { type Family, families } from './families.ts';
import { countOf, ingredientsOf } from './mix.ts';

/** The runs that share a checkpoint, and therefore their settings. */
interface Series {
  readonly number: number;
  readonly bootSeed: number;
  readonly nodes: number;
  readonly targetOption: string;
  readonly hasDiskModel: boolean;
  runsLeft: number;
}

/** Most bugs of an application need only one aimed fault. */
const delayFactorOfApplications = 4;

/** A run gets episodes until it costs this many plain runs. A cheap mix therefore makes more attempts than a costly one. */
const runSize = 3;
const episodesPerRun = { min: 2, max: 40 };

const runsPerSeriesMax = 8;

/** Each parameter is at its default, at its lowest value, or a little above that. Some work needs several low ones, so often all are. */
function chooseTuning(random: Random, parameters: readonly TuningParameter[], family: Family): readonly string[] {
  const areAllLowest = random.chance(family.lowestTuningPercent, 100);
  return parameters.flatMap(({ name, min, default: usual }) => {
    const low = Math.min(usual, Math.max(1, min) * logUniform(random, 2, 16));
    const value = areAllLowest ? min : random.pick([usual, usual, min, low]);
    return value === usual ? [] : `${name}=${value}`;
  });
}

/** An episode has few ops, and they show an anomaly only if they meet on a key. */
function chooseKeys(random: Random, spec: TestSpec): OptionValues {
  if (isTransactional(spec.workload)) return { keyCount: 3 };
  const hasUniqueValues = spec.workload === 'register' && specOptions(spec).values === undefined;
  return hasUniqueValues && random.chance(3, 4) ? { keyCount: 1 } : {};
}

const usualSizeOf = (space: SearchSpace): number => preferredSizesOf(space)[0] ?? 3;

/** A crash of a single node costs a seventh of one in a cluster. Those runs have their own share, because they would otherwise get little time. */
export const episodeStrategies = (context: ProgramContext): readonly Strategy[] =>
  families.flatMap((family, index) => {
    const percent = runsAlone(context.space) ? family.singleNodePercent : 0;
    const ofCluster = new EpisodeRuns(context, family, {
      stream: `${index}`,
      percent: 100 - percent,
      isSingleNode: false,
    });
    if (percent === 0) return ofCluster;
    return [ofCluster, new EpisodeRuns(context, family, { stream: `${index} alone`, percent, isSingleNode: true })];
  });

/** Stalls in the code are episodes, and need a native program that has its functions. */
function whyNoPlaces({ space, corpus: { places }, starts }: ProgramContext): string | undefined {
  if (space.without?.includes('episodes')) return whyTurnedOff(space, 'episodes');
  if (starts.boots.hasNodejs) return 'Node.js stalls only at system calls';
  if (!places.hasCensus || !places.isEmpty) return undefined;
  const reasons = [...new Set(Object.values(places.state.withoutPlaces!))].join('; ');
  return `threads stall only at system calls (${reasons || 'no place in the code was reached'})`;
}

/** The part of a family that one strategy makes. */
interface Part {
  /** Selects its random numbers. */
  readonly stream: string;
  readonly percent: number;
  /** Whether its runs have a single node. */
  readonly isSingleNode: boolean;
}

class EpisodeRuns implements Strategy {
  readonly name: Family['name'];
  readonly delay: number;
  readonly isIsolated: boolean;
  readonly #family: Family;
  readonly #part: Part;
  readonly #context: ProgramContext;
  readonly #random: Random;
  #series: Series | undefined;
  #proposed = 0;
  /** The workloads of the next runs. */
  #workloads: string[] = [];

  constructor(context: ProgramContext, family: Family, part: Part) {
    this.name = family.name;
    this.delay = family.delay * (context.space.replicas?.length ? 1 : delayFactorOfApplications);
    this.isIsolated = family.isIsolated ?? false;
    this.#family = family;
    this.#part = part;
    this.#context = context;
    this.#random = randomStream(context.space.base.seed, `episodes ${part.stream}`);
  }

  get whyUnavailable(): string | undefined {
    const { space } = this.#context;
    const reason = whyTurnedOff(space, this.name) ?? whyLoadIsFixed(space);
    if (reason !== undefined) return reason;
    if (space.hasOwnLoad) return 'the workload makes its own load';
    const isCluster = space.isReplicated && replicaIdsOf(space, sizeNear(3, space)).length > 1;
    if (this.name === 'walks' && !isCluster) return 'need replicas that talk to each other';
    const obstacle = this.name === 'code-stalls' ? whyNoPlaces(this.#context) : undefined;
    if (obstacle !== undefined) return obstacle;
    const all = ingredientsOf(spaceOfTurn(space, 1), Number.POSITIVE_INFINITY, true);
    const isAllowed = families.some((family) => family.name === this.name && family.isAllowed(all));
    return isAllowed ? undefined : 'none of their faults is allowed';
  }

  get weight(): number {
    return (this.#family.weightIn(this.#context) * this.#part.percent) / 100;
  }

  propose(): Candidate | undefined {
    const { starts, corpus } = this.#context;
    const { censusInterval } = this.#family;
    // The further runs wait for the first census.
    if (censusInterval !== undefined && this.#proposed > 0 && !corpus.places.hasCensus) return undefined;
    const series = this.#nextSeries();
    const space = this.#spaceOf(series);
    const stage = this.#stageOf(space, series);
    const episodes = this.#episodesOf(space, stage);
    if (episodes.length === 0) {
      // The settings of the next series may allow the family's faults.
      series.runsLeft = 0;
      return undefined;
    }
    const lengthS = Math.ceil(episodes.reduce((sum, entries) => sum + entries.at(-1)!.at, 0) / nsPerS);
    const spec = starts.pace.withFailoverTime({ ...stage.spec, timeLimitMs: 1000 * lengthS });
    const planned = withEpisodes(spec, episodes);
    // The sites that only the disk model shows need it even if the mix has no disk fault.
    const enabler: readonly Episode[] = [[{ at: 0, fault: { f: 'restore-disks' } }]];
    const complete =
      series.hasDiskModel && !hasDiskFaults(planned) ? withEpisodes(spec, [...episodes, ...enabler]) : planned;
    const takesCensus = censusInterval !== undefined && this.#proposed % censusInterval === 0;
    const skipsSites = ++this.#proposed % this.#family.recordingInterval !== 0;
    return { spec: starts.withBootSeed(complete, series.bootSeed), skipsSites, ...(takesCensus && { takesCensus }) };
  }

  #nextSeries(): Series {
    if (!this.#series?.runsLeft) this.#series = this.#chooseSeries((this.#series?.number ?? 0) + 1);
    this.#series.runsLeft--;
    return this.#series;
  }

  #chooseSeries(number: number): Series {
    const random = this.#random;
    const { space } = this.#context;
    const { costs } = this.#context.starts.boots;
    const usual = usualSizeOf(space);
    const nodes = this.#part.isSingleNode ? 1 : sizeNear(random.chance(1, 14) ? usual + 2 : usual, space);
    const targetOption = [
      ...chooseTuning(random, space.tuningParameters, this.#family),
      ...chooseExploredOptions(random, space),
    ].join();
    const own = this.#spaceOf({ number, nodes, targetOption });
    const gainsFromDiskModel = countOf(ingredientsOf(own, nodes, true)) > countOf(ingredientsOf(own, nodes, false));
    return {
      number,
      bootSeed: random.below(2 ** 31),
      nodes,
      targetOption,
      hasDiskModel: gainsFromDiskModel && random.chance(this.#family.diskModelPercent, 100),
      runsLeft:
        costs === undefined || nodes > usual
          ? 1
          : Math.min(runsPerSeriesMax, 1 + Math.ceil((2 * costs.bootCost) / costs.plainCost)),
    };
  }

  /** The settings of a series may strengthen or weaken the target's guarantees. */
  #spaceOf({ number, nodes, targetOption }: Pick<Series, 'number' | 'nodes' | 'targetOption'>): SearchSpace {
    const { space } = this.#context;
    const tolerance = space.toleranceOf?.(withChosenOptions({ ...space.base, nodes }, { targetOption }, space.base));
    return spaceOfTurn({ ...space, ...tolerance }, number);
  }

  #stageOf(space: SearchSpace, { nodes: size, targetOption, hasDiskModel }: Series): EpisodeStage {
    const random = this.#random;
    const { corpus, starts } = this.#context;
    const { base } = space;
    const phaseMs = starts.pace.phaseMsOf(random.chance(1, 12) ? phasesMs[2] : this.#family.usualPhaseMs);
    const latencyMs = corpus.observations.latencyMs;
    const replicas = replicaIdsOf(space, size);
    const fields = {
      ...base,
      nodes: size,
      concurrency: Math.max(3, replicas.length) * random.pick([2, 4, 4]),
      opTimeoutMs: Math.max(phaseMs * random.pick(this.#family.opTimeouts), 10 * latencyMs),
      nemesis: [],
      workload: this.#nextWorkload(space),
    };
    const chosen = chooseScheduledSpec(random, space, fields);
    const keys = chooseKeys(random, chosen);
    const spec = { ...withChosenOptions(chosen, { targetOption, ...keys }, base), seed: random.below(2 ** 31) };
    const called = base.roles?.flatMap(({ nodes, hasClients }) => (hasClients ? nodes : [])) ?? [];
    const peers = [replicas, called, nodeIdsOf(spec)].find(({ length }) => length > 0)!;
    const nodes = nodeIdsOf(spec).filter(
      (id) => peers.includes(id) || called.includes(id) || corpus.activeNodes.has(id),
    );
    const hasChecks = whyTurnedOff(space, 'checks') === undefined;
    return {
      spec,
      nodes: nodes.map(escapedNode),
      peers: peers.map(escapedNode),
      phaseMs,
      latencyMs,
      catalog: corpus.catalog,
      places: corpus.places,
      opNames: corpus.opNames.get(spec.workload)?.filter((name) => /^\S+$/.test(name)) ?? [],
      hasLeader: space.hasPrimaries && peers.length > 1,
      hasDiskModel,
      hasChecks,
    };
  }

  /** The services take turns in a random order. The default workload has a further turn, and so do those whose sessions add state. */
  #nextWorkload({ base, workloads, services, sessionWorkloads = [] }: SearchSpace): string {
    const random = this.#random;
    const { preferredWorkloads } = this.#family;
    if (preferredWorkloads.length > 0 && random.chance(1, 2))
      return preferredWorkloads.find((name) => workloads.includes(name)) ?? base.workload;
    this.#workloads = this.#workloads.filter((name) => workloads.includes(name));
    if (this.#workloads.length === 0) {
      const withSessions = sessionWorkloads.filter((name) => workloads.includes(name));
      const groups = [...services, withSessions].filter(({ length }) => length > 0);
      this.#workloads = [base.workload, ...random.shuffle(groups.map((names) => random.pick(names)))];
    }
    return this.#workloads.shift()!;
  }

  #episodesOf(space: SearchSpace, stage: EpisodeStage): readonly Episode[] {
    const random = this.#random;
    const all = ingredientsOf(space, stage.nodes.length, stage.hasDiskModel);
    if (!this.#family.isAllowed(all) || (this.name === 'walks' && stage.nodes.length === 1)) return [];
    const draw = (): (() => Episode) => this.#family.choosePlanner(random, stage, all);
    const shared = whyTurnedOff(space, 'subsets') === undefined ? draw() : undefined;
    const episodes: Episode[] = [];
    const hasRoom = (): boolean =>
      episodes.length < episodesPerRun.max &&
      sizeOfEpisodes(episodes) < (runSize * 3) / Math.max(3, stage.peers.length);
    while (episodes.length < episodesPerRun.min || hasRoom()) episodes.push((shared ?? draw())());
    return episodes;
  }
}
