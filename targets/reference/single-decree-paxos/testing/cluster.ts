/** A single-decree Paxos cluster that tests drive step by step. Methods use the instance `x` by default. */

import type { Body, Json, Message } from '../../../../node-contract/message.ts';
import { type Options, SteppedCluster } from '../../../../runtime/sim/any-order/stepped-cluster.ts';
import { type Call, runSchedule } from '../../../shared/machines/testing/schedule.ts';
import type { SingleDecreeConfig } from '../config.ts';
import type { Instance } from '../instance.ts';
import type { Messages, Proposal, SingleDecreeBody } from '../messages.ts';
import type { SingleDecreeDescription, SingleDecreePaxos } from '../single-decree-paxos.ts';
import { singleDecreePaxos } from '../system.ts';
import { findViolations, randomProposal } from './proposals.ts';

export class Cluster extends SteppedCluster<
  SingleDecreePaxos,
  SingleDecreeConfig,
  SingleDecreeBody,
  SingleDecreeDescription
> {
  constructor(options: Options<SingleDecreeConfig, SingleDecreeBody> = {}) {
    super(singleDecreePaxos, { service: 'consensus', ...options });
  }

  /** Runs a random schedule, then has each node learn the decision in turn. Returns the violations. */
  run(seed: number, steps: number): readonly string[] {
    const request = randomProposal;
    const end = (ask: (node: string, request: Body) => Call): void => {
      for (const id of this.nodeIds) {
        ask(id, { type: 'learn', key: 'x0' } as Body);
        // Fire only this node's timer, so that no other proposer competes.
        for (let patience = 0; patience < 10; patience++) {
          this.settle();
          if (this.node(id).timers.has('"x0"')) this.fire(id, '"x0"');
        }
      }
    };
    const calls = runSchedule(this, { fates: {}, request, end }, seed, steps);
    const silent = calls.slice(-this.nodeIds.length).filter(({ reply }) => reply === undefined);
    const stuck = silent.map(({ node }) => `${node} did not answer the final request`);
    return [...this.broken.values(), ...findViolations(calls), ...stuck];
  }

  /** Returns a node's ballot for a round. */
  ballot(round: number, id: string): number {
    return round * this.nodeIds.length + this.nodeIds.indexOf(id);
  }

  /** Sends a `propose` request to a node and returns its `msg_id`. */
  propose(id: string, value: Json, key = 'x'): number {
    return this.request(`c${id}`, id, { type: 'propose', key, value } as Body);
  }

  learn(id: string, key = 'x'): number {
    return this.request(`c${id}`, id, { type: 'learn', key } as Body);
  }

  /** Returns the value in a node's reply: null if nothing is chosen, or undefined if there is no reply. */
  replyValue(id: string, msgId: number): Json | undefined {
    return (this.reply(`c${id}`, msgId) as { readonly value?: Json } | undefined)?.value;
  }

  /** Returns a node's instance `x`. Throws if it has none. */
  instance(id: string): Instance {
    const instance = this.state(id).instances.get('x');
    if (instance === undefined) throw new Error(`${id} has no instance x`);
    return instance;
  }

  /** Fires the instance's timer, so that the proposer resends its request or tries a higher ballot. */
  timeout(id: string): void {
    this.fire(id, '"x"');
  }

  /** Delivers a fabricated message and completes the receiver's syncs. */
  inject(src: string, dest: string, body: Record<string, Json>): void {
    const message = { src, dest, body: { instance: 'x', ...body } } as unknown as Message<SingleDecreeBody>;
    this.receive(message);
    while (this.sync(dest));
  }

  /** Delivers a fabricated promise. */
  promise(src: string, dest: string, ballot: number, accepted: Proposal | null = null): void {
    this.inject(src, dest, { type: 'promise', ballot, accepted });
  }

  /** Returns the latest message from `src` to `dest` that is in flight or waiting for a sync. */
  lastFrom<B extends SingleDecreeBody>(src: string, dest: string): B | undefined {
    const waiting = this.node(src).waiting.map(({ message }) => message);
    return [...this.network, ...waiting].findLast((message) => message.src === src && message.dest === dest)?.body as
      | B
      | undefined;
  }

  /** Returns the in-flight proposals from `src` to `dest`. */
  proposals(src: string, dest: string): readonly Proposal[] {
    return this.network
      .filter((message) => message.src === src && message.dest === dest && message.body.type === 'accept')
      .map(({ body }) => ({ ballot: (body as Messages['accept']).ballot, value: (body as Messages['accept']).value }));
  }

  /** Delivers the oldest message from `src` to `dest`. */
  pass(src: string, dest: string): void {
    const position = this.network.findIndex((message) => message.src === src && message.dest === dest);
    if (position < 0) throw new Error(`no message from ${src} to ${dest} is in flight`);
    this.deliver(position);
  }

  /** Drops the in-flight messages that match `isLost`. */
  loseAll(isLost: (message: Message<SingleDecreeBody>) => boolean): void {
    const kept = this.network.filter((message) => !isLost(message));
    this.network.splice(0, this.network.length, ...kept);
  }
}
