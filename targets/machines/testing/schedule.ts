/** Clients of a random schedule: what they ask, and what they were answered. */

import { type Random, randomStream } from '../../../harness/random.ts';
import type { Body, Message } from '../../../protocol/message.ts';
import type { Description } from '../../../protocol/node.ts';
import { type Fate, RandomSteps } from '../../../runtime/stepped/random-steps.ts';
import type { SteppedCluster } from '../../../runtime/stepped/stepped-cluster.ts';

/** A request, as its client saw it. Times are positions in the schedule. */
export interface Call {
  readonly client: string;
  readonly node: string;
  readonly request: Body;
  readonly invoked: number;
  /** Infinite where there was no answer: the request may have taken effect at any time since, or not. */
  completed: number;
  reply: Body | undefined;
}

/** What the clients of a schedule do. */
export interface Script {
  /** By type of message, a fate that matters to the protocol: in half of the schedules it is frequent. */
  readonly fates: Readonly<Record<string, Fate>>;
  /** The next request; `ordinal` is another for each. */
  request(random: Random, ordinal: number): Body;
  /** All nodes are up, and nothing is under way. Asks what is to be known in the end. */
  end(ask: (node: string, request: Body) => Call): void;
}

/**
 * Carries out `steps` random steps; then all nodes come back, and all that was kept back arrives. The same seed does
 * the same. Returns all that clients asked.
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

  function askNext(node: string): void {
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

  /** These clients wait no longer, and ask nothing more: what they asked for may still happen. */
  function hangUp(isOver: (call: Call) => boolean): void {
    for (const [client, { call }] of open) if (isOver(call)) open.delete(client);
  }

  const schedule = new RandomSteps(cluster, {
    random,
    fates: script.fates,
    clients: { askNext, crashed: (id) => hangUp((call) => call.node === id) },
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
