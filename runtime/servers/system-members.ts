/**
 * Changes a third-party cluster's membership through the target's callbacks. Changes run one at a time, and each is
 * retried until it succeeds, so a change that a fault blocks completes later.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Endpoint, ServerDefinition } from '../../harness/systems/server-definition.ts';
import type { MembershipFault } from '../operator.ts';
import { describeError, withTimeout } from '../with-timeout.ts';
import type { SystemNode } from './system-node.ts';

/** The timeout for one attempt, and the pause before the next. */
const answerTimeoutMs = 10_000;
const retryPauseMs = 500;

/** @param startJoined Starts a node that has joined as a new member. */
export function manageMembers(
  membership: NonNullable<ServerDefinition['membership']>,
  nodes: readonly SystemNode[],
  startJoined: (node: SystemNode, members: readonly string[]) => Promise<void>,
) {
  let isChanging = false;
  let closed = false;
  const desiredMembers = new Set(nodes.map(({ id }) => id));
  const currentMembers = new Set(desiredMembers);

  /** Additions come first, because a removal kills its node, which could leave too few members for any further change. */
  function nextToChange(): SystemNode | undefined {
    const pending = nodes.filter(({ id }) => desiredMembers.has(id) !== currentMembers.has(id));
    return pending.find(({ id }) => desiredMembers.has(id)) ?? pending[0];
  }

  async function remove(node: SystemNode): Promise<void> {
    currentMembers.delete(node.id);
    node.isRemoved = true;
    await node.kill();
    await retryUntilDone(node, 'leave', (members, signal) => membership.remove(node.endpoint, members, signal));
  }

  async function add(node: SystemNode): Promise<void> {
    await retryUntilDone(node, 'join', (members, signal) => membership.add(node.endpoint, members, signal));
    if (closed) return;
    currentMembers.add(node.id);
    node.isRemoved = false;
    await startJoined(node, [...currentMembers]);
  }

  async function retryUntilDone(
    node: SystemNode,
    action: string,
    change: (members: readonly Endpoint[], signal: AbortSignal) => unknown,
  ): Promise<void> {
    while (!closed) {
      const members = nodes.filter(({ id }) => currentMembers.has(id)).map(({ endpoint }) => endpoint);
      try {
        await withTimeout(answerTimeoutMs, async (signal) => change(members, signal));
        return;
      } catch (error) {
        node.log(`${node.id} cannot ${action} yet: ${describeError(error)}`);
        await sleep(retryPauseMs);
      }
    }
  }

  return {
    /** Updates the desired membership and works toward it. Rejects if a node cannot be killed or started. */
    async apply(fault: MembershipFault): Promise<void> {
      if (fault.f === 'remove') desiredMembers.delete(fault.node);
      else for (const { id } of nodes) if (fault.node === undefined || fault.node === id) desiredMembers.add(id);
      if (isChanging) return;
      isChanging = true;
      for (let node = nextToChange(); node !== undefined && !closed; node = nextToChange()) {
        if (desiredMembers.has(node.id)) await add(node);
        else await remove(node);
      }
      isChanging = false;
    },

    close(): void {
      closed = true;
    },
  };
}

export type SystemMembers = ReturnType<typeof manageMembers>;
