/**
 * Follows the leader of a cluster of servers, and times its first failover. If the target has no `status`, the inferred roles become
 * the nodes' descriptions. It sends nothing and sets no timer, so the nodes cannot notice it.
 */

import type { Test } from '../../../harness/parts/test.ts';
import type { ClusterBehaviour, LeaderSource } from '../../../harness/recording/cluster-behaviour.ts';
import type { Completion } from '../../../harness/run/interfaces.ts';
import { beginsFault, type Fault, inverses, type Link } from '../../../harness/spec/fault.ts';
import { replicasOf } from '../../../harness/systems/replicas.ts';
import { clientNodesOf } from '../../../harness/systems/roles.ts';
import { clientsFindNodes } from '../../../harness/systems/server-definition.ts';
import type { Op } from '../../../history/op.ts';
import { isRefusal, isUnsupported } from '../../../history/refusal.ts';
import { nsPerMs } from '../../../history/time-units.ts';
import type { RealNode } from '../real-nodes.ts';
import { SoleWriter } from './sole-writer.ts';
import { TrafficShape } from './traffic-shape.ts';

type WatchedNode = Pick<RealNode<unknown>, 'id' | 'up' | 'description'>;

/** The crash or the isolation of a leader. */
interface Outage {
  readonly leader: string;
  readonly beganNs: number;
  /** The time of the first write or of the first other leader after that. */
  endedNs?: number;
  hasSuccessor?: true;
}

const steadyWritesMin = 10;

export class LeaderWatch<Node extends WatchedNode = WatchedNode> {
  readonly replicas: readonly string[];
  /** The number of acknowledged writes. */
  writes = 0;
  readonly #test: Test;
  readonly #onChange: (node: Node) => void;
  readonly #infers: boolean;
  readonly #traffic: TrafficShape;
  /** Absent if clients choose their nodes themselves. */
  readonly #replies: SoleWriter | undefined;
  readonly #nodes = new Map<string, Node>();
  readonly #activeFaults = new Set<string>();
  readonly #acknowledgedKinds = new Set<string>();
  #cut: readonly Link[] = [];
  #leader: string | undefined;
  #source: LeaderSource | undefined;
  #outage: Outage | undefined;
  #writesAtDisturbance = 0;
  #hasHadFault = false;
  /** The time of the latest invocation. Reading a simulated clock would advance it. */
  #nowNs: number | undefined;

  /** @param onChange Called after a node has got an inferred role. */
  constructor(test: Test, onChange: (node: Node) => void) {
    const { system, spec } = test;
    const server = system.kind === 'server' ? system : undefined;
    this.replicas = replicasOf(system, spec);
    this.#test = test;
    this.#onChange = onChange;
    this.#infers = this.replicas.length > 1 && server?.status === undefined;
    this.#traffic = new TrafficShape(this.replicas);
    if (server !== undefined && (server.clusterFile !== undefined || !clientsFindNodes(server)))
      this.#replies = new SoleWriter(
        clientNodesOf(test).filter((id) => this.replicas.includes(id)).length,
        server.clusterFile !== undefined,
      );
  }

  get behaviour(): Pick<ClusterBehaviour, 'leaderSource' | 'failoverMs' | 'writes'> {
    const { beganNs = 0, endedNs = 0, hasSuccessor } = this.#outage ?? {};
    const failoverMs = hasSuccessor && Math.ceil((endedNs - beganNs) / nsPerMs);
    return { leaderSource: this.#source, failoverMs, writes: this.writes };
  }

  /** Whether several writes have followed the last fault or election. */
  get isSteady(): boolean {
    return this.writes - this.#writesAtDisturbance >= steadyWritesMin;
  }

  /** Notes that a client has sent data to a replica. */
  requested(node: string, atNs: number): void {
    this.#traffic.requested(node, atNs);
  }

  /** Notes data between two replicas. Returns whether `publish` must be called. */
  sent(from: string, to: string, atNs: number): boolean {
    // A partition can give the shape of a star to a cluster that has no leader.
    if (!this.#infers || this.#isCut(from, to) || (this.#source === undefined && this.#cut.length > 0)) return false;
    const before = this.#traffic.leader;
    this.#traffic.sent(from, to, atNs);
    return this.#traffic.leader !== before && this.#nowNs !== undefined;
  }

  invoked({ time }: Op): void {
    this.#nowNs = time;
    this.publish();
  }

  completed({ f, node = '', index, time }: Op, { type, error }: Completion): void {
    if (this.#test.service.isRead(f)) return;
    const replies = this.replicas.includes(node) ? this.#replies : undefined;
    if (type === 'ok') {
      this.writes++;
      this.#acknowledgedKinds.add(f);
      replies?.acknowledged(node, index, !this.#hasHadFault);
      if (this.#outage !== undefined && time > this.#outage.beganNs) this.#outage.endedNs ??= this.#nowNs!;
    } else if (isUnsupported(error) ? this.#acknowledgedKinds.has(f) : !isRefusal(error)) {
      replies?.refused(node, index, this.#activeFaults.size === 0);
    }
    this.publish();
  }

  faultBegins(fault: Fault): void {
    this.#writesAtDisturbance = this.writes;
    this.#hasHadFault ||= beginsFault(fault.f);
    if (beginsFault(fault.f)) this.#activeFaults.add(fault.f);
    for (const ended of inverses[fault.f] ?? []) this.#activeFaults.delete(ended);
    if (fault.f !== 'partition' && fault.f !== 'heal') return;
    this.#cut = fault.f === 'heal' ? [] : fault.cut;
    this.#traffic.reset();
    const leader = this.#leader;
    if (leader !== undefined && this.replicas.every((id) => id === leader || this.#isCut(leader, id)))
      this.#lose(leader);
  }

  /** Called when a node has started, has stopped, or has a new description. */
  changed(node: Node): void {
    const { id, up, description } = node;
    if (!this.replicas.includes(id)) return;
    this.#nodes.set(id, node);
    if (description?.primary && !this.#infers) this.#promote(id, 'status');
    if (up) return;
    this.#traffic.reset(id);
    this.#replies?.stopped(id);
    if (id === this.#leader) this.#lose(id);
  }

  /** Gives the nodes their inferred roles. They have none until there has been a leader. */
  publish(): void {
    if (!this.#infers) return;
    const leader = this.#replies?.leader ?? this.#traffic.leader;
    if (leader !== undefined) this.#promote(leader, leader === this.#traffic.leader ? 'traffic' : 'replies');
    // The followers come first, so that there are never two leaders.
    for (const node of this.#nodes.values())
      if (node.id !== leader && (leader !== undefined || node.description?.primary)) this.#describe(node, false);
    const leading = this.#nodes.get(leader ?? '');
    if (leading !== undefined) this.#describe(leading, true);
  }

  #describe(node: Node, primary: boolean): void {
    if (!node.up || node.description?.primary === primary) return;
    node.description = { role: primary ? 'leader' : 'follower', term: 0, primary, isObserved: true };
    this.#onChange(node);
  }

  #promote(leader: string, source: LeaderSource): void {
    if (leader === this.#leader) return;
    if (this.#leader !== undefined) this.#writesAtDisturbance = this.writes;
    this.#leader = leader;
    this.#source ??= source;
    if (this.#outage === undefined || leader === this.#outage.leader) return;
    this.#outage.hasSuccessor = true;
    this.#outage.endedNs ??= this.#nowNs!;
  }

  #lose(leader: string): void {
    if (this.#nowNs !== undefined) this.#outage ??= { leader, beganNs: this.#nowNs };
  }

  #isCut(one: string, other: string): boolean {
    return this.#cut.some(({ from, to }) => (from === one && to === other) || (from === other && to === one));
  }
}
