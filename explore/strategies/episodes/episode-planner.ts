/**
 * Plans one episode from the mix of its run. It has a burst of ops, perhaps an outage, and then a window in which the node's return, the
 * target's operations, and the failpoints overlap. Nothing here names a product, an operation, or a file.
 */

import { type Burst, type Episode, victim } from '../../../harness/schedule/episodes/episode-syntax.ts';
import type { Random } from '../../../harness/support/random.ts';
import type { Activity } from '../../corpus/activities.ts';
import type { Place } from '../../corpus/site-catalog.ts';
import { EpisodeScript } from './episode-script.ts';
import { type EpisodeStage, logUniform } from './episode-stage.ts';
import { chooseFailpoints } from './failpoints.ts';
import { disturbanceEntryOf, isCrash, type Mix, type Outage } from './mix.ts';

/** The shortest windows. A node that returns must first reconnect. */
const windowsMs = { plain: 120, afterOutage: 400 };

const shortOutageMsMax = 300;

export const planEpisode = (random: Random, stage: EpisodeStage, mix: Mix): Episode =>
  new EpisodePlanner(random, stage, mix).plan();

class EpisodePlanner {
  readonly #random: Random;
  readonly #stage: EpisodeStage;
  readonly #mix: Mix;
  readonly #script: EpisodeScript;
  readonly #outage: Outage | undefined;
  /** The node that has the outage, and usually gets the operations. */
  readonly #subject: string;

  constructor(random: Random, stage: EpisodeStage, mix: Mix) {
    this.#random = random;
    this.#stage = stage;
    this.#mix = mix;
    this.#script = new EpisodeScript(stage.spec);
    this.#outage = mix.outages.length === 0 ? undefined : random.pick(mix.outages);
    const isRemoval = this.#outage === 'remove';
    const hitsLeader = mix.victims === 'leader' && this.#outage !== undefined && !isRemoval;
    this.#subject = hitsLeader ? victim : random.pick(isRemoval || random.chance(1, 2) ? stage.peers : stage.nodes);
  }

  plan(): Episode {
    const [random, script] = [this.#random, this.#script];
    const { disturbances, isQuiet, restartsAfterwards, crash } = this.#mix;
    const { latencyMs, peers, hasChecks } = this.#stage;
    // These see the result of the previous episode before a write can change it.
    if (hasChecks) script.wait(script.send({ count: peers.length, kind: 'reads', everyMs: 1 }) + latencyMs);
    if (disturbances.length > 0) script.add(disturbanceEntryOf(random, this.#stage, random.pick(disturbances)));
    this.#burst({ kind: random.pick(['ops', 'writes']) });
    if (isQuiet) this.#awaitReplies();
    if (this.#outage !== undefined) {
      if (random.chance(3, 4)) this.#leaveOpsInFlight();
      this.#beginOutage(this.#outage);
    }
    this.#window();
    script.undoAll();
    if (restartsAfterwards && crash !== undefined) {
      script.add(`${crash} ${this.#subject}`);
      script.undoAll();
    }
    script.add(hasChecks && script.needsRecovery ? 'check' : 'end');
    return script.entries;
  }

  /** Its last ops are still in flight afterwards. */
  #burst(fields: Partial<Burst> = {}): void {
    const { opsPerBurstMax, omittedOp } = this.#mix;
    const { latencyMs, spec } = this.#stage;
    const everyMs = Math.ceil((2 * latencyMs) / spec.concurrency) * this.#random.pick([1, 1, 3]);
    const count = this.#random.between(opsPerBurstMax / 4, opsPerBurstMax);
    this.#script.wait(this.#script.send({ count, kind: 'ops', everyMs, without: omittedOp, ...fields }));
  }

  /** Stops within a dense burst, so that the next fault finds ops at every stage of the protocol. */
  #leaveOpsInFlight(): void {
    const { latencyMs } = this.#stage;
    const kind = this.#random.pick(['ops', isCrash(this.#outage!) ? 'writes' : 'reads'] as const);
    const count = this.#random.between(2, 6);
    this.#script.wait(this.#script.send({ count, kind, everyMs: Math.ceil(latencyMs / 2) / 8 }));
  }

  #awaitReplies(): void {
    this.#script.wait(4 * this.#stage.latencyMs);
  }

  #outageEntryOf(outage: Outage, node: string): string {
    if (outage === 'cut') return `cut ${this.#random.pick([`${node}>all`, `all>${node}`])}`;
    return `${outage} ${node}`;
  }

  /** The other nodes make progress first. Clients then turn to the subject, so that it returns to a backlog. */
  #beginOutage(outage: Outage): void {
    const [random, script, subject] = [this.#random, this.#script, this.#subject];
    const { victims, outlastsFailover, overlapsOutages } = this.#mix;
    const { nodes, peers, phaseMs } = this.#stage;
    if (isCrash(outage) && (victims === 'all' || nodes.length === 1)) {
      script.add(`${outage} ${peers.join(' ')}`);
      return;
    }
    script.add(this.#outageEntryOf(outage, subject === victim ? 'leader' : subject));
    if (!isCrash(outage) && random.chance(1, 3)) this.#burst({ to: subject, count: random.between(1, 3) });
    script.wait(outlastsFailover || outage === 'remove' ? phaseMs : logUniform(random, 10, shortOutageMsMax));
    this.#burst({ kind: 'writes', avoiding: subject });
    this.#awaitReplies();
    if (overlapsOutages && outage !== 'remove' && random.chance(1, 2)) this.#hitOthers();
    if (!isCrash(outage))
      this.#burst({ kind: random.pick(['ops', 'reads']), to: subject, count: random.between(1, 4) });
  }

  /** Gives the next leader, or some other nodes, an outage too. Crashed nodes may return at once, without their memory. */
  #hitOthers(): void {
    const [random, script, subject] = [this.#random, this.#script, this.#subject];
    const { outages, crash } = this.#mix;
    const outage = random.pick([...outages.filter((each) => each !== 'remove'), ...(crash ? [crash] : [])]);
    const others = random.shuffle(this.#stage.nodes.filter((node) => node !== subject));
    const count = isCrash(outage) ? random.between(1, others.length) : 1;
    const nodes = subject === victim ? 'leader' : others.slice(0, count).join(' ');
    script.add(this.#outageEntryOf(outage, nodes));
    if (isCrash(outage) && subject !== victim && random.chance(1, 2)) script.add(`start ${nodes} wait 0 ms`);
  }

  #endOutage(outage: Outage, awaitsReadiness: boolean): void {
    const [random, script, subject] = [this.#random, this.#script, this.#subject];
    const { victims } = this.#mix;
    if (isCrash(outage))
      script.add(`start ${victims === 'all' ? 'all' : subject}${awaitsReadiness ? '' : ' wait 0 ms'}`);
    else if (outage === 'remove') script.add(`add ${subject}`);
    else {
      const uneven = `delay-connection all>${subject} 100 % by ${shortOutageMsMax} ms gap 50 ms seed ${random.below(1000)}`;
      if (this.#mix.returnsUnevenly) script.add(uneven);
      script.add(outage === 'pause' ? `resume ${subject}` : 'heal');
    }
  }

  #window(): void {
    const [random, script, mix, outage] = [this.#random, this.#script, this.#mix, this.#outage];
    const operations = [...new Set(mix.operations)];
    const ofOutage: readonly Activity[] = outage === undefined ? [] : [isCrash(outage) ? 'start' : 'return'];
    const rareActivities = [...ofOutage, ...operations.map((name) => `operate ${name}` as const)];
    const hasLoad = !mix.isQuiet || rareActivities.length === 0;
    const activities: readonly Activity[] = rareActivities.length === 0 ? ['load'] : rareActivities;
    const failpoints = chooseFailpoints(random, this.#stage, mix, this.#subject, activities);
    const shortestMs = (outage === undefined ? windowsMs.plain : windowsMs.afterOutage) + 2 * this.#stage.latencyMs;
    const [ownActivity] = ofOutage;
    const aimsOperations = ownActivity !== undefined && operations.length > 0 && random.chance(2, 3);
    const run = { ...this.#stage, isQuiet: mix.isQuiet };
    const place = aimsOperations ? run.catalog.choose(random, run, ownActivity, true) : undefined;
    const windowMs = (place?.delayMs ?? 0) + Math.max(shortestMs, ...failpoints.map(({ needsMs }) => needsMs));
    for (const { entryOf } of failpoints) script.add(entryOf(windowMs));
    // An operation needs a node that is ready, but no trigger fires during a start that waits.
    if (outage !== undefined) this.#endOutage(outage, operations.length > 0 && place === undefined);
    for (const name of operations) this.#operate(name, windowMs, place);
    if (hasLoad) {
      const count = random.between(3, 8);
      script.send({ count, kind: 'ops', everyMs: logUniform(random, 1, windowMs / count), without: mix.omittedOp });
    }
    script.wait(windowMs);
    const stalled = new Set(failpoints.flatMap(({ kind, node }) => (kind === 'stall and crash' ? node : [])));
    if (stalled.size > 0) script.add(`${mix.crash} ${[...stalled].join(' ')}`);
    if (mix.overlapsOutages && outage !== undefined && outage !== 'remove' && this.#stage.nodes.length > 1)
      this.#serveWithoutOthers();
  }

  /** Makes the cluster rely on the node that has only just returned. */
  #serveWithoutOthers(): void {
    if (this.#random.chance(1, 2)) this.#hitOthers();
    this.#script.wait(this.#stage.phaseMs);
    this.#burst();
  }

  /** After an outage, an operation may meet any part of the catch-up. With a place, it starts when the subject gets there. */
  #operate(name: string, windowMs: number, place: Place | undefined): void {
    const random = this.#random;
    const { peers, nodes } = this.#stage;
    const isOfOtherRole = nodes.includes(this.#subject) && !peers.includes(this.#subject);
    if (place !== undefined && !isOfOtherRole) {
      this.#script.add(`operate ${name} ${this.#subject} skip ${place.skip} within ${windowMs} ms on io:${place.site}`);
      return;
    }
    const node =
      isOfOtherRole || (this.#outage !== undefined && random.chance(1, 4)) ? random.pick(peers) : this.#subject;
    const repetition = this.#mix.repeatsOperations
      ? ` every ${logUniform(random, windowMs / 40, windowMs / 4)} ms`
      : '';
    const afterMs =
      this.#outage === undefined
        ? random.below(4)
        : logUniform(random, 1, this.#mix.repeatsOperations ? windowMs / 10 : windowMs);
    this.#script.add(`operate ${name} ${node}${repetition}`, afterMs);
  }
}
