/**
 * Chooses a cluster's steps at random. Any event that the node contract allows may come next, however unlikely:
 *
 * - Messages may be reordered, lost, duplicated, or delivered much later, even after their sender or receiver has
 *   restarted. A node's messages to itself arrive exactly once.
 * - Nodes may crash at any point, keeping any prefix of their unsynced writes, and restart.
 * - Syncs are slow. Timers fire early or late and wall clocks jump, unless the system trusts its clocks.
 * - An operator removes and adds nodes, if the protocol supports that.
 *
 * Independent random steps almost never produce scenarios that need a long sequence of particular steps. So:
 *
 * - Only one group of nodes runs at a time, as if the others were paused or partitioned, and timers fire mostly when the
 *   group is idle.
 * - Most faults come in bursts, followed by calm. A burst hits a node just after a trigger, such as a new role, a commit,
 *   or a send with unsynced writes.
 * - A node receives old messages again when it is most likely to misread them: after it restarts, takes a role, or sends
 *   a request that is lost.
 * - Each schedule has its own mix of faults (see step-mix.ts), and its own reaction to each trigger and message type.
 */
import { getOrInsert } from '../../../checkers/group-by.ts';
import type { Random } from '../../../harness/support/random.ts';
import type { Body, Message } from '../../../node-contract/message.ts';
import type { Description } from '../../../node-contract/node.ts';
import { StaleMessages } from './stale-messages.ts';
import { type BurstFault, chooseStepMix, type StepMix } from './step-mix.ts';
import type { SteppedCluster } from './stepped-cluster.ts';
import { TimerOrder } from './timer-order.ts';

export type Fate = 'arrives' | 'lost' | 'twice' | 'late';

/** The interface through which steps drive the clients. */
export interface Clients {
  /** Suggests that a client send its next request to this node. */
  requestNextFrom(node: string): void;
  /** Reports that a node crashed, so its pending requests will not be answered. */
  crashed(node: string): void;
}

/** A source of steps for a cluster. */
export interface Steps {
  step(): void;
  /** Ends the any-order phase and restarts all nodes that are down. */
  end(): void;
}

export interface RandomStepsOptions {
  /** The source of all random choices. */
  readonly random: Random;
  readonly clients: Clients;
  /** The number of client requests per 1,000 steps. Default: chosen at random. */
  readonly requestsPer1000?: number;
  /** Advances time until a timer fires. If it is absent, any timer may fire at any time and clocks may jump. */
  readonly wait?: (() => void) | undefined;
  /** For each message type, a fate that matters to the protocol. Half of the schedules make it frequent. */
  readonly fates?: Readonly<Record<string, Fate>>;
}

const withheldMax = 10;

/** The limits on the warm-up, in case clients get no replies. */
const warmUpStepsPerReply = 150;
const warmUpStepsMax = 400;

/** The next message is chosen from this many of the oldest ones. */
const candidatesMax = 8;

/** A group without a primary is replaced after this many timers for each of its nodes, because it may be unable to elect one. */
const timersPerElection = 5;

/** A schedule's response to one trigger. */
interface Reaction {
  /** The probability of a burst. */
  readonly percent: number;
  /** The most frequent first fault of the burst. */
  readonly fault: BurstFault;
  /** The node and era in which the trigger last fired, and how often it did so in a row. */
  node: string;
  era: number;
  repeats: number;
}

/** Something that will happen to a node at a later step. */
interface Planned {
  readonly step: number;
  readonly node: string;
}

/** Faster than `includes` for such short arrays. */
function isAmong(ids: readonly string[], id: string): boolean {
  for (let i = 0; i < ids.length; i++) if (ids[i] === id) return true;
  return false;
}

export class RandomSteps<State, Config, B extends Body, D extends Description> implements Steps {
  readonly #cluster: SteppedCluster<State, Config, B, D>;
  readonly #random: Random;
  readonly #clients: Clients;
  readonly #wait: (() => void) | undefined;
  readonly #mix: StepMix;
  readonly #requestsPer1000: number;
  /** The most frequent fault for each message type in this schedule. */
  readonly #outcomes: Map<string, Fate>;
  /** Messages that are withheld for late or duplicate delivery. */
  readonly #withheld: Message<B>[] = [];
  /** Reused buffers for the positions of messages to the group, from inside it and from outside. */
  readonly #candidates: number[] = [];
  readonly #fromOthers: number[] = [];
  #group: readonly string[];
  /** The number of timers that the group has fired while it was idle and had no primary. */
  #electionTimers = 0;
  /** Whether any node has been a primary. In some protocols none ever is. */
  #hasPrimaries = false;
  /** The last two nodes that were primaries, the latest first. */
  #primaries: readonly string[] = [];
  /** The node whose timers fire first until the group has a primary. */
  #favourite: string | undefined;
  #step = 0;
  #replies = 0;
  /** The node to query in the next step. A schedule could not order several ops and replies within one step. */
  #nextQueried: string | undefined;
  /** The last step of the warm-up, in which the cluster runs in order. */
  #warmUpUntil: number;
  /** The step at which faults resume after a burst. */
  #calmUntil = 0;
  readonly #reactions = new Map<string, Reaction>();
  #burst: (Planned & { readonly fault: BurstFault }) | undefined;
  readonly #redeliveries: Planned[] = [];
  readonly #stale: StaleMessages<B>;
  readonly #timers: TimerOrder;
  /** The sum of each node's clock jumps. */
  readonly #skewsMs = new Map<string, number>();

  constructor(cluster: SteppedCluster<State, Config, B, D>, options: RandomStepsOptions) {
    const { random, clients, wait, fates = {} } = options;
    const mix = chooseStepMix(random, { isTimed: wait !== undefined, isChangeable: cluster.isChangeable });
    this.#cluster = cluster;
    this.#random = random;
    this.#clients = clients;
    this.#wait = wait;
    this.#mix = mix;
    this.#requestsPer1000 = options.requestsPer1000 ?? random.pick([30, 80]);
    this.#warmUpUntil = Math.min(warmUpStepsMax, mix.warmUpReplies * warmUpStepsPerReply);
    this.#outcomes = new Map(random.chance(1, 2) ? Object.entries(fates) : []);
    this.#group = cluster.nodeIds;
    this.#stale = new StaleMessages(random, ({ src, dest }) => this.#eraOf(src) + this.#eraOf(dest));
    this.#timers = new TimerOrder(random, cluster.nodes.length, mix.durationPercent);
    cluster.observer = {
      sent: (message) => {
        if (mix.redelivers) this.#stale.add(message);
      },
      timerSet: (index, timer) => {
        if (wait === undefined) this.#timers.set(index, timer);
      },
      reached: (node, trigger) => this.#react(node, trigger),
    };
  }

  step(): void {
    const step = ++this.#step;
    const due = this.#redeliveries.findIndex((planned) => planned.step <= step);
    const target = this.#nextQueried;
    this.#nextQueried = undefined;
    if (target !== undefined) this.#clients.requestNextFrom(target);
    else if (step <= this.#warmUpUntil) this.#warmUp();
    else if (due >= 0) this.#redeliver(this.#redeliveries.splice(due, 1)[0]!.node);
    else if (this.#burst !== undefined && this.#burst.step <= step) this.#injectBurst(this.#burst);
    else this.#stepAtRandom();
  }

  #stepAtRandom(): void {
    const cluster = this.#cluster;
    const random = this.#random;
    const { per1000 } = this.#mix;
    const id = random.pick(this.#group);
    let roll = random.below(1000);
    const happens = (chance: number): boolean => {
      roll -= chance;
      return roll < 0;
    };
    if (!this.#isCalm && happens(per1000.crash)) this.#crash(this.#nodeOrPrimary(id));
    else if (!this.#isCalm && happens(per1000.regroup)) this.#regroup();
    else if (happens(per1000.late)) {
      if (!this.#deliverWithheld()) this.#proceed();
    } else if (cluster.node(id).state === undefined) {
      if (random.chance(1, 8)) cluster.start(id);
      else this.#proceed();
    } else if (happens(this.#requestsPer1000)) this.#clients.requestNextFrom(this.#nodeOrPrimary(id));
    else if (happens(per1000.timer)) this.#fireTimer();
    else if (happens(per1000.change)) this.#changeMembers();
    else if (!happens(per1000.sync) || !cluster.sync(id)) this.#proceed();
  }

  /**
   * After a reply, sometimes queries another node, preferably a stale leader, which must not return an older state. Old
   * messages may then confirm its leadership.
   */
  answered(node: string): void {
    const random = this.#random;
    if (++this.#replies >= this.#mix.warmUpReplies) this.#warmUpUntil = 0;
    const others = this.#cluster.nodeIds.filter((id) => id !== node);
    const stale = others.filter((id) => this.#cluster.isPrimary(id) && !isAmong(this.#group, id));
    if (others.length === 0 || !random.chance(1, stale.length > 0 ? 2 : 4)) return;
    const target = stale.length > 0 ? random.pick(stale) : random.pick(others);
    this.#nextQueried = target;
    if (stale.length > 0 && random.chance(1, 2)) this.#planRedelivery(target);
  }

  /** Restarts all nodes, corrects their clocks, and delivers all withheld messages. */
  end(): void {
    const cluster = this.#cluster;
    cluster.observer = undefined;
    for (const { id, state } of cluster.nodes) if (state === undefined) cluster.start(id);
    for (const [id, ms] of this.#skewsMs) if (ms !== 0) cluster.bump(id, -ms);
    this.#group = cluster.nodeIds;
    while (this.#deliverWithheld());
  }

  // Triggers and bursts.

  get #isCalm(): boolean {
    return this.#step < this.#calmUntil;
  }

  /** Returns a number that changes when the node changes its term or restarts. */
  #eraOf(id: string): number {
    const { term, incarnation } = this.#cluster.node(id);
    return term + incarnation;
  }

  /** Returns a step in the near future, which is the next one half of the time. */
  #nearFutureStep(): number {
    return this.#step + (this.#random.chance(1, 2) ? 0 : this.#random.below(this.#mix.delayMax + 1));
  }

  #react(node: string, trigger: string): void {
    if (this.#step <= this.#warmUpUntil) return;
    const random = this.#random;
    const isPrimary = this.#cluster.isPrimary(node);
    this.#hasPrimaries ||= isPrimary;
    if (isPrimary && node !== this.#primaries[0]) {
      this.#primaries = [node, ...this.#primaries.slice(0, 1)];
      this.#favourite = undefined;
    }
    const isNewRole = trigger === this.#cluster.node(node).role;
    const mayMisread = isNewRole
      ? isPrimary || random.chance(1, 10)
      : trigger === 'start' && random.chance(1, this.#hasPrimaries ? 8 : 2);
    if (mayMisread) this.#planRedelivery(node);
    const reaction = this.#reactionTo(trigger);
    const era = this.#eraOf(node);
    reaction.repeats = node === reaction.node && era === reaction.era ? reaction.repeats + 1 : 1;
    reaction.node = node;
    reaction.era = era;
    if (this.#burst !== undefined || this.#isCalm) return;
    // The first commit of a term matters more than the tenth, and a primary more than the other nodes.
    if (!random.chance(reaction.percent, 100 * reaction.repeats * (isPrimary || !this.#hasPrimaries ? 1 : 3))) return;
    const fault = random.chance(1, 2) ? reaction.fault : random.pick(this.#mix.faults);
    this.#burst = { node, fault, step: this.#nearFutureStep() };
  }

  #reactionTo(trigger: string): Reaction {
    return getOrInsert(this.#reactions, trigger, () => {
      const { triggerPercent, faults } = this.#mix;
      const percent = this.#random.pick([0, triggerPercent / 5, triggerPercent]);
      return { percent, fault: this.#random.pick(faults), node: '', era: 0, repeats: 0 };
    });
  }

  #injectBurst({ node, fault }: { readonly node: string; readonly fault: BurstFault }): void {
    const random = this.#random;
    if (this.#cluster.network.length > this.#mix.backlogMax) this.#lose(({ dest }) => !isAmong(this.#group, dest));
    this.#inject(fault, node);
    while (random.chance(1, 3)) this.#inject(random.pick(this.#mix.faults), node);
    this.#burst = undefined;
    this.#electionTimers = 0;
    this.#calmUntil = this.#step + random.below(this.#mix.calmMax + 1);
  }

  #inject(fault: BurstFault, id: string): void {
    const cluster = this.#cluster;
    const random = this.#random;
    const { nodeIds } = cluster;
    const others = random.shuffle(nodeIds.filter((other) => other !== id));
    const half = nodeIds.length >>> 1;
    switch (fault) {
      case 'isolate': {
        if (others.length > 0) this.#group = others;
        const [latest, former] = this.#primaries;
        const ordersTimers = this.#wait === undefined;
        if (ordersTimers && id === latest && former !== undefined && random.chance(1, 3)) this.#favourite = former;
        // If its last messages arrive, the replies wait for its return.
        const lastMessages = random.pick(['are lost', 'are lost', 'arrive', 'stay in flight']);
        if (lastMessages === 'are lost') this.#lose(({ src }) => src === id);
        if (lastMessages === 'arrive') for (const other of others) this.#deliverLink(id, other);
        break;
      }
      case 'minority':
      case 'majority':
        this.#group = [id, ...others.slice(0, fault === 'majority' ? half : Math.max(0, half - 1))];
        if (cluster.isPrimary(id) && random.chance(1, 2)) this.#clients.requestNextFrom(id);
        break;
      case 'partial-send': {
        const [receiver, ...rest] = others;
        if (receiver === undefined) return;
        this.#deliverLink(id, receiver);
        while (cluster.sync(receiver));
        this.#lose(({ src }) => src === id);
        if (rest.length > half && random.chance(1, 2)) this.#group = rest;
        else {
          this.#group = [id, ...rest];
          this.#restart(id);
        }
        break;
      }
      case 'crash':
        this.#crash(id);
        break;
      case 'restart':
      case 'restart-all':
        for (const each of fault === 'restart' ? [id] : nodeIds) this.#restart(each);
        break;
      case 'bump': {
        const ms = random.pick([1, -1]) * random.pick([100, 1000, 100_000, 100_000]);
        for (const each of random.chance(1, 2) ? [id] : nodeIds) {
          // A schedule skips the steps of nodes that are down.
          if (cluster.node(each).state === undefined) continue;
          cluster.bump(each, ms);
          this.#skewsMs.set(each, (this.#skewsMs.get(each) ?? 0) + ms);
        }
        break;
      }
      case 'change':
        this.#changeMembers();
        break;
    }
  }

  #planRedelivery(node: string): void {
    if (this.#mix.redelivers) this.#redeliveries.push({ node, step: this.#nearFutureStep() });
  }

  #redeliver(id: string): void {
    for (const message of this.#stale.chooseStale(id)) this.#deliverAny(message);
  }

  // The network.

  #outcomeOf({ src, dest, body: { type } }: Message<B>): Fate {
    const random = this.#random;
    if (src === dest || this.#isCalm || !random.chance(this.#mix.unreliablePercent, 100)) return 'arrives';
    const commonFate = getOrInsert(this.#outcomes, type, () =>
      random.pick<Fate>(['arrives', 'arrives', 'lost', 'twice', 'late']),
    );
    if (random.chance(1, 3)) return commonFate;
    return random.chance(1, 20) ? random.pick<Fate>(['lost', 'twice', 'late']) : 'arrives';
  }

  /** Delivers, drops, or withholds one message. Returns false if none is in flight within the group. */
  #processMessage(): boolean {
    const { network } = this.#cluster;
    const random = this.#random;
    const group = this.#group;
    const due = this.#candidates;
    const fromOthers = this.#fromOthers;
    let candidateCount = 0;
    let othersCount = 0;
    const isWholeCluster = group.length === this.#cluster.nodeIds.length;
    for (let i = 0; i < network.length && candidateCount < candidatesMax; i++) {
      const { src, dest } = network[i] as Message<B>;
      if (!isWholeCluster && !isAmong(group, dest)) continue;
      if (isWholeCluster || isAmong(group, src)) due[candidateCount++] = i;
      else fromOthers[othersCount++] = i;
    }
    if (random.chance(this.#mix.leakPercent, candidateCount > 0 ? 3000 : 200)) {
      if (random.chance(1, 2) && this.#deliverWithheld()) return true;
      if (othersCount > 0) {
        const last = network[fromOthers[random.below(othersCount)] as number] as Message<B>;
        this.#deliverLink(last.src, last.dest, last);
        return true;
      }
    }
    if (candidateCount === 0) return false;
    const position = due[random.chance(1, 2) ? 0 : random.below(candidateCount)] as number;
    const message = network[position] as Message<B>;
    const outcome = this.#outcomeOf(message);
    if (outcome === 'late' || outcome === 'twice') this.#withhold(message);
    if (outcome === 'late' || outcome === 'lost') {
      this.#cluster.lose(position);
      // The sender may confuse the reply to its previous request with the reply to this one.
      if (random.chance(1, 3)) this.#redeliverLink(message.dest, message.src);
    } else this.#cluster.deliver(position);
    return true;
  }

  /** Delivers the messages on one link in order, up to `last` or all, as if they had been delayed by a partition. */
  #deliverLink(from: string, to: string, last?: Message<B>): void {
    for (const message of this.#cluster.network.filter(({ src, dest }) => src === from && dest === to)) {
      this.#deliverAny(message);
      if (message === last) return;
    }
  }

  #redeliverLink(from: string, to: string): void {
    for (const message of this.#stale.latest(from, to)) this.#deliverAny(message);
  }

  /** Delivers a message that is in flight, or that was withheld, lost, or already delivered. */
  #deliverAny(message: Message<B>): void {
    const position = this.#cluster.network.indexOf(message);
    if (position < 0) this.#cluster.deliverMessage(message);
    else this.#cluster.deliver(position);
  }

  #withhold(message: Message<B>): void {
    const withheld = this.#withheld;
    if (withheld.length === withheldMax) withheld.splice(this.#random.below(withheldMax), 1);
    withheld.push(message);
  }

  #deliverWithheld(): boolean {
    if (this.#withheld.length === 0) return false;
    const due = this.#withheld.filter(({ dest }) => isAmong(this.#group, dest));
    if (due.length === 0) return false;
    const message = this.#random.pick(due);
    this.#withheld.splice(this.#withheld.indexOf(message), 1);
    // A sender that reconnects may send everything again.
    if (this.#random.chance(1, 4)) this.#redeliverLink(message.src, message.dest);
    this.#cluster.deliverMessage(message);
    return true;
  }

  /** Drops the matching messages in flight, but withholds some for late delivery. */
  #lose(isLost: (message: Message<B>) => boolean): void {
    const { network } = this.#cluster;
    for (let i = network.length; i-- > 0; ) {
      const message = network[i] as Message<B>;
      if (message.src === message.dest || !isLost(message)) continue;
      this.#cluster.lose(i);
      if (this.#random.chance(1, 3)) this.#withhold(message);
    }
  }

  // Nodes.

  /** Returns `id` half of the time, and otherwise a node that believes it is primary, if there is one. */
  #nodeOrPrimary(id: string): string {
    if (this.#random.chance(1, 2)) return id;
    const primaries = this.#cluster.nodeIds.filter((other) => this.#cluster.isPrimary(other));
    return primaries.length === 0 ? id : this.#random.pick(primaries);
  }

  #regroup(): void {
    const { nodeIds, network } = this.#cluster;
    const random = this.#random;
    const others = nodeIds.filter((id) => !this.#group.includes(id));
    // Excluding the leader exposes the entries that it has sent to only some of its followers.
    const leader = this.#nodeOrPrimary(random.pick(nodeIds));
    const followers = nodeIds.filter((id) => id !== leader);
    this.#group = random.pick([nodeIds, others, followers, nodeIds.filter(() => random.chance(2, 3))]);
    if (this.#group.length === 0) this.#group = [random.pick(nodeIds)];
    this.#electionTimers = 0;
    if (network.length > this.#mix.backlogMax || random.chance(1, 3)) this.#lose(() => true);
    const primary = this.#group.find((id) => this.#cluster.isPrimary(id));
    if (primary !== undefined && random.chance(1, 2)) this.#clients.requestNextFrom(primary);
  }

  #crash(id: string): void {
    const node = this.#cluster.node(id);
    if (node.state === undefined) return;
    this.#cluster.crash(id, this.#random.below(node.unsynced.length + 1));
    this.#clients.crashed(id);
    if (this.#random.chance(1, 2)) this.#lose(({ src }) => src === id);
  }

  #restart(id: string): void {
    this.#crash(id);
    this.#cluster.start(id);
  }

  /** Requests a membership change that keeps a majority of all nodes, according to the node that receives it. */
  #changeMembers(): void {
    const cluster = this.#cluster;
    const random = this.#random;
    const target = this.#nodeOrPrimary(random.pick(this.#group));
    if (!cluster.acceptsChanges(target)) return;
    const members = cluster.membersOf(target);
    const absent = cluster.nodeIds.filter((id) => !members.includes(id));
    const mayShrink = (members.length - 1) * 2 > cluster.nodeIds.length;
    if (mayShrink && (absent.length === 0 || random.chance(1, 2)))
      cluster.change('remove', random.pick(members), target);
    else if (absent.length > 0) cluster.change('add', random.pick(absent), target);
  }

  /** Fires one of the group's timers. */
  #fireTimer(): void {
    if (this.#wait !== undefined) {
      this.#wait();
      return;
    }
    const favourite = this.#favourite;
    // The others must time out too, or they may stay loyal to their primary.
    const isFavoured = favourite !== undefined && isAmong(this.#group, favourite) && this.#random.chance(2, 3);
    const timer = this.#timers.next((isFavoured ? [favourite] : this.#group).map((id) => this.#cluster.node(id)));
    if (timer !== undefined) this.#cluster.fire(timer.node, timer.name);
  }

  #warmUp(): void {
    const cluster = this.#cluster;
    if (this.#step % 16 === 0) this.#clients.requestNextFrom(this.#nodeOrPrimary(this.#random.pick(this.#group)));
    else if (cluster.syncAny()) return;
    else if (cluster.network.length > 0) cluster.deliver(0);
    else this.#fireTimer();
  }

  #proceed(): void {
    if (this.#processMessage()) return;
    for (const id of this.#group) if (this.#cluster.sync(id)) return;
    this.#endIdleness();
  }

  /** Gives an idle group something to do. Heartbeats and elections that cannot succeed would waste most steps. */
  #endIdleness(): void {
    const cluster = this.#cluster;
    const random = this.#random;
    const group = this.#group;
    const down = group.find((id) => cluster.node(id).state === undefined);
    const primary = group.find((id) => cluster.isPrimary(id));
    const isMinority = group.length * 2 <= cluster.nodeIds.length;
    const { patience, idlePercent } = this.#mix;
    const mayBurst = this.#burst === undefined && !this.#isCalm;
    if (down !== undefined && random.chance(1, 4)) cluster.start(down);
    else if (isMinority && random.chance(1, patience * (primary === undefined ? 2 : 3))) this.#regroup();
    else if (primary === undefined && ++this.#electionTimers > patience * timersPerElection * group.length)
      this.#regroup();
    else if (primary !== undefined && mayBurst && random.chance(idlePercent, patience * 100)) {
      // The burst then meets a request in progress.
      this.#clients.requestNextFrom(primary);
      this.#burst = { node: primary, fault: random.pick(this.#mix.faults), step: this.#nearFutureStep() };
    } else this.#fireTimer();
  }
}
