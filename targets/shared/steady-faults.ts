/**
 * Faults that do not affect clocks, for guarantees that assume time passes at the same rate on all nodes. `any-order`
 * qualifies only for systems that set `trustsClocks`.
 */
export const steadyFaults = [
  'partition',
  'delay',
  'loss',
  'duplicate',
  'reorder',
  'corrupt',
  'rate',
  'hold',
  'kill',
  'pause',
  'slow',
  'lose-unfsynced',
  'torn-write',
  'eio',
  'enospc',
  'failed-fsync',
  'slow-disk',
  'any-order',
];

/** Faults that never crash a node, for guarantees that rely on in-memory state. */
export const withoutCrashes = [
  'partition',
  'delay',
  'loss',
  'duplicate',
  'reorder',
  'corrupt',
  'rate',
  'hold',
  'pause',
  'slow',
  'bump',
  'drift',
  'strobe',
  'slow-disk',
];
