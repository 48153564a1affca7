/** Keeps a stack's containers from reaching outside addresses, and reports those that tried. */
import { settleAll } from '../../interruption.ts';
import type { Pod } from '../pods/pod.ts';
import { fenceRuleset, fenceScript, hasFenceBlocked } from '../pods/rules.ts';

export class Fence {
  #pods: ReadonlyMap<string, Pod> = new Map();

  /** @param pods all pods of the stack, by the id of their container */
  async applyTo(pods: ReadonlyMap<string, Pod>): Promise<void> {
    const ruleset = fenceRuleset([...pods.values()].map(({ address }) => address));
    await settleAll([...pods.values()].map((pod) => pod.feed('nft -f -', ruleset)));
    this.#pods = pods;
  }

  /** Returns a sentence about those of these containers whose packets were blocked, or none if there are none. */
  async describeBlocked(ids: readonly string[]): Promise<readonly string[]> {
    const blocked: string[] = [];
    for (const [id, pod] of this.#pods) {
      if (ids.includes(id) && hasFenceBlocked(await pod.run(fenceScript).catch(() => ''))) blocked.push(id);
    }
    if (blocked.length === 0) return [];
    return [
      `ftest blocked connections or name lookups from ${blocked.join(', ')} to the outside of the stack. If they are needed, add --allow-network.`,
    ];
  }
}
