/**
 * Disk fault handling shared by the reference protocols.
 *
 * A failed sync crashes the node, which then recovers from disk. Retrying would be unsafe, because a later successful
 * sync does not cover the writes of the failed one.
 *
 * Checksums reveal lost or corrupted synced data. If the protocol can do without the damaged node, a stand-in replaces
 * it. Otherwise the node stays down.
 */

import type { Body } from '../../node-contract/message.ts';
import type { Boot, Description, Effect, Event, NodeMachine } from '../../node-contract/node.ts';
import type { Bug, NodeSystem } from '../../node-contract/system.ts';
import { standIn } from './stand-in.ts';

/** The bug that disables both safeguards. Every protocol's configuration accepts it. */
export type DiskBugName = 'trusts-disk';

const trustsDisk = {
  name: 'trusts-disk',
  summary: 'A node ignores failed syncs and treats disk corruption as the end of its data.',
  source: 'Rebello et al. 2020 (fsync failures); Alagappan et al. 2018 (protocol-aware recovery)',
  nemesis: ['failed-fsync', 'kill'],
  config: { bug: 'trusts-disk' },
} as const satisfies Bug<{ readonly bug: DiskBugName }>;

const retrySync: readonly Effect<never>[] = [{ type: 'sync' }];

/** The nodes in which the `trusts-disk` bug is enabled. */
const trustingNodes = new WeakSet<object>();

interface DiskAwareConfig {
  readonly bug: string | null;
}

/** Adds disk fault handling and the `trusts-disk` bug to a system. */
export function withDiskFaultHandling<
  State extends object,
  Config extends DiskAwareConfig,
  B extends Body,
  D extends Description,
>(system: NodeSystem<State, Config, B, D>): NodeSystem<State, Config, B, D> {
  const extended: NodeSystem<State, Config, B, D> = {
    ...system,
    bugs: [...system.bugs, trustsDisk as Bug<unknown> as Bug<Config>],
    create(boot) {
      const node = system.create(boot);
      if (boot.config.bug === 'trusts-disk') trustingNodes.add(node);
      return node;
    },
    syncFailed: (node) => (trustingNodes.has(node) ? retrySync : undefined),
    onDamagedDisk({ bug }) {
      if (bug === 'trusts-disk') return extended as unknown as NodeMachine<unknown, Config, Body, Description>;
      return system.toleratesDiskDamage ? standIn : undefined;
    },
  };
  return extended;
}

/** Defines a system by the class of its nodes, which handle events and are their own descriptions. */
export const systemOf = <Node extends Description, Config extends DiskAwareConfig, B extends Body>(
  NodeClass: new (boot: Boot<Config>) => Node & { step(event: Event<B>): readonly Effect<B>[] },
  definition: NoInfer<Omit<NodeSystem<Node, Config, B, Node>, 'create' | 'step' | 'describe'>>,
): NodeSystem<Node, Config, B, Node> =>
  withDiskFaultHandling<InstanceType<typeof NodeClass>, Config, B, Node>({
    ...definition,
    create: (boot) => new NodeClass(boot),
    step: (node, event) => node.step(event),
    describe: (node) => node,
  });
