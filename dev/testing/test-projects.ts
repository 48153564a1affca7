/** Assigns the test files to the projects of vitest.config.ts. */

const testsOf = (...folders: readonly string[]): string[] => folders.map((folder) => `${folder}/**/*.test.ts`);

const withoutTests = ['**/node_modules/**', 'dist/**', 'store/**', 'cli/templates/**'];

/** A file belongs to the first project that matches it. `npm test` runs `isolated`, `simulators`, and `unit`. */
const projects = {
  /** Tests that mock modules or must configure the environment before any import. */
  isolated: ['reports/terminal/live.test.tsx'],

  /** Tests of client programs, which must start within an op timeout in real time. They run alone. */
  'client-programs': ['examples/examples.test.ts'],

  /** Slow tests that run native programs in the simulator. */
  native: [
    ...testsOf('targets/real/{cluster-file,databases}', 'runtime/sim/hosting/stacks'),
    'cli/{checkpoints,explore-cluster,holds,rules,simulated-servers,situations}.test.ts',
    'cli/commands/{init/check-app,races,record,replay-inputs}.test.ts',
    'dev/bench/race-services/sample.test.ts',
    'engine/explore/{application-cause,worker-requests}.test.ts',
    'engine/races/{harvest,harvest-server,harvest-workers,inside-statements}.test.ts',
    'engine/races/search-pool.test.ts',
    'engine/suite/explore-suite.test.ts',
    'engine/simulator/{move-to-supervisor,yield-points}.test.ts',
    'examples/{go-in-simulator,native-programs,raft-store,ten-bugs}.test.ts',
    'runtime/harvest/copies/{mysql,sqlite}.test.ts',
    'runtime/races/data/{contract,mysql-candidates}.test.ts',
    'runtime/sim/hosting/{servers/one-disk,servers/start-lines,stand-ins/stand-ins}.test.ts',
    'runtime/sim/linux/{call-sequences,checkpoint/checkpoint,hardware-random,places/places,probe-coverage,runtime-defaults}.test.ts',
    'runtime/user-tests/command-scenario.test.ts',
  ],

  /** Tests that need third-party servers and compilers, in real time. */
  systems: [...testsOf('targets/real', 'examples'), 'cli/commands/worker.test.ts', 'engine/fleet/queue-pool.test.ts'],

  /** Tests that mostly wait for processes, containers, or browsers. */
  'real-time': [
    ...testsOf('runtime/{cluster,compose,disk,os,pods,real,servers,stdio-cluster}'),
    'cli/{client-command,cluster,config,containers,custom-parts,disk-full,docker-docs,explore-real}.test.ts',
    'cli/{interrupt,live,namespace,program-assertions,program-run,scenario-verdicts,service-verdicts}.test.ts',
    'cli/{simulated-program,stack,warm-up}.test.ts',
    'cli/commands/{check/follow-history,clean,init/init,playground}.test.ts',
    'engine/runs/{replica-checks,stored-secrets}.test.ts',
    'harness/scenarios/workload.test.ts',
    'reports/html/browser.test.ts',
    'runtime/*.test.ts',
    'runtime/scenarios/scenario-holds.test.ts',
    'runtime/sim/nodejs/{api-walk,conformance,programs/sources,refused-members}.test.ts',
  ],

  /** Quick tests of the simulators of Node.js and Linux. */
  simulators: testsOf('runtime/sim/{hosting,linux,machine,nodejs}'),

  /** Slow tests that only compute: the manual, whole commands and searches, and many runs of the reference targets. */
  long: [
    ...testsOf('arbitraries', 'dev/{bench,docs}'),
    'cli/{action,action-cache,aimed-faults,application-output,blame,cached-script,docs,front-ends}.test.ts',
    'cli/{episodes,explore-continue,held-requests,inspect,io-sites,known-limitations,other-platforms,status-trigger}.test.ts',
    'cli/{terminal/github,two-installations,version}.test.ts',
    'cli/commands/{doctor,explore,merge,replay-findings,scorecard}.test.ts',
    'cli/commands/init/{init-devcontainer,init-languages,init-stack}.test.ts',
    'dev/types.test.ts',
    'engine/explore/{program-trace,real-runs,real-settings}.test.ts',
    'engine/simulator/runtime.test.ts',
    'engine/test-runners/test-runners.test.ts',
    'explore/races/findings.test.ts',
    'explore/program-search.test.ts',
    'history/hostile.test.ts',
    'history-check/large-histories.test.ts',
    'reports/html/{history-report,html}.test.ts',
    'runtime/sim/timed/{quiescence,triggers}.test.ts',
    'targets/reference/!(raft)/{schedule,simulated}.test.ts',
    'targets/{reference/limits,shared/disk-fault-handling}.test.ts',
    'workloads/{atomic-commit,on-raft}.test.ts',
  ],

  unit: ['**/*.test.{ts,tsx}'],
};

/** Returns the name of a project and the patterns of its files, as Vitest takes them. */
export function filesOf(name: keyof typeof projects): { name: string; include: string[]; exclude: string[] } {
  const earlier = Object.values(projects).slice(0, Object.keys(projects).indexOf(name));
  return { name, include: projects[name], exclude: [...withoutTests, ...earlier.flat()] };
}

/** These files belong to `unit`, and run again in the project `live-searches`. */
export const recordedSearches = ['engine/races/*.recorded.test.ts'];

/** The files that start first in their project. */
export const slowestFiles = [
  'cli/commands/clean.test.ts',
  'cli/docker-docs.test.ts',
  'cli/explore-cluster.test.ts',
  'cli/stack.test.ts',
  'engine/races/harvest.test.ts',
  'engine/races/harvest-server.test.ts',
  'engine/races/harvest-workers.test.ts',
  'engine/races/inside-statements.test.ts',
  'engine/races/jobs.recorded.test.ts',
  'engine/races/queues.recorded.test.ts',
  'engine/races/search-pool.test.ts',
  'examples/nodes.test.ts',
  'runtime/real/loopback/run.test.ts',
  'targets/real/databases/faults.test.ts',
  'targets/real/etcd/members.test.ts',
  'targets/real/etcd/three-members.test.ts',
];
