/** Chooses the places at which an episode crashes a node, stalls a thread, or fails a call. */

import { codePrefix } from '../../../harness/recording/code-places.ts';
import { escapedNode } from '../../../harness/schedule/fault-syntax.ts';
import { errorsOfCall } from '../../../harness/spec/system-calls.ts';
import type { Random } from '../../../harness/support/random.ts';
import { bareName } from '../../../harness/systems/roles.ts';
import type { Activity } from '../../corpus/activities.ts';
import type { Place } from '../../corpus/site-catalog.ts';
import { type EpisodeStage, logUniform } from './episode-stage.ts';
import type { Failpoint, Mix } from './mix.ts';

export interface PlannedFailpoint {
  readonly kind: Failpoint;
  readonly node: string;
  /** The time that the episode must leave it to fire and take effect. */
  readonly needsMs: number;
  /** Returns its entry, given how long it may wait. */
  entryOf(withinMs: number): string;
}

/** Socket calls are not I/O sites, so they are chosen blindly. */
const socketCalls = { always: ['send to', 'receive from'], onReconnect: ['accept from', 'connect to'] };

/** The guarantees that allow failed calls are about disks, and say nothing about a kernel without memory. */
const memoryErrors = ['ENOMEM', 'ENOBUFS'];

const stallMsMin = 10;

/** A stall needs no restart, so an episode can afford several on each node. */
const stallsPerNodeMax = 4;

function choosePlace(
  random: Random,
  stage: EpisodeStage & Pick<Mix, 'isQuiet'>,
  kind: Failpoint,
  node: string,
  activity: Activity,
  isSubject: boolean,
): Place | undefined {
  const { catalog } = stage;
  const ofActivity = catalog.choose(random, stage, activity, isSubject);
  // A site of the load is not visited during a silence.
  const place = ofActivity ?? (stage.isQuiet ? undefined : catalog.choose(random, stage, 'load', false));
  const isSystemCall = place !== undefined && !place.isRequest && errorsOfCall(place.site).length > 0;
  const isAtSocket = kind !== 'crash' && (!isSystemCall || random.chance(1, 5));
  if (!isAtSocket) return place;
  const reconnects = (activity === 'start' || activity === 'return') && random.chance(1, 2);
  const call = random.pick(reconnects ? socketCalls.onReconnect : socketCalls.always);
  // Most connections are those of clients.
  const peers = stage.nodes.filter((each) => each !== node);
  const site = peers.length > 0 && random.chance(3, 4) ? `${call} ${bareName(random.pick(peers))}` : call;
  const skip = logUniform(random, 1, reconnects ? 3 : 16) - 1;
  return { site, isRequest: false, node, skip, delayMs: place?.delayMs ?? 0 };
}

function chooseCodePlace(random: Random, stage: EpisodeStage, node: string, activity: Activity): Place | undefined {
  const place = stage.places.choose(random, stage.spec, activity);
  const skip = activity === 'load' ? random.below(2) : 0;
  return place && { site: codePrefix + place.name, isRequest: false, node, skip, delayMs: place.delayMs };
}

function failpointAt(random: Random, stage: EpisodeStage, mix: Mix, kind: Failpoint, place: Place): PlannedFailpoint {
  const { site, skip, node, delayMs } = place;
  const reachedMs = Math.ceil(1.25 * delayMs);
  const call = `skip ${skip} in ${JSON.stringify(site)}`;
  if (kind === 'crash') {
    const entryOf = (withinMs: number): string =>
      `${mix.crash} ${node} skip ${skip} within ${withinMs} ms on io:${site}`;
    return { kind, node, needsMs: reachedMs, entryOf };
  }
  if (kind === 'error') {
    const error = random.pick(errorsOfCall(site).filter((each) => !memoryErrors.includes(each)));
    return { kind, node, needsMs: reachedMs, entryOf: () => `fail-call ${node} with ${error} ${call}` };
  }
  // Idle time is costly, so only some runs have stalls that outlast the system's timeouts.
  const stallMs = logUniform(
    random,
    stallMsMin,
    mix.outlastsFailover && random.chance(1, 4) ? 2 * stage.phaseMs : stage.phaseMs / 4,
  );
  const entryOf = (withinMs: number): string =>
    `stall ${node} for ${kind === 'stall' ? stallMs : 2 * withinMs} ms ${call}`;
  return { kind, node, needsMs: reachedMs + stallMs, entryOf };
}

/**
 * Returns the failpoints of an episode: on its subject, and often on the other nodes too.
 *
 * @param subject The node that returns, or that gets the operations.
 */
export function chooseFailpoints(
  random: Random,
  stage: EpisodeStage,
  mix: Mix,
  subject: string,
  activities: readonly Activity[],
): readonly PlannedFailpoint[] {
  if (mix.failpoints.length === 0) return [];
  const kind = random.pick(mix.failpoints);
  const others = stage.peers.filter(
    (node) => node !== subject && (mix.victims === 'all' || random.chance(mix.outages.length === 0 ? 3 : 1, 4)),
  );
  const count = kind === 'stall' || mix.stallsInCode ? random.between(2, stallsPerNodeMax) : 1;
  // An error on every node at once could lose data in a correct system.
  const nodes = [subject, ...(kind === 'error' ? [] : others)].flatMap((node) => Array<string>(count).fill(node));
  const run = { ...stage, isQuiet: mix.isQuiet };
  return nodes.flatMap((node) => {
    const activity = random.pick(activities);
    const inCode = mix.stallsInCode ? chooseCodePlace(random, stage, node, activity) : undefined;
    const place = inCode ?? choosePlace(random, run, kind, node, activity, node === subject);
    if (place === undefined) return [];
    // The site of another role exists only there.
    const seenOn = escapedNode(place.node);
    const isOfOtherRole = stage.nodes.includes(seenOn) && !stage.peers.includes(seenOn);
    return failpointAt(random, stage, mix, kind, { ...place, node: isOfOtherRole ? seenOn : node });
  });
}
