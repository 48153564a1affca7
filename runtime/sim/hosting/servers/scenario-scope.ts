/** The scope of a scenario in the simulator, in which it runs as the harness. */

import { AsyncLocalStorage } from 'node:async_hooks';
import { BadInput } from '../../../../harness/diagnostics/bad-input.ts';
import { broadcast } from '../../../../harness/support/broadcast.ts';
import type { TestedSystem } from '../../../../harness/systems/target-kind.ts';
import type { ScenarioScope } from '../../../scenarios/scope.ts';
import { disksByNode } from '../../machine/files/simulated-disk.ts';
import { trafficOf } from '../../machine/network/traffic.ts';
import { unknownHostHints } from '../../machine/network/unknown-hosts.ts';
import { runAs } from '../../machine/running.ts';
import { stepWallClocks } from '../../machine/wall-clock.ts';
import type { World } from '../../machine/world.ts';
import type { Boot } from './boot.ts';
import { frozenNodesOf } from './frozen-nodes.ts';
import { programsOf } from './node-programs.ts';

export function simulatedScope(world: World, system: TestedSystem, boot: Boot): ScenarioScope {
  // An async context slows down every promise of every program, so it is used only if the harness sends requests too.
  const isPolled = system.kind === 'server' && (system.status ?? system.version) !== undefined;
  const context = isPolled ? new AsyncLocalStorage<true>() : undefined;
  const isCurrent = (): boolean => context === undefined || context.getStore() === true;
  return {
    isCurrent,
    random: world.randomStream('scenario'),
    requested: () => boot.requested(),
    announce: (message) => runAs(undefined, () => broadcast('notice', message)),
    hints: () => unknownHostHints(world),
    checkpoint: () => boot.passCheckpoint(),
    fileVersionsOf: (node) => world.stateOf(disksByNode).get(node)?.fileVersions(),
    freeze: (nodes) => world.stateOf(frozenNodesOf).freeze(nodes),
    stepClocks: (deltaMs) => stepWallClocks(world, deltaMs),
    programsOf: (node) => programsOf(world, node),
    beginTrace() {
      const { recorder } = world.stateOf(trafficOf);
      recorder?.begin(world.now);
      return () => {
        recorder?.stop();
        return recorder?.steps ?? [];
      };
    },
    numbered(index, send) {
      const { recorder } = world.stateOf(trafficOf);
      return recorder === undefined ? send() : recorder.during({ index, process: 0 }, send);
    },
    run(start, onUncaught) {
      world.harness.onError = (error) =>
        isCurrent() && !(error instanceof BadInput) ? onUncaught(error) : world.fail(error);
      if (context === undefined) start();
      else context.run(true, start);
    },
  };
}
