/** A cluster of brokers that tests drive step by step. */

import type { Random } from '../../../../harness/support/random.ts';
import type { Body, Json, Message } from '../../../../node-contract/message.ts';
import type { Options } from '../../../../runtime/sim/any-order/stepped-cluster.ts';
import { type Call, runSchedule } from '../../../shared/machines/testing/schedule.ts';
import { TickingCluster } from '../../../shared/machines/testing/ticking-cluster.ts';
import type { BrokerConfig } from '../config.ts';
import type { BrokerDescription, LogBroker } from '../log-broker.ts';
import type { BrokerBody, Polled } from '../messages.ts';
import type { PartitionState } from '../metadata.ts';
import { logBroker } from '../system.ts';

const keys = ['a', 'b', 'c'];

export class Cluster extends TickingCluster<LogBroker, BrokerConfig, BrokerBody, BrokerDescription> {
  constructor(options: Options<BrokerConfig, BrokerBody> = {}) {
    super(logBroker, { service: 'log', ...options });
  }

  /** Renames `value` to `msg`, because a transcript's `send KEY MESSAGE` uses the generic field name. */
  override request(client: string, id: string, body: Body, msgId?: number): number {
    const { value, ...fields } = body as Body & { readonly value?: Json };
    const request = value === undefined ? body : ({ ...fields, msg: value } as Body);
    return msgId === undefined ? super.request(client, id, request) : super.request(client, id, request, msgId);
  }

  /** Whether the node is within its minimum election timeout, during which it refuses to vote. */
  #isSticky(id: string): boolean {
    const timer = this.node(id).timers.get('election');
    return timer !== undefined && timer.minMs === timer.maxMs;
  }

  /** Fires both phases of a node's election timeout, so that it campaigns to become the active controller. */
  timeout(id: string): void {
    if (this.#isSticky(id)) this.fire(id, 'election');
    this.fire(id, 'election');
  }

  /** Advances the running brokers outside `cut` by `ticks`, electing a controller if necessary. */
  override elapse(ticks: number, cut: readonly string[] = []): void {
    const open = this.nodes.filter(({ id, state }) => state !== undefined && !cut.includes(id)).map(({ id }) => id);
    for (let tick = 0; tick < ticks; tick++) {
      const controller = open.find((id) => this.state(id).role === 'controller');
      if (controller !== undefined) this.fire(controller, 'heartbeat');
      else {
        for (const id of open) if (this.#isSticky(id)) this.fire(id, 'election');
        this.timeout(open[tick % open.length] as string);
      }
      this.settle(cut);
      for (const id of open) this.wait(id, 1);
      this.settle(cut);
    }
  }

  /** Returns a running node's view of partition 0. */
  partition(id: string): PartitionState {
    return this.state(id).metadata.partition(0);
  }

  send(client: string, id: string, key: string, msg: Json): number {
    return this.request(client, id, { type: 'send', key, msg } as Body);
  }

  /** Returns the values in a node's log of partition 0, including uncommitted ones. */
  log(id: string): readonly Json[] {
    return (
      this.state(id)
        .replicas[0]?.from(0, 1000)
        .map(({ value }) => value) ?? []
    );
  }

  /** Runs a random schedule of sends and polls, polls every log to its end, and returns the violations. */
  run(seed: number, steps: number): readonly string[] {
    const logs = new Map<string, Polled[string][number][]>(keys.map((key) => [key, []]));
    const end = (ask: (node: string, request: Body) => Call): void => {
      this.elapse(40);
      for (let isMore = true; isMore; ) {
        const offsets = Object.fromEntries([...logs].map(([key, log]) => [key, (log.at(-1)?.[0] ?? -1) + 1]));
        const call = ask(this.nodeIds[0] as string, { type: 'poll', offsets } as Body);
        this.settle();
        const reply = this.replies.findLast(({ dest }) => dest === call.client) as Message;
        const { msgs } = reply.body as Body & { readonly msgs: Polled };
        for (const key in msgs) logs.get(key)?.push(...(msgs[key] ?? []));
        isMore = Object.keys(msgs).length > 0;
      }
    };
    const fates = { 'fetch-reply': 'late', 'produce-reply': 'lost' } as const;
    const calls = runSchedule(this, { fates, request, end }, seed, steps);
    const open = this.nodes.filter(({ state }) => (state?.unfinished ?? 1) > 0).map(({ id }) => `${id} is not done`);
    return [...this.broken.values(), ...open, ...findViolations(calls, logs)];
  }
}

function request(random: Random, ordinal: number): Body {
  const key = random.pick(keys);
  if (random.chance(2, 3)) return { type: 'send', key, msg: ordinal } as Body;
  return { type: 'poll', offsets: { [key]: random.below(6) } } as Body;
}

/** Checks every reply against the final logs: offsets never change, and no message appears twice. */
function findViolations(calls: readonly Call[], logs: ReadonlyMap<string, Polled[string]>): readonly string[] {
  const wrong: string[] = [];
  const expect = (key: string, offset: number, msg: Json, how: string): void => {
    const held = logs.get(key)?.find(([at]) => at === offset)?.[1];
    if (held !== msg) wrong.push(`${how} ${msg} at offset ${offset} of ${key}, but the final log has ${held}`);
  };
  for (const { request, reply } of calls) {
    const { key, msg } = request as unknown as { readonly key: string; readonly msg: Json };
    const { offset, msgs = {} } = (reply ?? {}) as { readonly offset?: number; readonly msgs?: Polled };
    if (offset !== undefined) expect(key, offset, msg, 'acknowledged');
    for (const polled in msgs) for (const [at, found] of msgs[polled] ?? []) expect(polled, at, found, 'polled');
    if (reply?.type === 'error' && msg !== undefined && logs.get(key)?.some(([, held]) => held === msg))
      wrong.push(`sending ${msg} to ${key} failed but took effect`);
  }
  for (const [key, log] of logs) {
    const values = log.map(([, msg]) => msg);
    if (new Set(values).size < values.length) wrong.push(`${key} has a duplicate message: ${values}`);
  }
  return wrong;
}
