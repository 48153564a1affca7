/**
 * Tests faults on third-party systems, in containers and in namespaces. Scripted nemeses cover the faults that need
 * ftest's help inside the pods: clock faults, delays, and file damage.
 */
import { existsSync } from 'node:fs';
import { mkdir, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { sampled } from '../../dev/testing/cases.ts';
import { casesIf } from '../../dev/testing/outside.ts';
import { expectValid } from '../../dev/testing/verdicts.ts';
import { sequence } from '../../harness/generators/combinators.ts';
import type { Nemesis } from '../../harness/parts/test-parts.ts';
import type { Runtime } from '../../harness/run/interfaces.ts';
import type { Fault } from '../../harness/spec/fault.ts';
import type { Endpoint, ServerDefinition } from '../../harness/systems/server-definition.ts';
import { withKind } from '../../harness/systems/target-kind.ts';
import type { Op } from '../../history/op.ts';
import { inject } from '../../nemesis/fault-times.ts';
import { findLibfaketime } from '../installed.ts';
import { dockerRuntime } from '../real/docker/runtime.ts';
import { namespaceRuntime } from '../real/namespace/runtime.ts';
import { type Bundle, bundle } from '../testing/bundle.ts';
import { runsOf, whyNoDocker } from '../testing/docker.ts';
import { namespaceRunsOf, whyNoNamespaces } from '../testing/namespaces.ts';
import { runUntil, type Seen, when } from '../testing/run-until.ts';
import { machineNode, programWith, tinyRegister } from '../testing/tiny-register.ts';

interface Script {
  /** The faults to inject once some ops have succeeded. */
  readonly faults: readonly Fault[];
  /** The condition for healing the faults. */
  readonly until: (seen: Seen) => boolean;
  readonly heals: readonly Fault[];
  /** The condition for ending the run after the heal. */
  readonly healed?: () => boolean;
}

const subjects = [
  {
    name: 'namespace',
    open: (proxyProgram: string): Promise<Runtime> => namespaceRuntime({ program: 'none', proxyProgram }),
    left: () => namespaceRunsOf((pid) => pid === process.pid),
    missing: whyNoNamespaces,
  },
  {
    name: 'docker',
    open: (proxyProgram: string): Promise<Runtime> => dockerRuntime({ program: 'none', proxyProgram }),
    left: () => runsOf((pid) => pid === process.pid),
    missing: whyNoDocker,
  },
] as const;
const available = subjects.filter(({ missing }) => missing === undefined);
const present = casesIf(available.length > 0, 'a third-party system', () => sampled(available, 1));

describe.each(present)('a third-party system in the $name runtime', ({ name, open, left }) => {
  let proxyProgram: Bundle;
  let runtime: Runtime;
  beforeAll(async () => {
    proxyProgram = await bundle('cli/proxy.ts');
    runtime = await open(proxyProgram.path);
  });
  afterAll(() => proxyProgram.remove());
  afterEach(async () => expect(await left()).toEqual(new Set()));

  function run(system: ServerDefinition, { faults, until, heals, healed = () => true }: Script) {
    let served = false;
    const nemesis: Nemesis = {
      name: 'script',
      summary: 'Follows a script.',
      faults: [...faults, ...heals].map(({ f }) => f),
      create: () => ({
        generator: sequence(
          when(() => served),
          ...faults.map(inject),
        ),
        heal: sequence(...heals.map(inject), when(healed)),
      }),
    };
    return runUntil(system, {
      runtime: async () => runtime,
      spec: { runtime: name, nodes: 2 },
      nemesis,
      until(seen) {
        served ||= seen.served;
        return served && seen.faults(...faults.map(({ f }) => f)) && until(seen);
      },
    });
  }

  test('is linearizable and recovers under partitions, kills, pauses, and delays, and its logs are kept', async () => {
    const nemesis = ['partition', 'kill', 'pause', 'packet'];
    const roles = new Set<string>();
    const { status, ...usual } = tinyRegister(
      {},
      { environment: { LOG: '/data/node.log' }, logFiles: ['/data/node.log'] },
    );
    const system = {
      ...usual,
      status: async (...asked: Parameters<NonNullable<typeof status>>) => {
        const member = await status!(...asked);
        if (member.primary) roles.add(member.role);
        return member;
      },
    };
    const { checkers, valid, nodeChanges, seen } = await runUntil(system, {
      runtime: async () => runtime,
      spec: { runtime: name, nodes: 2, nemesis },
      until: (so) => roles.size > 0 && so.served && so.faults('partition', 'kill', 'pause', 'delay'),
    });
    expectValid({ valid, checkers });
    expect(checkers.nodes).toMatchObject({ valid: true });
    expect(nodeChanges).toContainEqual(expect.objectContaining({ node: 'n1', role: 'right', term: 1, primary: true }));
    expect(seen.logs).toContain('n2: listening');
    expect(seen.logs).toContain('n2: n2 has 0 keys');
  });

  test.skipIf(findLibfaketime() === undefined)('clocks jump, drift, and are reset', async () => {
    const { status, ...usual } = tinyRegister({}, { clock: 'libfaketime' });
    /** The roles that n2 has reported, without consecutive duplicates. */
    const said: string[] = [];
    const system: ServerDefinition = {
      ...usual,
      async status(endpoint, signal) {
        const member = await status!(endpoint, signal);
        if (endpoint.node === 'n2' && member.role !== said.at(-1)) said.push(member.role);
        return member;
      },
    };
    const { nodeChanges, faults, valid, checkers } = await run(system, {
      faults: [
        { f: 'bump', deltaMs: { n2: -3_600_000 } },
        { f: 'drift', partsPerMillion: { n1: 50_000 } },
      ],
      until: () => said.includes('skewed'),
      heals: [{ f: 'reset-clock' }],
      healed: () => said.at(-1) === 'right',
    });
    expectValid({ valid, checkers });
    expect(faults).toEqual({ bump: 1, drift: 1 });
    const roles = (node: string) => nodeChanges.filter((change) => change.node === node).map(({ role }) => role);
    expect(roles('n1')).not.toContain('skewed');
    expect(roles('n2').filter((role) => role !== 'up')).toEqual(['right', 'skewed', 'right']);
  });

  test('clock faults and delays are refused unless the target declares support for them', () => {
    const { refuses } = runtime;
    expect(refuses('bump', withKind(tinyRegister()))).toContain('libfaketime');
    if (findLibfaketime() !== undefined) {
      expect(refuses('drift', withKind(tinyRegister({}, { clock: 'libfaketime' })))).toBeUndefined();
    }
    expect(refuses('delay', withKind(tinyRegister()))).toBeUndefined();
    expect(refuses('delay', withKind(tinyRegister({ peerPorts: [] })))).toMatch(/peerPorts/);
  });

  test('delays slow the requests between nodes until packets are restored', async () => {
    /** Returns the latencies of n2's successful ops during the delay, in milliseconds. */
    const tookMs = (ops: readonly Op[]): readonly number[] => {
      const delayed = ops.findLastIndex(({ f }) => f === 'delay');
      const restoring = ops.findIndex(({ f }) => f === 'restore-packets');
      const during = ops.slice(delayed, restoring < 0 ? undefined : restoring);
      return during.flatMap((asked, i) => {
        if (delayed < 0 || asked.type !== 'invoke' || asked.node !== 'n2') return [];
        const done = during.slice(i + 1).find(({ process }) => process === asked.process);
        return done?.type === 'ok' ? [(done.time - asked.time) / 1e6] : [];
      });
    };
    const { seen, valid, checkers } = await run(tinyRegister(), {
      faults: [{ f: 'delay', links: [{ from: 'n2', to: 'n1' }], timeMs: 500, jitterMs: 0 }],
      until: ({ ops }) => tookMs(ops).length > 2,
      heals: [{ f: 'restore-packets' }],
    });
    expectValid({ valid, checkers });
    for (const ms of tookMs(seen.ops)) expect(ms).toBeGreaterThanOrEqual(499);
  });

  test('cluster-aware clients keep receiving ops while their own node is down', async () => {
    /** Counts n2's ops that succeeded while it was down. */
    const servedWhileDown = ({ ops }: Seen): number => {
      const killed = ops.findLastIndex(({ f }) => f === 'kill');
      const starting = ops.findIndex(({ f }) => f === 'start');
      const during = ops.slice(killed, starting < 0 ? undefined : starting);
      return during.filter((asked, i) => {
        const done = during.slice(i + 1).find(({ process }) => process === asked.process);
        return killed >= 0 && asked.type === 'invoke' && asked.node === 'n2' && done?.type === 'ok';
      }).length;
    };
    const { clients } = tinyRegister();
    const system = tinyRegister({
      clientRouting: 'cluster',
      clients: {
        register(setting) {
          const [first] = setting.endpoints;
          const { host, port } = setting.reach(`${first?.inside}:8080`);
          return clients.register!({ ...setting, endpoint: { ...first!, host, ports: { 8080: port } } });
        },
      },
    });
    const { valid, checkers } = await run(system, {
      faults: [{ f: 'kill', nodes: ['n2'] }],
      until: (seen) => servedWhileDown(seen) > 2,
      heals: [{ f: 'start', nodes: ['n2'] }],
    });
    expectValid({ valid, checkers });
  });

  test('nodes have the files of their image and plan, written before each start or only once', async () => {
    // A fixed path lets Docker reuse the image.
    const folder = join(tmpdir(), 'ftest-files-of-image');
    await rm(folder, { recursive: true, force: true });
    const lines = `const { appendFileSync: append, readFileSync: read } = require('node:fs');
      const files = ['/etc/ftest none/deep/a.conf', '/data/b.conf'];
      console.log(require('./lib/word.js'), ...files.map((file) => read(file, 'utf8')));
      for (const file of files) append(file, ' and more');`;
    await mkdir(join(folder, 'words'), { recursive: true });
    await writeFile(join(folder, 'words/word.js'), "module.exports = 'own:';");
    await symlink('words', join(folder, 'lib'));
    await writeFile(join(folder, 'server.cjs'), programWith(lines));
    const system = tinyRegister({
      plan: ({ id }) => ({
        image: { ...machineNode, files: [folder] },
        command: ['node', join(folder, 'server.cjs'), id, 'n1', 'sound'],
        volumes: ['/data'],
        files: { '/etc/ftest none/deep/a.conf': `it's ${id}`, '/data/b.conf': { text: 'first', once: true } },
      }),
    });
    const { seen, valid, checkers } = await run(system, {
      faults: [{ f: 'kill', nodes: ['n2'] }],
      until: () => true,
      heals: [{ f: 'start', nodes: ['n2'] }],
    });
    await rm(folder, { recursive: true });
    expectValid({ valid, checkers });
    expect(seen.logs.filter((line) => line.startsWith('n2: own'))).toEqual([
      "n2: own: it's n2 first",
      "n2: own: it's n2 first and more",
    ]);
    expect(existsSync('/etc/ftest none')).toBe(false);
  });

  test("an upgraded node uses the new version's plan and keeps its files", async () => {
    const lines = `const { appendFileSync: append, readFileSync: read } = require('node:fs');
      console.log(process.env.VERSION, read('/etc/ftest.conf', 'utf8'), read('/data/once', 'utf8'));
      append('/data/once', ' again');`;
    const system = tinyRegister({
      options: [{ name: 'version', values: ['1', '2'], summary: 'What it says that it is.' }],
      plan: ({ id, options: { version } }) => ({
        image: machineNode,
        command: ['node', '-e', programWith(lines), id, 'n1', 'sound'],
        volumes: ['/data'],
        environment: { VERSION: `version ${version}` },
        files: { '/etc/ftest.conf': `set for ${version}`, '/data/once': { text: 'begun', once: true } },
      }),
    });
    const { seen, valid, checkers } = await run(system, {
      faults: [{ f: 'upgrade', nodes: ['n2'], to: 'version=2' }],
      until: () => true,
      heals: [{ f: 'finish-upgrade' }],
    });
    expectValid({ valid, checkers });
    const said = seen.logs.filter((line) => line.includes('version'));
    expect(said.sort()).toEqual(
      ['n1', 'n2'].flatMap((node) => [
        `${node}: version 1 set for 1 begun`,
        `${node}: version 2 set for 2 begun again`,
      ]),
    );
  });

  test('a removed node is killed and rejoins as a new member, with retries until each change succeeds', async () => {
    const calls: string[] = [];
    const change = (what: string) => (node: Endpoint, members: readonly Endpoint[]) => {
      calls.push(`${what} ${node.node} beside ${members.map((member) => member.node).join()}`);
      if (calls.length === 1) throw new Error('there is no leader');
    };
    const lines = `console.log('joined', process.env.JOINED);`;
    const system = tinyRegister({
      membership: { remove: change('remove'), add: change('add') },
      plan: ({ id, joined, members }) => ({
        image: machineNode,
        command: ['node', '-e', programWith(lines), id, 'n1', 'sound'],
        volumes: ['/data'],
        environment: { JOINED: `${joined ?? 0}, ${members.length} nodes` },
      }),
    });
    const { seen, valid, checkers, nodeChanges } = await run(system, {
      faults: [{ f: 'remove', node: 'n2' }],
      until: () => calls.length === 2,
      heals: [{ f: 'start', nodes: ['n1', 'n2'] }, { f: 'add' }],
      healed: () => calls.length === 3,
    });
    expectValid({ valid, checkers });
    expect(calls).toEqual(['remove n2 beside n1', 'remove n2 beside n1', 'add n2 beside n1']);
    const said = seen.logs.filter((line) => /^n2: .*(?:joined|cannot)/.test(line));
    expect(said).toEqual([
      'n2: joined 0, 2 nodes',
      'n2: n2 cannot leave yet: there is no leader',
      'n2: joined 1, 2 nodes',
    ]);
    expect(nodeChanges).toContainEqual(expect.objectContaining({ node: 'n2', role: 'down' }));
  });

  test('a crash of one process stops the whole node and is a violation, even if the node restarts', async () => {
    const watcher = `const { existsSync, writeFileSync } = require('node:fs');
      require('node:http').get('http://127.0.0.1:8080/status', () => {}).on('error', () => {});
      console.log('watching');
      setInterval(() => {
        if (process.argv.at(-1) !== 'n2' || !existsSync('/data/used') || existsSync('/data/crashed')) return;
        writeFileSync('/data/crashed', '');
        process.exit(4);
      }, 100);`;
    const noteUse = `require('node:diagnostics_channel').subscribe('http.server.request.start', ({ request }) => {
      if (request.method === 'POST') require('node:fs').writeFileSync('/data/used', '');
    });`;
    const system = tinyRegister({
      plan: ({ id }) => ({
        image: machineNode,
        processes: {
          store: { command: ['node', '-e', programWith(noteUse), id, 'n1', 'sound'] },
          watcher: { command: ['node', '-e', watcher, id] },
        },
        volumes: ['/data'],
        restart: 'always',
      }),
    });
    const { seen, valid, checkers } = await run(system, {
      faults: [{ f: 'pause', nodes: ['n1'] }],
      until: ({ logs }) => logs.filter((line) => line === 'n2: store: listening').length === 2,
      heals: [
        { f: 'resume', nodes: ['n1'] },
        { f: 'kill', nodes: ['n1'] },
        { f: 'start', nodes: ['n1'] },
      ],
    });
    expect(valid).toBe(false);
    expect(checkers).toMatchObject({ linearizable: { valid: true }, recovery: { valid: true } });
    expect(checkers.nodes).toMatchObject({ valid: false, exits: [{ node: 'n2', code: 4 }] });
    expect(seen.logs).toContainEqual(expect.stringMatching(/^n2: watcher .*code 4/));
    expect(seen.logs.filter((line) => line === 'n1: watcher: watching')).toHaveLength(2);
  });

  test('one process can be killed or paused and then recover while the others keep running, and a stop reaches all', async () => {
    const exitAfter = (ms) =>
      `process.on('SIGTERM', () => setTimeout(() => process.exit(console.log('stopped')), ${ms}));`;
    const watcher = "console.log('watching'); setInterval(() => console.log('still watching'), 100);";
    const system = tinyRegister({
      plan: ({ id }) => ({
        image: machineNode,
        processes: {
          store: { command: ['node', '-e', exitAfter(0) + programWith(''), id, 'n1', 'sound'] },
          watcher: { command: ['node', '-e', exitAfter(200) + watcher] },
        },
        volumes: ['/data'],
      }),
    });
    /** The number of lines that n2's watcher had logged when its store was killed. */
    let saidBefore: number | undefined;
    const looks = (logs: readonly string[]) => logs.filter((line) => line === 'n2: watcher: still watching').length;
    const { seen, valid, checkers, faults } = await run(system, {
      faults: [
        { f: 'pause-process', nodes: ['n1'], process: 'watcher' },
        { f: 'kill-process', nodes: ['n2'], process: 'store' },
      ],
      until({ logs }) {
        saidBefore ??= looks(logs);
        return looks(logs) > saidBefore + 3;
      },
      heals: [
        { f: 'start-process' },
        { f: 'resume-process' },
        { f: 'stop', nodes: ['n2'], waitMs: 60_000 },
        { f: 'start', nodes: ['n2'] },
      ],
    });
    expectValid({ valid, checkers });
    expect(checkers.nodes).toMatchObject({ valid: true });
    expect(faults).toEqual({ 'pause-process': 1, 'kill-process': 1, stop: 1 });
    expect(seen.logs).toEqual(expect.arrayContaining(['n2: store: stopped', 'n2: watcher: stopped']));
    const beforeStop = seen.logs.slice(0, seen.logs.indexOf('n2: store: stopped'));
    const count = (line: string) => beforeStop.filter((each) => each === line).length;
    expect(count('n2: store: listening')).toBe(2);
    expect(count('n1: store: listening')).toBe(1);
    expect(count('n2: watcher: watching')).toBe(1);
    const refused = seen.ops.filter(
      ({ node, type, error }) => node === 'n2' && type !== 'invoke' && error !== undefined,
    );
    expect(refused.length).toBeGreaterThan(0);
  });

  test('nodes are planned by role, and only roles that serve clients receive ops', async () => {
    const watcher = `require('node:http').createServer().listen(8080, () => console.log(process.argv.slice(1).join(' ')));`;
    const { clients } = tinyRegister();
    const roles = new Set<unknown>();
    const system = tinyRegister({
      roles: { store: { nodes: 1 }, watcher: { nodes: 1, clients: false } },
      status: ({ node, role }) => Promise.resolve({ role: role!, term: 0, primary: node === 'store1' }),
      plan: ({ id, role, members }) => ({
        image: machineNode,
        command:
          role === 'store'
            ? ['node', '-e', programWith(''), id, 'store1', 'sound']
            : ['node', '-e', watcher, ...members.map((member) => `${member.id}:${member.role}`)],
        volumes: ['/data'],
      }),
      clients: {
        register(setting) {
          for (const { role } of setting.endpoints) roles.add(role);
          return clients.register!(setting);
        },
      },
    });
    const { seen, valid, checkers, nodeChanges } = await run(system, {
      faults: [{ f: 'kill', nodes: ['watcher1'] }],
      until: () => true,
      heals: [{ f: 'start', nodes: ['watcher1'] }],
    });
    expectValid({ valid, checkers });
    expect(seen.logs).toContain('watcher1: store1:store store2:store watcher1:watcher');
    expect(roles).toEqual(new Set(['store', 'watcher']));
    const asked = seen.ops.flatMap(({ node }) => node ?? []);
    expect(new Set(asked)).toEqual(new Set(['store1', 'store2']));
    expect(nodeChanges).toContainEqual(expect.objectContaining({ node: 'watcher1', role: 'watcher' }));
  });

  test('file damage that keeps a node down is a known limitation and does not count as a crash', async () => {
    const { checkers, faults, expected, seen } = await run(tinyRegister({ recoveryMs: 1000 }), {
      faults: [
        { f: 'kill', nodes: ['n1'] },
        { f: 'truncate', nodes: ['n1', 'n2'], dropBytes: 3, seed: 1 },
      ],
      until: () => true,
      heals: [{ f: 'start', nodes: ['n1', 'n2'] }],
    });
    expect(faults).toEqual({ kill: 1, truncate: 1 });
    const done = seen.ops.findLast(({ f }) => f === 'truncate')?.value;
    expect(done).toMatchObject({ nodes: ['n1'], damaged: [{ node: 'n1', path: '/data/values', droppedBytes: 3 }] });
    expect(checkers.nodes).toMatchObject({ valid: true });
    expect(checkers.recovery).toMatchObject({ valid: false });
    expect(expected).toBe('limit');
  });
});
