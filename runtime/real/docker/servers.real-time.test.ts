/**
 * Tests third-party systems in containers, using a tiny register that runs on the host's node binary. The tests are
 * skipped if Docker is unavailable, which runtime.test.ts reports.
 */

import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { isThorough } from '../../../dev/testing/cases.ts';
import { mentioning } from '../../../dev/testing/error-with.ts';
import { expectValid } from '../../../dev/testing/verdicts.ts';
import type { Runtime } from '../../../harness/run/interfaces.ts';
import type { TestSpec } from '../../../harness/spec/spec.ts';
import type { ServerDefinition } from '../../../harness/systems/server-definition.ts';
import { withKind } from '../../../harness/systems/target-kind.ts';
import { findLibfaketime } from '../../installed.ts';
import { runLabel } from '../../os/labels.ts';
import { type Bundle, bundle } from '../../testing/bundle.ts';
import { runsOf, whyNoDocker } from '../../testing/docker.ts';
import { type RealRun, runUntil, type Seen } from '../../testing/run-until.ts';
import { machineNode, programWith, tinyRegister } from '../../testing/tiny-register.ts';
import { connectEngine } from './engine.ts';
import { ensureImageOf } from './image-sources.ts';
import { dockerRuntime } from './runtime.ts';

let proxies: Bundle;
let opened: Promise<Runtime> | undefined;
/** The tests share one runtime, because opening it probes the kernel. */
const runtime = (): Promise<Runtime> => {
  opened ??= dockerRuntime({ program: 'none', proxyProgram: proxies.path });
  return opened;
};

/** Plan fields that make the nodes log to a file, which the runtime follows. */
const logging = { environment: { LOG: '/data/node.log' }, logFiles: ['/data/node.log'] };

const run = (system: ServerDefinition, spec: Partial<TestSpec> = {}, more: Partial<RealRun> = {}) =>
  runUntil(system, { runtime, spec: { runtime: 'docker', nodes: 2, ...spec }, ...more });

const ownRuns = () => runsOf((pid) => pid === process.pid);
const mode = (name: string) => ({ 'target-option': `mode=${name}` });

describe.skipIf(whyNoDocker !== undefined)('a third-party system', () => {
  let docker: Docker;
  let folder: string;
  beforeAll(async () => {
    docker = (await connectEngine()).docker;
    folder = await mkdtemp(join(tmpdir(), 'ftest-system-'));
    proxies = await bundle('cli/proxy.ts');
  });
  afterAll(async () => {
    await proxies.remove();
    await rm(folder, { recursive: true });
  });
  afterEach(async () => expect(await ownRuns()).toEqual(new Set()));

  async function ownContainers(): Promise<readonly Docker.ContainerInspectInfo[]> {
    const label = [...(await ownRuns())].map((each) => `${runLabel}=${each}`);
    const list = await docker.listContainers({ all: true, filters: { label } });
    return Promise.all(list.map(({ Id }) => docker.getContainer(Id).inspect()));
  }

  test.skipIf(findLibfaketime() === undefined || !isThorough)(
    'is linearizable under clock faults and kills',
    async () => {
      const { checkers, valid } = await run(
        tinyRegister({}, { clock: 'libfaketime' }),
        { nemesis: ['clock', 'kill'] },
        { until: (seen) => seen.served && seen.faults('kill') && (seen.faults('bump') || seen.faults('drift')) },
      );
      expectValid({ valid, checkers });
    },
  );

  /** Whether a read returned null for a key that had already been written. */
  const hasForgotten = ({ ops }: Seen): boolean => {
    const written = new Set<unknown>();
    const asked = new Map<unknown, boolean>();
    return ops.some(({ type, f, key, value, process }) => {
      if (type === 'invoke') asked.set(process, f === 'read' && written.has(key));
      if (type === 'ok' && f === 'write') written.add(key);
      return type === 'ok' && value === null && asked.get(process) === true;
    });
  };

  test('is invalid if it loses acknowledged writes in a kill', async () => {
    const { checkers } = await run(
      // A user other than root must be able to write to the volume.
      tinyRegister({}, { user: '1000:1000' }),
      // With one node, every kill hits the node that has the data.
      { nodes: 1, nemesis: ['kill'], nemesisIntervalMs: 500, options: mode('forgetful') },
      { until: hasForgotten },
    );
    expect(checkers.linearizable).toMatchObject({ valid: false });
    expect(checkers.nodes).toEqual({ valid: true });
  });

  test('is invalid if a node crashes, but the run continues and the heal restarts the node', async () => {
    const ended = 'n2: n2 exited with code 3';
    const { checkers, nodeChanges, valid, seen } = await run(
      tinyRegister(),
      { nemesis: ['kill'], nemesisIntervalMs: 3_600_000, options: mode('mortal') },
      { until: ({ logs }) => logs.includes(ended) },
    );
    expect(valid).toBe(false);
    const { reason } = checkers.nodes as { reason: string };
    expect(reason).toEqual(mentioning('n2', 'code 3', 'enough'));
    expect(checkers.nodes).toMatchObject({ exits: [{ node: 'n2', code: 3 }] });
    expect(checkers.linearizable).toMatchObject({ valid: true });
    expect(checkers.recovery).toMatchObject({ valid: true });
    expect(nodeChanges).toContainEqual(expect.objectContaining({ node: 'n2', role: 'down' }));
    expect(seen.logs).toContain(ended);
  });

  test('reports the end of the log if a node fails to start', async () => {
    await expect(run(tinyRegister(), { nodes: 1, options: mode('broken') })).rejects.toThrow(
      /^n1 .*code 7.*\ncannot find my keys/,
    );
  });

  test('times out with the reason and the end of the log if a node never becomes ready', async () => {
    const now = performance.now.bind(performance);
    const twoMinutesOn = vi.spyOn(performance, 'now');
    const never = tinyRegister({
      async ready() {
        twoMinutesOn.mockImplementation(() => now() + 120_000);
        throw new Error('there is no leader');
      },
    });
    await expect(run(never, { nodes: 1 })).rejects.toThrow(/^n1 .*120 s.*there is no leader/);
    twoMinutesOn.mockRestore();
  });

  test('can be interrupted while it is not ready, which gives an unknown verdict', async () => {
    const controller = new AbortController();
    const never = tinyRegister({
      async ready() {
        controller.abort();
        return false;
      },
    });
    const { valid, interrupted, checkers, stats } = await run(never, { nodes: 1 }, { signal: controller.signal });
    expect({ valid, interrupted, ops: stats.invoke }).toEqual({ valid: 'unknown', interrupted: true, ops: 0 });
    expect(checkers.run).toEqual({ valid: 'unknown', reason: 'interrupted' });
  });

  test('can be interrupted during setup', async () => {
    const controller = new AbortController();
    const slow = tinyRegister({
      setUp() {
        controller.abort();
        return new Promise(() => {});
      },
    });
    const { valid, interrupted } = await run(slow, { nodes: 1 }, { signal: controller.signal });
    expect({ valid, interrupted }).toEqual({ valid: 'unknown', interrupted: true });
  });

  test('reports why its setup failed', async () => {
    const unwilling = tinyRegister({ setUp: () => Promise.reject(new Error('no room')) });
    await expect(run(unwilling, { nodes: 1 })).rejects.toThrow(/tiny-register.*no room$/);
  });

  const privilegesOf = ({ HostConfig }: Docker.ContainerInspectInfo) => ({
    add: HostConfig.CapAdd ?? [],
    drop: HostConfig.CapDrop ?? [],
    readOnly: HostConfig.ReadonlyRootfs,
  });

  test('runs host programs without privileges, and only pods can change the network', async () => {
    let inspected: readonly Docker.ContainerInspectInfo[] = [];
    const setUp = async (): Promise<void> => {
      inspected = await ownContainers();
    };
    const of = (ending: string) => inspected.filter(({ Name }) => Name.endsWith(ending));
    await run(tinyRegister({ setUp }, logging), { nodes: 1 });
    expect(inspected).toHaveLength(3);
    for (const container of inspected) checkIsolation(container);
    expect(of('-n1')).toHaveLength(1);
    for (const node of of('-n1')) {
      expect(privilegesOf(node)).toEqual({ add: [], drop: ['ALL'], readOnly: true });
      expect(node.Mounts.map(({ Type, Destination }) => [Type, Destination])).toEqual([['volume', '/data']]);
    }
    const readers = of('-logs');
    expect(readers).toHaveLength(1);
    for (const reader of readers) {
      expect(privilegesOf(reader)).toEqual({ add: ['DAC_READ_SEARCH'], drop: ['ALL'], readOnly: true });
      expect(reader.HostConfig.NetworkMode).toBe('none');
      expect(reader.Mounts.map(({ RW }) => RW)).toEqual([false]);
    }
  });

  test('is built once from a Dockerfile, honors .dockerignore, and has a writable root but no raw sockets', async () => {
    const { name: base } = await ensureImageOf(docker, machineNode, () => {});
    const words = `const there = (name) => require('fs').existsSync('/app/' + name);
      console.log('secrets: ' + ['secret', 'src/secret', 'src/open'].filter(there));`;
    await writeFile(join(folder, 'server.js'), programWith(words));
    // The unique content prevents a cached image, such as one from an aborted test, from being reused.
    await writeFile(join(folder, 'secret'), folder);
    await mkdir(join(folder, 'src'));
    for (const name of ['secret', 'open']) await writeFile(join(folder, 'src', name), name);
    await writeFile(join(folder, '.dockerignore'), 'secret\nsrc/secret\n');
    await writeFile(join(folder, 'Dockerfile'), `FROM ${base}\nCOPY . /app\nWORKDIR /app\nENTRYPOINT ["node"]\n`);
    const image = { dockerfile: join(folder, 'Dockerfile') };
    const said: string[] = [];
    const built = await ensureImageOf(docker, image, (words) => said.push(words));
    expect(await ensureImageOf(docker, image, (words) => said.push(words))).toEqual(built);
    expect(said).toHaveLength(1);
    expect(await ensureImageOf(docker, { ...machineNode, official: built.name }, () => {})).toMatchObject({
      name: built.name,
    });
    const command = ['server.js', 'n1', 'n1', 'sound'];
    let inspected: readonly Docker.ContainerInspectInfo[] = [];
    const setUp = async (): Promise<void> => {
      inspected = await ownContainers();
    };
    const { stats, seen } = await run(tinyRegister({ setUp }, { image, command }), { nodes: 1 }, { until: () => true });
    for (const container of inspected) checkIsolation(container);
    const node = inspected.filter(({ Name }) => Name.endsWith('-n1'));
    expect(node.map(privilegesOf)).toEqual([{ add: [], drop: ['NET_RAW'], readOnly: false }]);
    expect(seen.logs).toContain('n1: secrets: src/open');
    expect(stats.ok).toBeGreaterThan(0);
    await docker.getImage(built.name).remove();
  });

  /** Returns a client whose pulls fail without reaching the daemon. */
  const offline = () => Object.assign(Object.create(docker), { pull: () => Promise.reject(new Error('no such host')) });

  test('runs an installed server only if its version and layout are supported', async () => {
    const official = 'localhost:1/ftest-nowhere:1';
    const imageWith = (from: string, command = ['node', '--version'], layout: string[] = []) =>
      ensureImageOf(
        offline(),
        { ...machineNode, official, installation: { server: 'node', version: { command, from }, layout } },
        () => {},
      );
    expect(await imageWith('20')).toMatchObject({ isMachineImage: true, source: expect.stringMatching(/\/node$/) });
    // Each falls back to the official image, which cannot be pulled here.
    await expect(imageWith('999')).rejects.toThrow(/could not pull.*node is version .*999/);
    await expect(imageWith('20', undefined, ['/no/such'])).rejects.toThrow(/could not pull.*\/no\/such/);
    await expect(imageWith('20', ['sh', '-c', ':'])).rejects.toThrow(/could not pull.*does not run/);
  });

  test('reports an image that cannot be found', async () => {
    const imageOf = (source) => ensureImageOf(offline(), source, () => {});
    const image = 'localhost:1/ftest-nowhere:1';
    await expect(imageOf({ image })).rejects.toThrow(/localhost:1\/ftest-nowhere:1.*could not pull.*no such host/);
    const programs = [{ name: 'ftest-none', toHaveIt: 'write it' }];
    await expect(imageOf({ programs, official: image })).rejects.toThrow(/could not pull.*write it$/);
    const without = tinyRegister({}, { image: { programs: [{ name: 'ftest-none', debianPackage: 'none-server' }] } });
    await expect(run(without, { nodes: 1 })).rejects.toThrow(/apt-get install none-server.*--image/);
  });

  test('refuses the faults that it does not support', async () => {
    const { refuses } = await runtime();
    expect(refuses('bump')).toBeUndefined();
    expect(refuses('bump', withKind(tinyRegister()))).toContain('clock');
    expect(refuses('delay', withKind(tinyRegister()))).toBeUndefined();
    expect(refuses('delay', withKind(tinyRegister({ peerPorts: [] })))).toContain('peerPorts');
    expect(refuses('partition', withKind(tinyRegister()))).toBeUndefined();
    await expect(run(tinyRegister(), { nemesis: ['clock'] })).rejects.toThrow(/cannot inject.*bump/);
  });
});

/** Strips the prefix that Docker may add to the names of capabilities. */
const capabilities = (names: readonly string[] | undefined): readonly string[] =>
  (names ?? []).map((name) => name.replace('CAP_', ''));

/** Checks the isolation that every ftest container must have. */
function checkIsolation({ Name, HostConfig, NetworkSettings, Mounts }: Docker.ContainerInspectInfo): void {
  expect(HostConfig.Privileged, Name).toBe(false);
  expect(HostConfig.SecurityOpt, Name).toContain('no-new-privileges');
  expect(HostConfig.Devices ?? [], Name).toEqual([]);
  expect([HostConfig.PidMode, HostConfig.IpcMode, HostConfig.UsernsMode, HostConfig.NetworkMode], Name).not.toContain(
    'host',
  );
  expect(Mounts.every(({ Type }) => Type === 'volume')).toBe(true);
  const mayBreakNetwork = capabilities(HostConfig.CapAdd).includes('NET_ADMIN');
  expect(mayBreakNetwork, Name).toBe(Name.endsWith('-pod'));
  const bindings = Object.values(NetworkSettings.Ports ?? {}).flatMap((each) => each ?? []);
  expect(bindings.map(({ HostIp }) => HostIp)).toEqual(Name.endsWith('-pod') ? ['127.0.0.1'] : []);
}
