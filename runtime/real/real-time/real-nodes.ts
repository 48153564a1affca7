/** The nemesis's view of the nodes in a real-time cluster, for both processes and containers. */
import type { NodeState } from '../../../harness/generators/generator.ts';
import type { Description } from '../../../node-contract/node.ts';

interface SeenNode {
  readonly id: string;
  readonly up: boolean;
  readonly paused: boolean;
  readonly description?: Pick<Description, 'primary' | 'term'> | undefined;
}

/** Returns the node with this id, or throws if there is none. */
export function nodeIn<Node>(nodes: ReadonlyMap<string, Node>, id: string): Node {
  const node = nodes.get(id);
  if (node === undefined)
    throw new Error(`${id} is not a node of this cluster, which has ${[...nodes.keys()].join(', ')}`);
  return node;
}

export function stateIn(nodes: ReadonlyMap<string, SeenNode>, id: string): NodeState {
  const node = nodeIn(nodes, id);
  if (!node.up) return 'down';
  return node.paused ? 'paused' : 'running';
}

/** Returns the nodes that claim to be primary, highest term first. */
export const primariesIn = (nodes: ReadonlyMap<string, SeenNode>): readonly string[] =>
  [...nodes.values()]
    .filter((node) => node.description?.primary === true)
    .sort((a, b) => (b.description?.term ?? 0) - (a.description?.term ?? 0))
    .map((node) => node.id);
