/** The state of the nodes in a real-time cluster, as the nemesis and the reports see it. */
import type { NodeState } from '../../harness/generators/generator.ts';
import type { NodeStatus } from '../host/wire.ts';
import { DiskHealth } from './disk-health.ts';

/** The state of a node that ftest starts, across its incarnations. */
export abstract class RealNode<Incarnation> {
  readonly id: string;
  protected incarnation: Incarnation | undefined;
  /** Whether the node has become ready and has not stopped since. */
  up = false;
  paused = false;
  /** Whether the node has crashed and has not been restarted. */
  hasCrashed = false;
  /** The status that this incarnation last reported. */
  description: NodeStatus | undefined;
  readonly diskHealth = new DiskHealth();

  constructor(id: string) {
    this.id = id;
  }

  /** `down`, `paused`, or the role that the node reports. A node that reports none is `up`. */
  get role(): string {
    if (this.incarnation === undefined) return 'down';
    return this.paused ? 'paused' : (this.description?.role ?? 'up');
  }

  /** Whether a disk fault has affected the node so that it may exit, or fail to start. */
  get isExcused(): boolean {
    return this.diskHealth.excuse !== undefined;
  }

  protected setPaused(paused: boolean): void {
    this.paused = paused;
    if (paused) this.diskHealth.stopped();
    else if (this.up) this.diskHealth.running();
  }

  protected setReady(up: boolean): void {
    this.up = up;
    if (up && !this.paused) this.diskHealth.running();
  }

  protected endIncarnation(): void {
    this.diskHealth.stopped();
    this.incarnation = undefined;
    this.up = false;
    this.paused = false;
  }
}

export type ObservedNode = Readonly<Pick<RealNode<unknown>, 'id' | 'up' | 'paused' | 'description'>>;

/** Returns the node with this id, or throws if there is none. */
export function nodeIn<Node>(nodes: ReadonlyMap<string, Node>, id: string): Node {
  const node = nodes.get(id);
  if (node === undefined)
    throw new Error(`${id} is not a node of this cluster, which has ${[...nodes.keys()].join(', ')}`);
  return node;
}

export function stateIn(nodes: ReadonlyMap<string, ObservedNode>, id: string): NodeState {
  const node = nodeIn(nodes, id);
  if (!node.up) return 'down';
  return node.paused ? 'paused' : 'running';
}

/** Returns the nodes that claim to be primary, highest term first. */
export const primariesIn = (nodes: ReadonlyMap<string, ObservedNode>): readonly string[] =>
  [...nodes.values()]
    .filter((node) => node.description?.primary === true)
    .sort((a, b) => (b.description?.term ?? 0) - (a.description?.term ?? 0))
    .map((node) => node.id);
