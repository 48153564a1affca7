/** The part of the runtimes' contract that concerns verdicts: each check that a target declares fails, or is listed as skipped. */

import { once } from 'node:events';
import { createServer } from 'node:net';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { temporaryFolder } from '../cli/testing/ftest.ts';
import { sampled } from '../dev/testing/cases.ts';
import { defineCluster, defineStack, defineStateMachine, defineTarget, Outbox, run } from '../index.ts';
import { hasSupervisor } from './sim/linux/testing/machines.ts';
import { whyNoDocker } from './testing/docker.ts';
import { whyNoNamespaces } from './testing/namespaces.ts';
import { machineNode } from './testing/tiny-register.ts';

const stateFolder = temporaryFolder();
const never = {
  name: 'never',
  summary: 'It never holds.',
  source: '',
  monitor: () => ({ observe: () => 'it is broken' }),
};
const failedAssertion = JSON.stringify({
  antithesis_assert: { message: 'never', assert_type: 'always', hit: true, condition: false },
});

const resultsOf = async (options) => (await run({ nodes: 2, timeLimitMs: 200, seed: 1, ...options })).results;
const skippedIn = ({ skippedChecks = [] }) => skippedChecks.map(({ check }) => check);
const failedIn = ({ checkers }) => Object.keys(checkers).filter((name) => checkers[name].valid === false);

/** A set in the clients' memory. If it `diverges`, every node but the first lacks an element. */
function replicatedSet({ diverges }) {
  let elements = [];
  return {
    name: 'broken',
    defaultWorkload: 'set',
    guarantees: [{ property: 'convergence', under: 'all' }],
    invariants: [never],
    async setUp() {
      elements = [];
    },
    settled: async () => true,
    clients: {
      set: ({ endpoint, prefix: _ }) => ({
        async invoke({ f, value }) {
          if (f === 'add') elements.push(value);
          return {
            type: 'ok',
            value: f === 'add' ? value : elements.slice(diverges && endpoint.node !== 'n1' ? 1 : 0),
          };
        },
        close() {},
      }),
    },
  };
}

const serverWith = (fields, code = '') =>
  defineTarget({
    clientPorts: [8080],
    raftTerms: true,
    plan: ({ ports }) => ({
      image: machineNode,
      command: [
        'node',
        '-e',
        `require('node:net').createServer((s) => s.on('error', () => {})).listen(${ports[8080]}); ${code}`,
      ],
    }),
    ...fields,
  });

const realRuntimes = [
  { runtime: 'process' },
  { runtime: 'namespace', missing: whyNoNamespaces },
  { runtime: 'docker', missing: whyNoDocker },
];
const simulators = [{ runtime: 'sim' }, { runtime: 'sim', supervised: true, missing: !hasSupervisor }];

const serverTests = {
  async 'fails by its terms, its digests, and its assertions'(options) {
    const polls = { n1: 0, n2: 0 };
    const set = replicatedSet({ diverges: false });
    const fields = {
      ...set,
      setUp: () => set.setUp().then(() => void Object.assign(polls, { n1: 0, n2: 0 })),
      async status({ node }) {
        polls[node]++;
        return { role: 'leader', term: 1, primary: true };
      },
      settled: async () => polls.n1 > 2 && polls.n2 > 2,
      digests: async (endpoints) => endpoints.map(({ node }) => ({ node, position: 'the end', digest: node })),
    };
    const target = serverWith(fields, `console.error(${JSON.stringify(failedAssertion)})`);
    const results = await resultsOf({ target, ...options });
    expect(failedIn(results).sort()).toEqual(['assertions', 'convergence', 'invariants']);
    expect(results.brokenInvariants).toMatchObject([{ name: 'election-safety' }]);
    expect(skippedIn(results)).toEqual(['invariants']);
  },

  async 'fails by its final reads, and lists the checks that had no data'(options) {
    const fail = () => Promise.reject(new Error('no such route'));
    const target = serverWith({ ...replicatedSet({ diverges: true }), status: fail, digests: fail });
    const results = await resultsOf({ target, ...options });
    expect(failedIn(results)).toEqual(expect.arrayContaining(['set', 'convergence']));
    expect(skippedIn(results)).toEqual(['invariants', 'raftTerms', 'digests']);
    expect(results.warnings.join()).toContain('no such route');
  },

  async 'is not valid if it never settles'(options) {
    const target = serverWith({ ...replicatedSet({ diverges: false }), settled: async () => false });
    expect(failedIn(await resultsOf({ target, settleTimeoutMs: 500, ...options }))).toContain('recovery');
  },
};

for (const { missing, ...options } of [...simulators, ...realRuntimes])
  describe.skipIf(missing)(`a server in ${options.supervised ? 'the supervisor' : options.runtime}`, () => {
    const all = Object.entries(serverTests);
    // Containers are slow to start, and share the code of these checks with namespaces.
    test.each(options.runtime === 'docker' ? sampled(all, 1) : all)('%s', (_, body) => body(options));
  });

test('digests at different positions are listed as skipped, and fail if they must be equal', async () => {
  const digests = async (endpoints) => endpoints.map(({ node }) => ({ node, position: node, digest: node }));
  const target = serverWith({ ...replicatedSet({ diverges: false }), digests });
  expect(skippedIn(await resultsOf({ target, runtime: 'sim' }))).toContain('digests');
  const declared = serverWith({ ...replicatedSet({ diverges: false }), digests, equalPositions: true });
  expect(failedIn(await resultsOf({ target: declared, runtime: 'sim' }))).toEqual(['convergence']);
});

describe('an exit after a disk fault', () => {
  const write = "require('node:fs').writeFileSync('/tmp/journal', 'entry', { flush: true })";
  async function nodesAfter(fault, code) {
    const target = serverWith(replicatedSet({ diverges: false }), `setTimeout(() => ${code}, 2000)`);
    const faults = [`at 0.1 s ${fault}`, 'at 0.5 s start n1', 'at 3 s restore-disks'];
    const schedule = { file: 'faults.yaml', options: [], faults };
    const options = { runtime: 'sim', nodes: 1, rate: 1, concurrency: 1, timeLimitMs: 4000, settleTimeoutMs: 500 };
    return (await resultsOf({ target, schedule, ...options })).checkers.nodes;
  }
  const errors = ['enospc n1', 'eio n1 100%', 'failed-fsync n1'];

  test.each([...errors, 'misdirect n1', 'torn-write n1'])('fails if %s had no effect', async (fault) => {
    expect(await nodesAfter(fault, 'null.field')).toMatchObject({ valid: false });
  });

  test.each(errors)('is counted if %s has caused an error', async (fault) => {
    expect(await nodesAfter(fault, write)).toEqual({ valid: true, excusedExits: 1 });
  });
});

test('an existing cluster fails by its final reads', async () => {
  vi.stubEnv('XDG_STATE_HOME', stateFolder);
  const servers = [1, 2].map(() => createServer((socket) => socket.on('error', () => {})).listen(0, '127.0.0.1'));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    for (const server of servers) server.close();
  });
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const nodes = servers.map((server) => `127.0.0.1:${server.address().port}`);
  const target = defineCluster({
    ...replicatedSet({ diverges: true }),
    nodes,
    faults: {},
    disposable: true,
    removeData() {},
  });
  const results = await resultsOf({ target });
  expect(failedIn(results)).toEqual(expect.arrayContaining(['set', 'convergence']));
  expect(skippedIn(results)).toEqual(['invariants']);
});

test.for([
  ['raftTerms', true],
  ['digests', async () => []],
])('existing clusters and stacks refuse %s', ([field, value]) => {
  const fields = { ...replicatedSet({ diverges: false }), [field]: value };
  expect(() => defineCluster({ ...fields, faults: {}, nodes: ['127.0.0.1:1'] })).toThrow(field);
  expect(() => defineStack({ ...fields, compose: 'compose.yml' })).toThrow(field);
});

describe('a state machine', () => {
  /** An echo service whose second node is silent for the first 20 seconds. */
  const broken = defineStateMachine({
    name: 'broken',
    services: ['echo'],
    defaultWorkload: 'echo',
    invariants: [never],
    servesMajority: { afterMs: 1000 },
    create: ({ id }) => ({ id, out: new Outbox() }),
    describe: () => ({ role: 'node', primary: false, term: 0, unfinished: 1 }),
    step(node, { type, message, nowMs }) {
      node.startMs ??= nowMs;
      if (type === 'message' && (node.id !== 'n2' || nowMs > node.startMs + 20_000))
        node.out.send(message.src, { ...message.body, type: 'echo_ok', in_reply_to: message.body.msg_id });
      return node.out.take();
    },
  });

  test.for([
    [[], ['availability', 'invariants', 'recovery']],
    [['any-order'], ['invariants', 'recovery']],
  ])('in the simulator with the nemeses %j fails %j', async ([nemesis, failed]) => {
    const results = await resultsOf({ target: broken, nemesis, timeLimitMs: 30_000 });
    expect(failedIn(results)).toEqual(expect.arrayContaining(failed));
    expect(results.checkers.recovery.reason).toContain('unfinished');
  });

  for (const { runtime, missing } of realRuntimes)
    test.skipIf(missing)(`in ${runtime} lists the simulator's checks as skipped`, async () => {
      const results = await resultsOf({ target: 'raft', nodes: 1, runtime });
      expect(skippedIn(results)).toEqual(['invariants', 'servesMajority', 'unfinished']);
    });
});
