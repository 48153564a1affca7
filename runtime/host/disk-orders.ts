/** What the harness tells a node of ours about its disk. It is kept here because a disk outlives a life of its node. */
import type { DiskFault } from './disk-faults.ts';
import type { DiskBody } from './wire.ts';

const lasting: readonly string[] = ['eio', 'enospc', 'slow-disk'];

export class DiskOrders {
  readonly #lasting = new Map<string, DiskBody>();

  /** Gives the order for the node, if it runs. */
  order(fault: DiskFault): DiskBody {
    const body: DiskBody = { type: 'disk', fault };
    if (fault.f === 'restore-disks') this.#lasting.clear();
    if (lasting.includes(fault.f)) this.#lasting.set(fault.f, body);
    return body;
  }

  /** For the node to hear when it starts. */
  get standing(): readonly DiskBody[] {
    return [...this.#lasting.values()];
  }
}
