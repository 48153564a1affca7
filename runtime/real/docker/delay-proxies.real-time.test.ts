import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import type { Link } from '../../../harness/spec/fault.ts';
import { newRunLabels, runLabel } from '../../os/labels.ts';
import { Network } from '../../pods/network.ts';
import { DelayProxies } from '../../servers/delay-proxies.ts';
import { type Bundle, bundle } from '../../testing/bundle.ts';
import { whyNoDocker } from '../../testing/docker.ts';
import { attach, hostDefaults, stdinOf } from './attached.ts';
import { Containers } from './containers.ts';
import { connectEngine } from './engine.ts';
import { ensureNodeImage, ensurePodImage, ensureProgramImage, nodeBinary, programInImage } from './images.ts';
import { belongsToRun, remove } from './leftovers.ts';
import type { ContainerPod } from './pod.ts';

/**
 * The peer port of a stand-in for a third-party node. The node sends a request to each address that it reads from stdin
 * and prints the outcome and the elapsed time.
 */
const peerPort = 2380;
const source = `
  import { createServer, get } from 'node:http';
  createServer((request, response) => response.end(request.socket.remoteAddress.replace('::ffff:', ''))).listen(${peerPort});
  const say = (...words) => console.log(words.join(' '));
  process.stdin.on('data', (address) => {
    const began = performance.now();
    const asked = get({ host: String(address).trim(), port: ${peerPort}, agent: false, timeout: 1500 }, (response) => {
      let text = '';
      response.on('data', (chunk) => (text += chunk));
      response.on('end', () => say('heard', text, performance.now() - began));
      response.on('error', (error) => say('failed', error.code, 0));
    });
    asked.on('timeout', () => asked.destroy(Object.assign(new Error(), { code: 'TIMEOUT' })));
    asked.on('error', (error) => say('failed', error.code, 0));
  });
  say('listening', '', 0);
`;

const ids = ['n1', 'n2', 'n3'];
const link = (from: string, to: string): Link => ({ from, to });

interface Node {
  readonly pod: ContainerPod;
  /** Sends a request to the node `id`. Resolves with the outcome, the response, and the elapsed time. */
  ask(id: string): Promise<readonly [what: string, text: string, tookMs: number]>;
}

describe.skipIf(whyNoDocker !== undefined)('delay proxies', () => {
  const labels = newRunLabels();
  const run = labels[runLabel];
  let folder: string;
  const nodes = new Map<string, Node>();
  let docker: Docker;
  let proxyProgram: Bundle;
  let network: Network;
  let proxies: DelayProxies;
  let ended: string[] = [];
  const blocked = new Set<string>();

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ftest-proxies-'));
    ({ docker } = await connectEngine());
    const [podImage, nodeImage] = [await ensurePodImage(docker), await ensureNodeImage(docker)];
    proxyProgram = await bundle('cli/proxy.ts');
    const containers = new Containers({ docker, podImage, labels, proxyProgram: proxyProgram.path });
    await containers.makeNetwork();
    const pods = new Map<string, ContainerPod>();
    for (const id of ids) pods.set(id, await containers.makePod({ id, hostNames: [], ports: [peerPort] }));
    proxies = await DelayProxies.start({
      pods,
      peerPorts: [peerPort],
      proxyIn: (id) => containers.proxyIn(id),
      passes: (from, to) => !blocked.has(`${from} ${to}`),
      onExit: (id) => ended.push(id),
    });
    const path = join(folder, 'server.mjs');
    writeFileSync(path, source);
    const image = await ensureProgramImage(docker, path, nodeImage);
    for (const [id, pod] of pods) nodes.set(id, await startNode(id, pod, pods, image, await programInImage(path)));
    network = new Network(pods);
    await network.apply();
  });

  afterEach(async () => {
    blocked.clear();
    await network?.partition([]);
    await proxies?.restore();
    expect(ended).toEqual([]);
  });

  afterAll(async () => {
    await remove(docker, belongsToRun(run));
    await proxyProgram?.remove();
    rmSync(folder, { recursive: true });
    ended = [];
  });

  async function startNode(
    id: string,
    pod: ContainerPod,
    pods: ReadonlyMap<string, ContainerPod>,
    image: string,
    program: string,
  ): Promise<Node> {
    const container = await docker.createContainer({
      ...stdinOf(labels),
      name: `ftest-${run}-${id}`,
      Image: image,
      Cmd: [nodeBinary, program],
      Labels: labels,
      HostConfig: { ...hostDefaults(), NetworkMode: `container:${pod.container}` },
    });
    let heard: (line: string) => void = () => {};
    const listening = new Promise<string>((resolve) => {
      heard = resolve;
    });
    const node = await attach(docker, container, (line) => heard(line));
    await container.start();
    await listening;
    return {
      pod,
      async ask(other) {
        const answer = new Promise<string>((resolve) => {
          heard = resolve;
        });
        node.write(pods.get(other)?.address as string);
        const [what, text, tookMs] = (await answer).split(' ') as [string, string, string];
        return [what, text, Number(tookMs)];
      },
    };
  }

  const ask = (from: string, to: string) => (nodes.get(from) as Node).ask(to);
  /** Retries until there is a response, because a request may time out on a busy machine. */
  const hear = async (from: string, to: string) => {
    while (true) {
      const [what, text, took] = await ask(from, to);
      if (what === 'heard') return { text, took };
    }
  };
  const tookMs = async (from: string, to: string): Promise<number> => (await hear(from, to)).took;
  /** Resolves once a round trip takes less than `ms`. A busy machine can delay any single one. */
  const becomesQuicker = async (from: string, to: string, ms: number): Promise<void> => {
    while ((await tookMs(from, to)) >= ms);
  };

  test('delay traffic on the given link only, whichever side opened the connection', async () => {
    await proxies.delay([link('n1', 'n2')], { timeMs: 600, jitterMs: 0 });
    expect(await tookMs('n1', 'n2')).toBeGreaterThanOrEqual(599);
    expect(await tookMs('n2', 'n1')).toBeGreaterThanOrEqual(599);
    await becomesQuicker('n1', 'n3', 600);
    await becomesQuicker('n3', 'n2', 600);
    await proxies.delay([link('n2', 'n1')], { timeMs: 300, jitterMs: 100 });
    expect(await tookMs('n1', 'n2')).toBeGreaterThanOrEqual(799);
    await proxies.restore();
    await becomesQuicker('n1', 'n2', 600);
  });

  test("connect from the node's address", async () => {
    const address = (nodes.get('n1') as Node).pod.address;
    expect((await hear('n1', 'n2')).text).toBe(address);
  });

  test('do not bypass partitions', async () => {
    blocked.add('n1 n2');
    await network.partition([link('n1', 'n2')]);
    await proxies.delay([link('n1', 'n2'), link('n1', 'n3')], { timeMs: 200, jitterMs: 0 });
    expect((await ask('n1', 'n2')).slice(0, 2)).toEqual(['failed', 'TIMEOUT']);
    expect(await tookMs('n1', 'n3')).toBeGreaterThanOrEqual(199);
    await network.partition([]);
    blocked.clear();
    await proxies.restore();
    await hear('n1', 'n2');
  });

  test('run without privileges, as a dedicated user', async () => {
    const proxy = await docker.getContainer(`ftest-${run}-n1-proxy`).inspect();
    expect(proxy.HostConfig).toMatchObject({ CapAdd: null, CapDrop: ['ALL'], Privileged: false, ReadonlyRootfs: true });
    expect(proxy.Config.User).toBe('7001:7001');
  });

  test('detect that a delay has no effect, even if its jitter allows some fast round trips', async () => {
    await proxies.delay([link('n1', 'n2')], { timeMs: 100, jitterMs: 100 });
    await proxies.restore();
    const { pod } = nodes.get('n1') as Node;
    const redirections = await pod.run('nft list table ip ftest-proxies; nft delete table ip ftest-proxies');
    // The delay must exceed any that a busy machine causes.
    for (const jitterMs of [0, 2000, 2500]) {
      await expect(proxies.delay([link('n1', 'n2')], { timeMs: 2000, jitterMs })).rejects.toThrow(
        /round trip.*n[12].*n[12].*2000 ms/,
      );
    }
    await pod.feed('nft -f -', `${redirections}\n`);
  });

  test('detect a blocked link that should be open', async () => {
    await network.partition([link('n1', 'n2'), link('n2', 'n1')]);
    await expect(proxies.delay([link('n1', 'n2')], { timeMs: 10, jitterMs: 0 })).rejects.toThrow(
      /no response.*n[12].*n[12]/,
    );
  });
});
