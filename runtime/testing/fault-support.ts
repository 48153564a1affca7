/** The expected support of each runtime for each fault. The tests in runtime/ assert it. */
import type { DisruptionName } from '../../harness/spec/fault.ts';

/** A runtime and the kind of target that it runs. `pods` stands for Docker and namespaces. */
export const hosts = [
  ...['sim state-machine', 'sim server', 'sim program'],
  ...['process state-machine', 'process server', 'process program'],
  ...['pods state-machine', 'pods server'],
  'external existing-cluster',
] as const;

export type Host = (typeof hosts)[number];

/**
 * Each row has a character per host: `x` if it injects the fault into a target that declares everything, and `-` if it
 * refuses.
 */
// biome-ignore format: a table
const support: Readonly<Record<DisruptionName, string>> = {
  //                   sim process pods external
  partition:          'xxx xxx     xx   x',
  delay:              'xxx xxx     xx   x',
  loss:               'xxx xxx     xx   x',
  duplicate:          'x-x x-x     --   x',
  reorder:            'x-x x-x     --   x',
  corrupt:            'x-x x-x     --   x',
  rate:               'xxx x-x     xx   x',
  hold:               'x-x x-x     --   -',
  'lose-response':    '-x- -x-     -x   -',
  'reset-connection': '-x- -x-     -x   -',
  kill:               'xxx xxx     xx   x',
  pause:              'xxx xxx     xx   x',
  'kill-process':     '-x- -x-     -x   -',
  'pause-process':    '-x- -x-     -x   -',
  slow:               'xxx xxx     xx   x',
  bump:               'xxx x--     xx   x',
  drift:              'xxx x--     xx   x',
  strobe:             'xxx x--     x-   -',
  'lose-unfsynced':   'xxx x--     xx   x',
  'torn-write':       'xxx x--     xx   -',
  misdirect:          'xxx x--     xx   -',
  eio:                'xxx x--     xx   x',
  enospc:             'xxx x--     xx   x',
  'failed-fsync':     'xxx x--     xx   -',
  'ignored-fsync':    'xxx ---     -x   -',
  'slow-disk':        'xxx x--     xx   x',
  truncate:           '-xx xxx     xx   -',
  bitflip:            '-xx xxx     xx   -',
  'any-order':        'x-- ---     --   -',
  remove:             'xx- xx-     xx   x',
  upgrade:            'xxx xxx     xx   -',
  operate:            '-x- -x-     -x   -',
  'delay-connection': '-x- ---     --   -',
  stall:              '-x- ---     --   -',
  'fail-call':        '-x- ---     --   -',
  stop:               '-x- -x-     -x   -',
};

/** Returns the faults that a host must inject, in the order of their descriptors. */
export const faultsOf = (host: Host): readonly DisruptionName[] =>
  (Object.keys(support) as DisruptionName[]).filter((f) => support[f].replaceAll(' ', '')[hosts.indexOf(host)] === 'x');
