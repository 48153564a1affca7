/**
 * Kills or pauses one process of a multi-process node, such as a database whose watcher keeps running. The inverse
 * applies to all nodes at once.
 */

import { SpecError } from '../harness/diagnostics/bad-input.ts';
import type { ClusterView } from '../harness/generators/generator.ts';
import type { Nemesis } from '../harness/parts/test-parts.ts';
import { alternating } from './alternating.ts';
import { runningNodes, selectAtRandom } from './node-selectors.ts';
import { readChoices } from './options.ts';

const singleProcessNemesis = (f: 'kill-process' | 'pause-process', summary: string): Nemesis =>
  alternating(f, { name: f, summary }, ({ spec, processes = new Map<string, readonly string[]>() }) => {
    const processNames = [...new Set([...processes.values()].flat())];
    if (processNames.length === 0)
      throw SpecError.unsupported(`${f} needs nodes with several processes, but ${spec.target} has none`);
    const names = readChoices(spec, 'process', processNames) ?? processNames;
    const nodesRunning = (name: string, view: ClusterView) =>
      runningNodes(view).filter((node) => processes.get(node)?.includes(name));
    return {
      canBegin: (view) => names.some((name) => nodesRunning(name, view).length > 0),
      choose(random, view) {
        const process = random.pick(names.filter((name) => nodesRunning(name, view).length > 0));
        const nodeIds = nodesRunning(process, view);
        const primaries = () => view.primaries().filter((node) => nodeIds.includes(node));
        return { fault: { f, nodes: selectAtRandom(random, { nodeIds, primaries }), process } };
      },
    };
  });

export const singleProcessNemeses: readonly Nemesis[] = [
  singleProcessNemesis('kill-process', 'Kills one process of a multi-process node and restarts it.'),
  singleProcessNemesis('pause-process', 'Freezes one process of a multi-process node and later resumes it.'),
];
