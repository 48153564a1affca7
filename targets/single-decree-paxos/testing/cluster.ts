/**
 * A cluster of single-decree Paxos, each step of which is a test's decision. All is about the instance `x`, where
 * nothing else is said.
 */

import type { Body, Json, Message } from '../../../protocol/message.ts';
import { type Options, SteppedCluster } from '../../../runtime/stepped/stepped-cluster.ts';
import { type Call, runSchedule } from '../../machines/testing/schedule.ts';
import type { SingleDecreeConfig } from '../config.ts';
import type { Instance } from '../instance.ts';
import type { Accept, Proposal, SingleDecreeBody } from '../messages.ts';
import type { SingleDecreeDescription, SingleDecreePaxos } from '../single-decree-paxos.ts';
import { singleDecreePaxos } from '../system.ts';
import { contradictions, randomProposal } from './proposals.ts';

export class Cluster extends SteppedCluster<
  SingleDecreePaxos,
  SingleDecreeConfig,
  SingleDecreeBody,
  SingleDecreeDescription
> {
  constructor(options: Options<SingleDecreeConfig, SingleDecreeBody> = {}) {
    super(singleDecreePaxos, { service: 'consensus', ...options });
  }

  /** What is wrong after a random schedule, in the end of which each node in turn learns what was decided. */
  run(seed: number, steps: number): readonly string[] {
    const request = randomProposal;
    const end = (ask: (node: string, request: Body) => Call): void => {
      for (const id of this.nodeIds) {
        ask(id, { type: 'learn', key: 'x0' } as Body);
        // No other node tries anything meanwhile.
        for (let patience = 0; patience < 10; patience++) {
          this.settle();
          if (this.node(id).timers.has('"x0"')) this.fire(id, '"x0"');
        }
      }
    };
    const calls = runSchedule(this, { fates: {}, request, end }, seed, steps);
    const silent = calls.slice(-this.nodeIds.length).filter(({ reply }) => reply === undefined);
    const stuck = silent.map(({ node }) => `${node} does not answer in the end`);
    return [...this.broken.values(), ...contradictions(calls), ...stuck];
  }

  /** The ballot that a node has in a round. */
  ballot(round: number, id: string): number {
    return round * this.nodeIds.length + this.nodeIds.indexOf(id);
  }

  /** A client of a node proposes a value; returns the `msg_id`. */
  propose(id: string, value: Json, key = 'x'): number {
    return this.request(`c${id}`, id, { type: 'propose', key, value } as Body);
  }

  learn(id: string, key = 'x'): number {
    return this.request(`c${id}`, id, { type: 'learn', key } as Body);
  }

  /** The answer to the client of a node: the value, null for nothing, undefined without an answer. */
  told(id: string, msgId: number): Json | undefined {
    return (this.reply(`c${id}`, msgId) as { readonly value?: Json } | undefined)?.value;
  }

  /** The instance `x` of a node, which must be there. */
  instance(id: string): Instance {
    const instance = this.state(id).instances.get('x');
    if (instance === undefined) throw new Error(`${id} has no instance x`);
    return instance;
  }

  /** Lets the timer of a node's instance fire: its proposer asks again, or tries a higher ballot. */
  timeout(id: string): void {
    this.fire(id, '"x"');
  }

  /** A message of a node that need not exist. The disk of the receiver is done at once. */
  say(src: string, dest: string, body: Record<string, Json>): void {
    const message = { src, dest, body: { instance: 'x', ...body } } as unknown as Message<SingleDecreeBody>;
    this.receive(message);
    while (this.sync(dest));
  }

  /** A promise of `ballot`, with what was accepted. */
  promise(src: string, dest: string, ballot: number, accepted: Proposal | null = null): void {
    this.say(src, dest, { type: 'promise', ballot, accepted });
  }

  /** What a node last sent another, or has waiting for its disk. */
  lastFrom<B extends SingleDecreeBody>(src: string, dest: string): B | undefined {
    const waiting = this.node(src).waiting.map(({ message }) => message);
    return [...this.network, ...waiting].findLast((message) => message.src === src && message.dest === dest)?.body as
      | B
      | undefined;
  }

  /** The proposals that a node has sent another. */
  proposals(src: string, dest: string): readonly Proposal[] {
    return this.network
      .filter((message) => message.src === src && message.dest === dest && message.body.type === 'accept')
      .map(({ body }) => ({ ballot: (body as Accept).ballot, value: (body as Accept).value }));
  }

  /** The oldest message from one node to another arrives. */
  pass(src: string, dest: string): void {
    const position = this.network.findIndex((message) => message.src === src && message.dest === dest);
    if (position < 0) throw new Error(`no message from ${src} to ${dest} is under way`);
    this.deliver(position);
  }

  /** Of the messages under way those that a test does not want are lost. */
  loseAll(isLost: (message: Message<SingleDecreeBody>) => boolean): void {
    const kept = this.network.filter((message) => !isLost(message));
    this.network.splice(0, this.network.length, ...kept);
  }
}
