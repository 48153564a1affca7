/** The families of runs with episodes. Each is a strategy of its own, because the costly ones would otherwise take most of the time. */

import type { Episode } from '../../../harness/schedule/episodes/episode-syntax.ts';
import type { Random } from '../../../harness/support/random.ts';
import { phasesMs } from '../../scheduler/cluster-pace.ts';
import type { ProgramContext } from '../context.ts';
import { planEpisode } from './episode-planner.ts';
import type { EpisodeStage } from './episode-stage.ts';
import { chooseMix, chooseStallMix, countOf, type Ingredients, type Outage, stallsAmong } from './mix.ts';
import { planWalk } from './walk-planner.ts';
import { allowsWalks, chooseWalkStyle } from './walk-style.ts';

export interface Family {
  readonly name: 'episodes' | 'walks' | 'code-stalls';
  readonly delay: number;
  /** The percentage of its cost that goes to runs with a single node, if the target allows that. */
  readonly singleNodePercent: number;
  readonly diskModelPercent: number;
  /** The percentage of its runs in which every tuning parameter has its lowest value. */
  readonly lowestTuningPercent: number;
  /** The length of a phase until a failover has been timed. */
  readonly usualPhaseMs: number;
  /** The possible timeouts of ops, in phases. */
  readonly opTimeouts: readonly number[];
  /** The workloads that show its bugs best. Half of its runs have the first of these that the target offers, or its default. */
  readonly preferredWorkloads: readonly string[];
  /** One of this many runs records its I/O sites, which takes a third of the time of a Node.js program. */
  readonly recordingInterval: number;
  /** If set, one of this many runs lists the places that it reaches in the code, which the others need. */
  readonly censusInterval?: number;
  /** See `Strategy.isIsolated`. */
  readonly isIsolated?: boolean;
  weightIn(context: ProgramContext): number;
  isAllowed(all: Ingredients): boolean;
  /** Draws a subset of the ingredients, and returns a function that plans an episode with it. */
  choosePlanner(random: Random, stage: EpisodeStage, all: Ingredients): () => Episode;
}

/**
 * In a cluster, the other strategies soon run out of new things to try, so episodes gain weight with each job. A single database needs
 * that time for long runs under contention. The presets weigh 8 together.
 */
const episodeWeights = { min: 12, perJob: 1.5, max: 200, withoutReplication: 8 };

/** A walk is mostly idle time, which costs a Node.js program a quarter of the scheduler's estimate. */
const walkWeights = { native: 32, nodejs: 128 };

function weightOfEpisodes({ space, corpus }: ProgramContext): number {
  const { min, perJob, max, withoutReplication } = episodeWeights;
  return space.isReplicated ? Math.min(max, Math.max(min, perJob * corpus.jobs)) : withoutReplication;
}

/** An operation gets a further turn for this many visits of I/O sites. */
const operationTurns = { visitsPerTurn: 5, max: 6 };

/** A longer operation has more places at which it can be interrupted. */
function withLongOperationsFavoured(all: Ingredients, { catalog }: EpisodeStage): Ingredients {
  const { visitsPerTurn, max } = operationTurns;
  const turnsOf = (name: string): number =>
    Math.min(max, 1 + Math.floor(catalog.lengthOf(`operate ${name}`) / visitsPerTurn));
  return { ...all, operations: all.operations.flatMap((name) => Array<string>(turnsOf(name)).fill(name)) };
}

/** Returns the family whose episodes have one of these outages, or none if there is none. */
function withOutages(
  outages: readonly Outage[],
  share: number,
  fields: Partial<Family> & Pick<Family, 'delay'>,
): Family {
  const allowedIn = (all: Ingredients): readonly Outage[] => all.outages.filter((each) => outages.includes(each));
  return {
    name: 'episodes',
    singleNodePercent: 0,
    diskModelPercent: 25,
    lowestTuningPercent: 40,
    usualPhaseMs: phasesMs[0],
    opTimeouts: [0.5],
    preferredWorkloads: [],
    recordingInterval: 1,
    weightIn: (context) => share * weightOfEpisodes(context),
    isAllowed: (all) => (outages.length > 0 ? allowedIn(all).length : countOf({ ...all, outages })) > 0,
    choosePlanner(random, stage, all) {
      const mix = chooseMix(
        random,
        withLongOperationsFavoured(all, stage),
        allowedIn(all),
        stage.hasLeader,
        stage.opNames,
      );
      return () => planEpisode(random, stage, mix);
    },
    ...fields,
  };
}

const walks: Family = {
  name: 'walks',
  delay: 0.125,
  singleNodePercent: 0,
  diskModelPercent: 90,
  lowestTuningPercent: 33,
  usualPhaseMs: 1000,
  opTimeouts: [0.25, 1, 5],
  // Their reads return all earlier writes, so no later write hides a lost one.
  preferredWorkloads: ['list-append', 'set'],
  recordingInterval: 8,
  weightIn: ({ starts }) => (starts.boots.hasNodejs ? walkWeights.nodejs : walkWeights.native),
  isAllowed: allowsWalks,
  choosePlanner(random, stage, all) {
    const style = chooseWalkStyle(random, all, stage.phaseMs, stage.hasLeader);
    return () => planWalk(random, stage, style);
  },
};

const codeStalls: Family = withOutages([], 0.25, {
  name: 'code-stalls',
  delay: 1.5,
  singleNodePercent: 20,
  diskModelPercent: 0,
  censusInterval: 8,
  isIsolated: true,
  isAllowed: (all) => stallsAmong(all).length > 0,
  choosePlanner(random, stage, all) {
    const mix = chooseStallMix(random, all, stage.hasLeader, stage.opNames);
    return () => planEpisode(random, stage, mix);
  },
});

/** Episodes wait for the first situations, which time a failover and fill the catalog of sites. */
export const families: readonly Family[] = [
  withOutages(['isolate', 'cut', 'remove'], 0.12, { delay: 0.5 }),
  // A single node shows the bugs of its storage at a fraction of the cost.
  withOutages(['kill', 'lose-unfsynced', 'stop'], 0.15, { delay: 0.75, singleNodePercent: 33 }),
  // A paused node returns with outdated beliefs, which show as stale reads.
  withOutages(['pause'], 0.28, { delay: 1, preferredWorkloads: ['register'] }),
  // Low parameters divide an operation into more steps, between which it can be interrupted.
  withOutages([], 0.45, { delay: 1.25, singleNodePercent: 60, lowestTuningPercent: 60 }),
  walks,
  codeStalls,
];
