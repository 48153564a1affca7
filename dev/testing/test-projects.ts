/** Assigns the test files to the projects of vitest.config.ts: `NAME.PROJECT.test.ts`, and otherwise `unit`. */

const suffixes = [
  // Tests that mock modules or must configure the environment before any import.
  'isolated',
  // Quick tests of the simulators of Node.js and Linux.
  'simulators',
  // Slow tests that only compute: the manual, whole commands and searches, and many runs of the reference targets.
  'long',
  // Tests that mostly wait for processes, containers, or browsers.
  'real-time',
  // Tests that need third-party servers and compilers, in real time.
  'systems',
  // Slow tests that run native programs in the simulator.
  'native',
  // Tests of client programs, which must start within an op timeout in real time. They run alone.
  'client-programs',
] as const;

const withoutTests = ['**/node_modules/**', 'dist/**', 'store/**', 'cli/templates/**'];

const patternOf = (suffix: string): string => `**/*.${suffix}.test.{ts,tsx}`;

/** Returns the name of a project and the patterns of its files, as Vitest takes them. */
export function filesOf(name: 'unit' | (typeof suffixes)[number]): {
  name: string;
  include: string[];
  exclude: string[];
} {
  return name === 'unit'
    ? { name, include: ['**/*.test.{ts,tsx}'], exclude: [...withoutTests, ...suffixes.map(patternOf)] }
    : { name, include: [patternOf(name)], exclude: withoutTests };
}

/** These files belong to `unit`, and run again in the project `live-searches`. */
export const recordedSearches = ['races/command/*.recorded.test.ts'];

/** The files that start first in their project. */
export const slowestFiles = [
  'cli/commands/clean.real-time.test.ts',
  'dev/docs/docker-docs.real-time.test.ts',
  'engine/explore/explore-cluster.native.test.ts',
  'runtime/real/compose/stack.real-time.test.ts',
  'races/command/harvest.native.test.ts',
  'races/command/harvest-server.native.test.ts',
  'races/command/harvest-workers.native.test.ts',
  'races/command/inside-statements.native.test.ts',
  'races/command/jobs.recorded.test.ts',
  'races/command/queues.recorded.test.ts',
  'races/command/search-pool.native.test.ts',
  'examples/nodes.systems.test.ts',
  'runtime/real/loopback/run.real-time.test.ts',
  'targets/real/databases/faults.native.test.ts',
  'targets/real/etcd/members.systems.test.ts',
  'targets/real/etcd/three-members.systems.test.ts',
];
