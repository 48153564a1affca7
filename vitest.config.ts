import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';

const testsOf = (...rooms: readonly string[]): string[] => rooms.map((room) => `${room}/**/*.test.ts`);

const exclude = ['node_modules/**', 'dist/**', 'store/**', 'cli/templates/**'];

/** They replace modules, or must say something before any is loaded. */
const isolated = ['runtime/docker/runtime.test.ts', 'reports/terminal/live.test.tsx'];

/** They need servers and compilers of others: `npm run test:systems`. */
const systems = [...testsOf('targets/real', 'examples'), 'cli/commands/worker.test.ts'];

/** They wait for commands, nodes, containers, and browsers. The other tests of commands only compute. */
const processes = [
  ...testsOf('runtime/!(sim|stepped|host|maelstrom-services)'),
  'runtime/*.test.ts',
  'reports/html/browser.test.ts',
  'cli/commands/playground.test.ts',
  'cli/commands/{clean,check/follow-history}.test.ts',
  'cli/{cluster,config,containers,disk-full,docker-docs,interrupt,live,namespace}.test.ts',
  'cli/{own-parts,program-run}.test.ts',
];

/** Files share a process, and Node itself loads their modules: by Vite each use of an import is a call. */
const sharing = (...flags: readonly string[]) => ({
  isolate: false,
  execArgv: ['--import', new URL('dev/testing/typescript.js', import.meta.url).href, ...flags],
  experimental: { viteModuleRunner: false, nodeLoader: false },
});

/** No core is idle, and most code runs briefly: threads that collect and compile beside it took two fifths of the time. */
const thrifty = ['--single-threaded-gc', '--max-inlined-bytecode-size-cumulative=200'];

/**
 * Most of what a simulation allocates is garbage at once, so there is room for it. Not so where programs are started: after
 * each fork every page that is written costs a fault.
 */
const roomy = sharing('--max-semi-space-size=64', ...thrifty);
const lean = sharing('--max-semi-space-size=4', ...thrifty);

// With it each Node reads all its certificates first, which triples the cost of a start. No test leaves this machine.
delete process.env.NODE_EXTRA_CA_CERTS;

/** Each further process would compile the same code once more. */
const computing = { maxWorkers: availableParallelism(), sequence: { groupOrder: 1 } };
const waiting = { maxWorkers: availableParallelism() + 4, sequence: { groupOrder: 2 } };

export default defineConfig({
  test: {
    setupFiles: ['dev/testing/cases.ts'],
    // For a test that never ends: on a busy machine one that does may take a minute.
    testTimeout: 300_000,
    hookTimeout: 300_000,
    projects: [
      { name: 'unit', ...roomy, ...computing, exclude: [...exclude, ...isolated, ...systems, ...processes] },
      { name: 'isolated', ...waiting, include: isolated, exclude },
      { name: 'processes', ...lean, ...waiting, include: processes, exclude: [...exclude, ...isolated, ...systems] },
      { name: 'systems', ...lean, ...waiting, include: systems, exclude },
    ].map((test) => ({ extends: true, test })),
  },
});
