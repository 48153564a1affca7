/** Runs clients against a random schedule and records their requests and replies. */

import { type Random, randomStream } from '../../../../harness/support/random.ts';
import type { Body, Message } from '../../../../node-contract/message.ts';
import type { Description } from '../../../../node-contract/node.ts';
import { type Fate, RandomSteps } from '../../../../runtime/sim/any-order/random-steps.ts';
import type { SteppedCluster } from '../../../../runtime/sim/any-order/stepped-cluster.ts';

/** A request as its client observed it. Times are step numbers. */
export interface Call {
  readonly client: string;
  readonly node: string;
  readonly request: Body;
  readonly invoked: number;
  /** Infinity if there was no reply. The request may then have taken effect at any later time, or never. */
  completed: number;
  reply: Body | undefined;
}

/** The protocol-specific part of a schedule. */
export interface Script {
  /** Faults that stress the protocol, by message type. Half of the schedules inject them frequently. */
  readonly fates: Readonly<Record<string, Fate>>;
  /** Generates the next request. `ordinal` is unique to it. */
  request(random: Random, ordinal: number): Body;
  /** Makes the final requests. It is called once all nodes are up and no messages are in flight. */
  end(ask: (node: string, request: Body) => Call): void;
}

/**
 * Runs `steps` random steps, then restarts crashed nodes and delivers all held messages. Returns every client call. The
 * seed determines the schedule.
 */
export function runSchedule<State, Config, B extends Body, D extends Description>(
  cluster: SteppedCluster<State, Config, B, D>,
  script: Script,
  seed: number,
  steps: number,
): readonly Call[] {
  const random = randomStream(seed, 'schedule');
  const { nodeIds } = cluster;
  const calls: Call[] = [];
  const open = new Map<string, { readonly call: Call; readonly msgId: number }>();
  const idleClients: string[] = [];
  let repliesHeard = 0;
  let now = 0;

  // Clients.

  function ask(node: string, request: Body): Call {
    const client = idleClients.pop() ?? `c${calls.length}`;
    const call: Call = { client, node, request, invoked: now, completed: Number.POSITIVE_INFINITY, reply: undefined };
    calls.push(call);
    open.set(client, { call, msgId: calls.length });
    cluster.request(client, node, request, calls.length);
    return call;
  }

  function requestNextFrom(node: string): void {
    if (open.size > nodeIds.length) hangUp(({ invoked }) => invoked < now - 100);
    if (open.size <= nodeIds.length) ask(node, script.request(random, calls.length));
  }

  function listen(): void {
    for (; repliesHeard < cluster.replies.length; repliesHeard++) {
      const { dest, body } = cluster.replies[repliesHeard] as Message;
      const asked = open.get(dest);
      if (asked === undefined || asked.msgId !== body.in_reply_to) continue;
      open.delete(dest);
      idleClients.push(dest);
      asked.call.completed = now;
      asked.call.reply = body;
    }
  }

  /** Abandons the matching calls and retires their clients. The requests may still take effect. */
  function hangUp(isOver: (call: Call) => boolean): void {
    for (const [client, { call }] of open) if (isOver(call)) open.delete(client);
  }

  const schedule = new RandomSteps(cluster, {
    random,
    fates: script.fates,
    clients: { requestNextFrom, crashed: (id) => hangUp((call) => call.node === id) },
  });
  for (; now < steps; now++) {
    schedule.step();
    listen();
  }
  schedule.end();
  cluster.settle();
  const later = (): void => {
    listen();
    now++;
  };
  script.end((node, request) => {
    later();
    return ask(node, request);
  });
  later();
  return calls;
}
