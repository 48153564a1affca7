import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

const testsOf = (...folders: readonly string[]): string[] => folders.map((folder) => `${folder}/**/*.test.ts`);

const exclude = ['node_modules/**', 'dist/**', 'store/**', 'cli/templates/**'];

/** Tests that mock modules or must configure the environment before any import. */
const isolated = ['reports/terminal/live.test.tsx'];
const containers = ['runtime/real/docker/runtime.test.ts'];

/** Tests that need third-party servers and compilers. */
const systems = [
  ...testsOf('targets/real', 'examples'),
  'cli/commands/worker.test.ts',
  'engine/fleet/queue-pool.test.ts',
];

/** Tests that run native programs in the simulator. They are CPU-bound, and would starve servers in real time. */
const native = [
  ...testsOf('targets/real/databases', 'runtime/sim/hosting/stacks'),
  'cli/checkpoints.test.ts',
  'engine/explore/{application-cause,worker-requests}.test.ts',
  'cli/commands/{races,record}.test.ts',
  'cli/holds.test.ts',
  'cli/commands/init/check-app.test.ts',
  'cli/{rules,simulated-servers,situations}.test.ts',
  'engine/simulator/{move-to-supervisor,yield-points}.test.ts',
  'runtime/user-tests/command-scenario.test.ts',
  'engine/races/{confirmations,generated-services,harvest,harvest-workers,inside-statements,jobs,long-test,queues,ranking,search,search-order,shortcuts,kinds-search,shared-connection-search,warm-up}.test.ts',
  'runtime/races/data/{contract,mysql-candidates}.test.ts',
  'examples/native-programs.test.ts',
  'examples/ten-bugs.test.ts',
  'runtime/sim/linux/{call-sequences,probe-coverage,runtime-defaults}.test.ts',
  '**/{one-disk,replay-inputs,stand-ins}.test.ts',
];

/** Tests of client programs, which must start within an op timeout in real time. They run alone. */
const clientPrograms = ['examples/examples.test.ts'];

/** Tests that mostly wait for processes, containers, or browsers. All other tests are CPU-bound. */
const processes = [
  ...testsOf(
    'runtime/{cluster,compose,disk,os,pods,real,servers,stdio-cluster}',
    'runtime/sim/{hosting,linux,machine,nodejs}',
  ),
  'runtime/*.test.ts',
  'reports/html/browser.test.ts',
  'engine/runs/replica-checks.test.ts',
  'cli/commands/playground.test.ts',
  'cli/commands/{clean,check/follow-history}.test.ts',
  'cli/{cluster,config,containers,disk-full,docker-docs,interrupt,live,namespace,stack}.test.ts',
  'cli/{client-command,custom-parts,explore-real,program-assertions,program-run,simulated-program}.test.ts',
  'cli/{scenario,service}-verdicts.test.ts',
  'cli/warm-up.test.ts',
  'harness/scenarios/workload.test.ts',
  'runtime/scenarios/scenario-holds.test.ts',
];

/** Those of them that need Docker, root, or a browser, or that wait for many seconds. */
const realTime = [
  ...testsOf('runtime/real/{docker,namespace,fuse-disk,kernel-pods}', 'runtime/{disk,pods}'),
  'runtime/{contract,contract-checks,real/loopback/run,real/process/raft,servers/system-faults,sim/nodejs/conformance}.test.ts',
  'reports/html/browser.test.ts',
  'cli/commands/{clean,playground,check/follow-history}.test.ts',
  'cli/{cluster,config,containers,docker-docs,interrupt,namespace,stack}.test.ts',
  'cli/{client-command,custom-parts,explore-real,program-run,simulated-program}.test.ts',
  'cli/{scenario-verdicts,service-verdicts,warm-up}.test.ts',
  'engine/runs/replica-checks.test.ts',
  'runtime/sim/nodejs/programs/sources.test.ts',
];

/** Slow CPU-bound tests: the manual's commands, whole searches, benchmarks, and programs in the Node simulator. */
const long = [
  ...testsOf('dev/bench'),
  'cli/{action,aimed-faults,blame,docs,io-sites}.test.ts',
  'cli/commands/{doctor,explore,init/init-stack,replay-findings}.test.ts',
  'engine/explore/program-trace.test.ts',
  'engine/simulator/runtime.test.ts',
  'engine/test-runners/test-runners.test.ts',
  'explore/search/program-runs.test.ts',
  'history-check/large-histories.test.ts',
  'workloads/on-raft.test.ts',
];

/**
 * Test files share a process, and Node loads their modules natively, because Vite turns every import access into a
 * call.
 */
const sharing = (...flags: readonly string[]) => ({
  isolate: false,
  execArgv: ['--import', new URL('dev/testing/typescript.js', import.meta.url).href, ...flags],
  experimental: { viteModuleRunner: false, nodeLoader: false },
});

/** No core is idle and most code runs briefly, so background GC and compilation would cost 40% of the time. */
const thrifty = ['--single-threaded-gc', '--max-inlined-bytecode-size-cumulative=200'];

/**
 * Simulations create mostly short-lived garbage and benefit from a large young generation. Tests that spawn processes
 * need a small one, because every page that is written after a fork causes a page fault.
 */
const roomy = sharing('--max-semi-space-size=64', ...thrifty);
const lean = sharing('--max-semi-space-size=4', ...thrifty);

// This variable makes Node load all certificates at start-up, which triples its cost. Tests use only local connections.
delete process.env.NODE_EXTRA_CA_CERTS;

/** More processes than cores would only repeat the compilation of the same code. */
const computing = { maxWorkers: availableParallelism(), sequence: { groupOrder: 1 } };
const waiting = { maxWorkers: availableParallelism() + 4, sequence: { groupOrder: 2 } };

/** Short files that take long. In a fresh clone Vitest starts short files last, and the other workers would be idle. */
const slow = [
  'cli/commands/clean.test.ts',
  'runtime/real/loopback/run.test.ts',
  'examples/nodes.test.ts',
  ...['harvest', 'inside-statements', 'jobs', 'kinds-search', 'queues', 'search'].map(
    (name) => `engine/races/${name}.test.ts`,
  ),
  'targets/real/etcd/members.test.ts',
  'targets/real/etcd/three-members.test.ts',
];

class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isSlow = ({ moduleId }: TestSpecification) => slow.some((path) => moduleId.endsWith(`/${path}`));
    const sorted = await super.sort(files);
    const projects = [...new Set(sorted.map(({ project }) => project))];
    const rankOf = (file: TestSpecification) => 2 * projects.indexOf(file.project) + (isSlow(file) ? 0 : 1);
    return sorted.sort((a, b) => rankOf(a) - rankOf(b));
  }
}

export default defineConfig({
  test: {
    setupFiles: ['dev/testing/cases.ts'],
    // Only meant to catch hangs. On a busy machine, a passing test can take a minute.
    testTimeout: 300_000,
    hookTimeout: 300_000,
    expect: { poll: { timeout: 120_000 } },
    sequence: { sequencer: SlowFirst },
    projects: [
      // `npm test`
      { name: 'unit', ...roomy, ...computing, exclude: [exclude, isolated, systems, native, processes, long].flat() },
      { name: 'isolated', ...waiting, include: isolated, exclude },
      { name: 'processes', ...lean, ...waiting, include: processes, exclude: [...exclude, ...realTime, ...native] },
      // `npm run test:systems`
      { name: 'long', ...roomy, ...computing, include: long, exclude },
      { name: 'containers', ...waiting, include: containers, exclude },
      { name: 'real-time', ...lean, ...waiting, include: realTime, exclude: [...exclude, ...containers] },
      {
        name: 'systems',
        ...lean,
        ...waiting,
        sequence: { groupOrder: 3 },
        include: systems,
        exclude: [...exclude, ...native, ...clientPrograms],
      },
      {
        name: 'native',
        ...lean,
        maxWorkers: availableParallelism() + 1,
        sequence: { groupOrder: 4 },
        include: native,
        exclude,
      },
      { name: 'client-programs', ...lean, sequence: { groupOrder: 5 }, include: clientPrograms, exclude },
    ].map((test) => ({ extends: true, test })),
  },
});
