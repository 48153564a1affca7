/** Stops the programs of nodes while a driver skips time. */

import type { World } from '../../machine/world.ts';

class FrozenNodes {
  readonly #world: World;
  readonly #thaws = new Map<string, Promise<void>>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Returns the function that lets them continue. It leaves alone the programs that were already paused. */
  freeze(nodes: readonly string[]): () => void {
    const running = [...this.#world.incarnations].filter(
      ({ machine, backlog }) => nodes.includes(machine.id) && backlog === undefined,
    );
    let onThaw: () => void;
    const thawed = new Promise<void>((resolve) => (onThaw = resolve));
    for (const program of running) {
      program.pause();
      this.#thaws.set(program.machine.id, thawed);
    }
    return () => {
      for (const program of running) program.resume();
      onThaw();
    };
  }

  untilThawed(node: string): Promise<void> | undefined {
    return this.#thaws.get(node);
  }
}

export const frozenNodesOf = (world: World): FrozenNodes => new FrozenNodes(world);
