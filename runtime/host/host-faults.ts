/** Injects clock and disk faults into a state machine's host, and remembers those that must outlast a restart. */
import type { Body } from '../../node-contract/message.ts';
import { type ClockChange, NodeClock } from './clock.ts';
import type { DiskFault } from './disk-faults.ts';
import { clockBody, type DiskBody } from './wire.ts';

const persistentFaults: readonly DiskFault['f'][] = ['eio', 'enospc', 'slow-disk'];

export class HostFaults {
  readonly #send: (body: Body) => void;
  /** The harness's copy of the host's clock. */
  readonly #clock = new NodeClock();
  readonly #persistent = new Map<string, DiskBody>();

  /** @param send Sends a message to the node if it is running. */
  constructor(send: (body: Body) => void) {
    this.#send = send;
  }

  changeClock(change: ClockChange): void {
    this.#clock.change(change);
    this.#send(clockBody(this.#clock));
  }

  failDisk(fault: DiskFault): void {
    const body: DiskBody = { type: 'disk', fault };
    if (fault.f === 'restore-disks') this.#persistent.clear();
    if (persistentFaults.includes(fault.f)) this.#persistent.set(fault.f, body);
    this.#send(body);
  }

  /** The messages that restore the active faults when the node starts. */
  get active(): readonly Body[] {
    return [...(this.#clock.isSynchronized ? [] : [clockBody(this.#clock)]), ...this.#persistent.values()];
  }
}
