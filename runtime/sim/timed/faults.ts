/**
 * Injects faults into the timed simulator. For the fault model, see network.ts for links between nodes, disk.ts for
 * disks, and clock.ts for clocks.
 */

import type { TriggeredNode } from '../../../harness/generators/generator.ts';
import type { Test } from '../../../harness/parts/test.ts';
import { nodeSystemOf } from '../../../harness/parts/test.ts';
import type { Completion } from '../../../harness/run/interfaces.ts';
import { beginsFault, type Fault, hasNeed } from '../../../harness/spec/fault.ts';
import { type Random, randomStream } from '../../../harness/support/random.ts';
import { nsPerMs } from '../../../history/time-units.ts';
import type { Message } from '../../../node-contract/message.ts';
import { isMembershipFault, Operator } from '../../operator.ts';
import { lacking, type Refusals, stateMachineRefusals } from '../../refusals.ts';
import { type UpgradeFault, Versions } from '../../rollout.ts';
import { eventKinds, type SimulatedCluster } from './events.ts';
import type { Network } from './network.ts';
import type { NodeHost } from './node-host.ts';

/** How long a killed node may wait for a step to die in. After that it dies anyway. */
const dyingNsMax = 30 * nsPerMs;

/** How long a node may wait for a write to tear. After that it dies anyway. */
const tearingNsMax = 200 * nsPerMs;

/** How often the operator checks the cluster's membership. */
const operatorEveryNs = 20 * nsPerMs;

/** The interval between restarts in a rolling upgrade. */
const upgradeEveryNs = 1000 * nsPerMs;

export const refusals: Refusals = {
  ...lacking({ files: 'the simulated disk has no files; use misdirect to damage its records' }),
  'any-order': 'the timed simulator cannot step nodes in any order',
  ...stateMachineRefusals,
};

export class FaultInjector {
  readonly #cluster: SimulatedCluster;
  readonly #network: Network<Message>;
  readonly #test: Test;
  readonly #random: Random;
  readonly #versions: Versions;
  /** Created by the first membership fault. */
  #operator: Operator | undefined;

  constructor(cluster: SimulatedCluster, network: Network<Message>, test: Test) {
    this.#cluster = cluster;
    this.#network = network;
    this.#test = test;
    this.#random = randomStream(test.spec.seed, 'kill');
    this.#versions = new Versions(test);
  }

  /** Injects a fault and completes it with what took effect. For example, a kill omits nodes that were down. */
  inject(fault: Fault, atTriggers: readonly TriggeredNode[]): Completion {
    const done = this.#apply(fault);
    const [held] = atTriggers;
    const value = held !== undefined && affects(done, held.node) ? { ...done, moments: held.triggers } : done;
    return { process: 'nemesis', type: 'info', value };
  }

  #apply(fault: Fault): Fault {
    const cluster = this.#cluster;
    if (this.#network.inject(fault)) return fault;
    if (isMembershipFault(fault)) {
      this.#ensureOperator().apply(fault);
      return fault;
    }
    if (hasNeed(fault, 'disk')) {
      for (const id of fault.nodes) cluster.node(id).disk.inject(fault);
      return fault;
    }
    switch (fault.f) {
      case 'kill':
        return this.#applyTo(fault, (node) => this.#kill(node));
      case 'start':
        return this.#applyTo(fault, (node) => this.#start(node));
      case 'pause':
        return this.#applyTo(fault, (node) => this.#pause(node));
      case 'resume':
        return this.#applyTo(fault, (node) => this.#resume(node));
      case 'slow':
        for (const id of fault.nodes) cluster.node(id).setSpeed(fault.percent);
        return fault;
      case 'restore-speed':
        for (const node of cluster.nodes) node.setSpeed(100);
        return fault;
      case 'strobe':
        for (const id of fault.nodes) {
          cluster.node(id).clock.strobe(fault.deltaMs, fault.periodMs, fault.durationMs, cluster.now);
        }
        return fault;
      case 'lose-unfsynced':
        return this.#applyTo(fault, (node) => this.#losePower(node));
      case 'torn-write':
        return this.#applyTo(fault, (node) => this.#tearWrite(node));
      case 'restore-disks':
        for (const node of cluster.nodes) node.restoreDisk();
        return fault;
      case 'bump':
        for (const [id, deltaMs] of Object.entries(fault.deltaMs)) cluster.node(id).clock.bump(deltaMs);
        return fault;
      case 'drift':
        for (const [id, partsPerMillion] of Object.entries(fault.partsPerMillion))
          cluster.node(id).drift(partsPerMillion);
        return fault;
      // A schedule may end any-order mode without having started it.
      case 'in-order':
        return fault;
      case 'reset-clock':
        for (const node of cluster.nodes) node.resetClock();
        return fault;
      default:
        throw new Error(`cannot inject ${fault.f} in the simulator: ${refusals[fault.f]}`);
    }
  }

  /** Schedules the restarts of a rolling upgrade, and its completion. */
  upgrade(fault: UpgradeFault): void {
    const { nodes, test } = this.#versions.rollOut(fault);
    let at = this.#cluster.now;
    for (const [i, id] of nodes.entries()) {
      at = this.#cluster.now + i * upgradeEveryNs;
      this.#cluster.queue.push(at, eventKinds.upgrade, this.#cluster.node(id).index, test.config);
    }
    const value = fault.f === 'upgrade' ? { ...fault, nodes } : fault;
    this.#cluster.queue.push(at, eventKinds.completion, 0, {
      process: 'nemesis',
      type: 'info',
      value,
    });
  }

  #ensureOperator(): Operator {
    if (this.#operator === undefined) {
      this.#operator = new Operator(this.#test);
      this.pollOperator();
    }
    return this.#operator;
  }

  pollOperator(): void {
    const { membership } = nodeSystemOf(this.#test);
    for (const node of this.#cluster.nodes) {
      const { id, condition, description } = node;
      if (condition !== 'running' || description === undefined) continue;
      const { term, primary } = description;
      const members = membership?.membersOf(description) ?? [];
      const message = this.#operator?.requestTo({ id, term, primary, members }, this.#cluster.now / nsPerMs);
      if (message !== undefined) node.receive(message);
    }
    this.#cluster.queue.push(this.#cluster.now + operatorEveryNs, eventKinds.operatorPoll, 0, 0);
  }

  /** Applies an action to the fault's nodes. Returns the fault with only those on which it took effect. */
  #applyTo<F extends { readonly nodes: readonly string[] }>(fault: F, action: (node: NodeHost) => boolean): F {
    return { ...fault, nodes: fault.nodes.filter((id) => action(this.#cluster.node(id))) };
  }

  /** Kills a node. Half of the time it dies immediately, and otherwise between two effects of an upcoming step. */
  #kill(node: NodeHost): boolean {
    if (node.condition === 'down') return false;
    if (node.paused || node.isAtTrigger || this.#random.chance(1, 2)) {
      node.kill();
    } else {
      node.killInNextStep();
      this.#cluster.queue.push(this.#cluster.now + dyingNsMax, eventKinds.killDeadline, node.index, node.incarnation);
    }
    return true;
  }

  #losePower(node: NodeHost): boolean {
    if (node.condition === 'down') return false;
    node.kill('lose-unfsynced');
    return true;
  }

  /** Makes a node die during its next write, or after `tearingNsMax` if it does not write. */
  #tearWrite(node: NodeHost): boolean {
    if (node.condition === 'down') return false;
    node.killInNextWrite();
    this.#cluster.queue.push(this.#cluster.now + tearingNsMax, eventKinds.killDeadline, node.index, node.incarnation);
    return true;
  }

  #start(node: NodeHost): boolean {
    node.finishDying();
    return node.start();
  }

  #pause(node: NodeHost): boolean {
    if (node.condition !== 'running') return false;
    node.pause();
    this.#cluster.observations.noteStop(node.index, 'paused');
    return true;
  }

  #resume(node: NodeHost): boolean {
    if (!node.alive || !node.paused) return false;
    // A node that was paused in its first step has no description until that step ends.
    if (node.description !== undefined) this.#cluster.observations.noteRole(node.index, node.description);
    node.resume();
    return true;
  }
}

function affects(fault: Fault, node: string): boolean {
  if (!beginsFault(fault.f)) return false;
  if ('nodes' in fault) return fault.nodes.includes(node);
  if ('deltaMs' in fault) return node in (fault.deltaMs as object);
  if ('partsPerMillion' in fault) return node in fault.partsPerMillion;
  const links = 'cut' in fault ? fault.cut : 'links' in fault ? fault.links : [];
  return links.some(({ from, to }) => from === node || to === node);
}
