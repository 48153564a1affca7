import type { Description } from '../../node-contract/node.ts';
import type { InvariantMonitor } from '../../node-contract/system.ts';

/** Builds a monitor that checks the node that changed, unless it is down. `check` returns the violation, if any. */
export const monitorNode = <D extends Description>(
  check: (node: D, changed: number, descriptions: readonly (D | undefined)[]) => string | undefined,
): InvariantMonitor<D> => ({
  observe(changed, descriptions) {
    const node = descriptions[changed];
    return node === undefined ? undefined : check(node, changed, descriptions);
  },
});
