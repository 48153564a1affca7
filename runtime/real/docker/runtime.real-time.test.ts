/**
 * Tests what is specific to the Docker runtime: kernel faults, unprivileged containers, losing the daemon, and cleanup.
 * If Docker is unavailable, the tests are skipped with a line on stderr.
 */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { expectValid } from '../../../dev/testing/verdicts.ts';
import { raft } from '../../../targets/reference/raft/system.ts';
import { runLabel } from '../../os/labels.ts';
import { type Bundle, bundle } from '../../testing/bundle.ts';
import { runsOf, whyNoDocker } from '../../testing/docker.ts';
import { tag } from '../../testing/puppet.ts';
import { runUntil } from '../../testing/run-until.ts';
import {
  begin,
  inject,
  perform,
  recall,
  recallUntil,
  runScript,
  type Script,
  Stage,
  wait,
} from '../../testing/script.ts';
import { connectEngine } from './engine.ts';
import { ensureImageOf } from './image-sources.ts';
import { ensureNodeImage, nodeBinary } from './images.ts';
import { belongsToRun, remove } from './leftovers.ts';
import { dockerRuntime } from './runtime.ts';

if (whyNoDocker !== undefined) process.stderr.write(`tests of the Docker runtime are skipped: ${whyNoDocker}\n`);

const link = (from: string, to: string) => ({ from, to });

describe.skipIf(whyNoDocker !== undefined)('in containers', () => {
  let puppets: Bundle;
  let docker: Docker;
  beforeAll(async () => {
    puppets = await bundle('runtime/testing/puppet-node.ts');
    docker = (await connectEngine()).docker;
  });
  afterAll(() => puppets.remove());

  const puppetRuntime = () => dockerRuntime({ program: puppets.path });

  const ownRuns = () => runsOf((pid) => pid === process.pid);

  /** Returns the containers of this process's runs. */
  async function ownContainers(): Promise<readonly Docker.ContainerInspectInfo[]> {
    const label = [...(await ownRuns())].map((run) => `${runLabel}=${run}`);
    const list = await docker.listContainers({ all: true, filters: { label } });
    return Promise.all(list.map(({ Id }) => docker.getContainer(Id).inspect()));
  }

  /** Makes the next cleanup fail when it lists the volumes. */
  function failNextCleanup(): void {
    const listVolumes = vi.spyOn(Object.getPrototypeOf(docker), 'listVolumes');
    listVolumes.mockRejectedValueOnce(new Error('too busy'));
    onTestFinished(() => listVolumes.mockRestore());
  }

  /** Lets a script wait for a promise. */
  function* until<Result>(promise: Promise<Result>): Script<Result> {
    let settled: { readonly result: Result } | undefined;
    let failure: unknown;
    promise.then(
      (result) => {
        settled = { result };
      },
      (error: unknown) => {
        failure = error;
      },
    );
    while (settled === undefined) {
      if (failure !== undefined) throw failure;
      yield* wait(20);
    }
    return settled.result;
  }

  test('Raft is linearizable and recovers under partitions, kills, and pauses', async () => {
    const program = await bundle('cli/node.ts');
    const nemesis = ['partition', 'kill', 'pause'];
    const { valid, checkers } = await runUntil(raft, {
      runtime: () => dockerRuntime({ program: program.path }),
      spec: { runtime: 'docker', nemesis, opTimeoutMs: 1000 },
      until: (seen) => seen.served && seen.faults(...nemesis),
    });
    await program.remove();
    expectValid({ valid, checkers });
  });

  test('state machines run in a custom image, regardless of its entrypoint and user', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'ftest-dockerfile-'));
    const dockerfile = join(folder, 'Dockerfile');
    const words = 'ENV PATH=/elsewhere:/bin\nUSER 1000\nENTRYPOINT ["/none"]\nCMD ["none"]\n';
    await writeFile(dockerfile, `FROM ${await ensureNodeImage(docker)}\n${words}`);
    const { name: image } = await ensureImageOf(docker, { dockerfile }, () => {});
    const program = await bundle('cli/node.ts');
    const runtime = () => dockerRuntime({ program: program.path });
    for (const options of [{ image }, { dockerfile }]) {
      const { stats } = await runUntil(raft, { runtime, spec: { runtime: 'docker', nodes: 1, options } });
      expect(stats.ok).toBeGreaterThan(0);
    }
    await program.remove();
    await docker.getImage(image).remove();
    await rm(folder, { recursive: true });
  });

  /** Shared by the next three tests. The last of them ends the run. */
  let stage: Stage;

  test('no container is privileged, mounts the socket, or listens beyond 127.0.0.1, and only pods can change the network', async () => {
    let inspected: readonly Docker.ContainerInspectInfo[] = [];
    stage = new Stage(await puppetRuntime(), 2);
    await stage.play(function* () {
      inspected = yield* until(ownContainers());
      const ports = inspected.flatMap(({ NetworkSettings }) =>
        Object.values(NetworkSettings.Ports ?? {}).flatMap((bindings) => bindings ?? []),
      );
      expect(ports).toHaveLength(2);
      const listening = yield* until(listeningSockets());
      for (const { HostIp, HostPort } of ports) {
        expect(HostIp).toBe('127.0.0.1');
        expect(listening.get(Number(HostPort))).toEqual(['0100007F']);
      }
    });
    const pods = inspected.filter(({ Name }) => Name.endsWith('-pod'));
    expect([pods.length, inspected.length]).toEqual([2, 4]);
    for (const { Name, HostConfig, Mounts, State } of inspected) {
      expect(State.Running, Name).toBe(true);
      expect(HostConfig.Privileged, Name).toBe(false);
      expect(HostConfig.CapDrop, Name).toEqual(['ALL']);
      const added = (HostConfig.CapAdd ?? []).map((name: string) => name.replace('CAP_', ''));
      expect(added, Name).toEqual(Name.endsWith('-pod') ? ['NET_ADMIN'] : []);
      expect(HostConfig.SecurityOpt, Name).toContain('no-new-privileges');
      expect(HostConfig.Devices ?? [], Name).toEqual([]);
      expect([HostConfig.PidMode, HostConfig.IpcMode, HostConfig.UsernsMode], Name).not.toContain('host');
      expect(HostConfig.NetworkMode, Name).not.toBe('host');
      expect(
        Mounts.map(({ Type, Destination }) => [Type, Destination]),
        Name,
      ).toEqual(Name.endsWith('-pod') ? [] : [['volume', '/data']]);
    }
  });

  test('a partition survives a restart, and loss, rate limits, and delays can be injected and healed', async () => {
    await stage.play(function* () {
      yield* inject({ f: 'partition', shape: 'one', direction: 'both', cut: [link('n1', 'n2'), link('n2', 'n1')] });
      yield* inject({ f: 'kill', nodes: ['n2'] });
      yield* inject({ f: 'start', nodes: ['n2'] });
      yield* perform('n1', { effects: [tag('n2', 'cut')] });
      yield* wait(2500);
      yield* inject({ f: 'heal' });
      yield* inject({ f: 'loss', links: [link('n1', 'n2')], percent: 20 });
      yield* inject({ f: 'rate', links: [link('n1', 'n2')], bitsPerSecond: 1_000_000 });
      yield* inject({ f: 'restore-packets' });
      yield* inject({ f: 'delay', links: [link('n1', 'n2')], timeMs: 300, jitterMs: 0 });
      const before = yield* recall('n2');
      yield* perform('n1', { effects: [tag('n2', 'late')] });
      const after = yield* recallUntil('n2', ({ received }) => received.includes('n1 late'));
      expect(after.nowMs - before.nowMs).toBeGreaterThanOrEqual(299);
      yield* inject({ f: 'restore-packets' });
      yield* perform('n1', { effects: [tag('n2', 'again')] });
      const { received } = yield* recallUntil('n2', (memory) => memory.received.includes('n1 again'));
      expect(received).toEqual(['n1 late', 'n1 again']);
    });
  });

  test("a crash ends the run and reports the end of the node's log", async () => {
    const run = stage.play(function* () {
      yield* begin('n2', 'crash');
      yield* wait(200_000);
    });
    await expect(run).rejects.toThrow(/^n2 .*code 1.*\nError: the puppet crashed on request/);
    expect(await ownRuns()).toEqual(new Set());
  });

  test('a failed cleanup before or after a run is reported but does not fail the run', async () => {
    failNextCleanup();
    const Image = await ensureNodeImage(docker);
    const Cmd = [nodeBinary, '-e', 'setInterval(() => {}, 1000)'];
    let stranger: Docker.Container | undefined;
    const words: string[] = [];
    const announce = (said: string): void => {
      words.push(said);
    };
    await runScript(await dockerRuntime({ program: puppets.path, announce }), 1, function* () {
      const [run] = yield* until(ownRuns());
      // Attach an unrelated container, because Docker does not remove a network that is in use.
      const HostConfig = { NetworkMode: `ftest-${run}-net` };
      stranger = yield* until(docker.createContainer({ Image, Cmd, HostConfig }));
      yield* until(stranger.start());
    });
    await stranger?.remove({ force: true });
    for (const run of await ownRuns()) await remove(docker, belongsToRun(run));
    // The suggested command may have a prefix such as npx.
    expect(words).toEqual([
      expect.stringMatching(/earlier runs.*ftest clean .*too busy/),
      expect.stringMatching(/ftest clean --run \w+ .*active endpoints/),
    ]);
  });

  test('an unsupported fault is refused with its reason, even if the cleanup fails too', async () => {
    const runtime = await puppetRuntime();
    expect(runtime.refuses('corrupt')).toContain('TCP');
    expect(runtime.refuses('partition')).toBeUndefined();
    const run = runScript(runtime, 1, function* () {
      failNextCleanup();
      yield* inject({ f: 'ignored-fsync', nodes: ['n1'] });
    });
    await expect(run).rejects.toThrow('ignored-fsync');
    const left = await ownRuns();
    for (const each of left) await remove(docker, belongsToRun(each));
    expect(left.size).toBe(1);
  });

  test('a kept run stays up and prints how to inspect it', async () => {
    let words = '';
    const kept = (said: string): void => {
      words = said;
    };
    await runScript(await dockerRuntime({ program: puppets.path, kept }), 1, function* () {});
    const containers = await ownContainers();
    // Clean up before asserting, because nothing else removes a kept run.
    for (const run of await ownRuns()) await remove(docker, belongsToRun(run));
    expect(containers.map(({ State }) => State.Running)).toEqual([true, true]);
    for (const { Name } of containers) expect(words).toContain(`docker exec -it ${Name.slice(1)}`);
    expect(await ownRuns()).toEqual(new Set());
  });

  test('losing Docker during a run gives a clear error, and the leftovers can be removed', async () => {
    const proxy = new SocketProxy();
    vi.stubEnv('DOCKER_HOST', await proxy.listen());
    const runtime = await puppetRuntime();
    vi.unstubAllEnvs();
    const run = runScript(runtime, 1, function* () {
      proxy.die();
      yield* perform('n1', { effects: [], reply: 'never' });
    });
    await expect(run).rejects.toThrow(/^Docker stopped responding/);
    const left = await ownRuns();
    expect(left.size).toBe(1);
    for (const each of left) await remove(docker, belongsToRun(each));
    expect(await ownRuns()).toEqual(new Set());
  });
});

test('an unreachable Docker is reported before anything starts', async () => {
  vi.stubEnv('DOCKER_HOST', 'unix:///nonexistent/docker.sock');
  await expect(dockerRuntime({ program: 'none' })).rejects.toThrow(/Docker.*ENOENT \/nonexistent\/docker\.sock/);
  vi.unstubAllEnvs();
});

/** Returns the local addresses of each listening port, in the kernel's hexadecimal notation. */
async function listeningSockets(): Promise<ReadonlyMap<number, readonly string[]>> {
  const listening = '0A';
  const sockets = new Map<number, string[]>();
  for (const file of ['/proc/net/tcp', '/proc/net/tcp6']) {
    for (const line of (await readFile(file, 'utf8')).split('\n').slice(1)) {
      const [, local, , state] = line.trim().split(/\s+/);
      if (state !== listening) continue;
      const [address, port] = (local as string).split(':') as [string, string];
      const number = Number.parseInt(port, 16);
      sockets.set(number, [...(sockets.get(number) ?? []), address]);
    }
  }
  return sockets;
}

/** A proxy for Docker's socket that can simulate the daemon's death. */
class SocketProxy {
  readonly #sockets = new Set<Socket>();
  #server: Server | undefined;

  /** Starts the proxy and returns the value for DOCKER_HOST. */
  async listen(): Promise<string> {
    const path = join(tmpdir(), `ftest-docker-${process.pid}.sock`);
    const server = createServer({ allowHalfOpen: true }, (from) => {
      const to = connect({ path: '/var/run/docker.sock', allowHalfOpen: true });
      from.pipe(to).pipe(from);
      for (const socket of [from, to]) this.#sockets.add(socket.on('error', () => {}));
    });
    this.#server = server;
    await new Promise<void>((resolve) => server.listen(path, resolve));
    return `unix://${path}`;
  }

  die(): void {
    this.#server?.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}
