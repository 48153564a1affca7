import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type Docker from 'dockerode';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { faketimePackage, findLibfaketime } from '../../installed.ts';
import { newRunLabels, runLabel } from '../../os/labels.ts';
import type { Attached } from '../../os/shell.ts';
import type { FakeClock } from '../../servers/fake-clock.ts';
import { whyNoDocker } from '../../testing/docker.ts';
import { attach, hostDefaults, stdinOf } from './attached.ts';
import { connectEngine } from './engine.ts';
import { environmentWithClock, mountClock, programOf } from './faketime.ts';
import { ensureNodeImage, ensurePodImage, ensureProgramImage, nodeBinary, programInImage } from './images.ts';
import { belongsToRun, remove } from './leftovers.ts';

const missing =
  whyNoDocker ?? (findLibfaketime() === undefined ? `no libfaketime: apt-get install ${faketimePackage}` : undefined);

/** A program that prints its wall clock and monotonic clock whenever it receives input. */
const source = `process.stdin.on('data', () => console.log(JSON.stringify([Date.now(), performance.now()])));\n`;

describe.skipIf(missing !== undefined)('the clock of a third-party program', () => {
  const labels = newRunLabels();
  let folder: string;
  let docker: Docker;
  let container: Docker.Container;
  let clock: FakeClock;
  let mount: Docker.MountSettings;
  let program: Attached;
  let heard: (line: string) => void = () => {};

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ftest-clock-'));
    ({ docker } = await connectEngine());
    const path = join(folder, 'clock.mjs');
    writeFileSync(path, source);
    const image = await ensureProgramImage(docker, path, await ensureNodeImage(docker));
    const mounted = await mountClock({
      docker,
      image: await ensurePodImage(docker),
      name: `ftest-${labels[runLabel]}-n1-clock`,
      labels,
    });
    ({ clock } = mounted);
    mount = mounted.mount;
    container = await docker.createContainer({
      ...stdinOf(labels),
      Image: image,
      Cmd: [nodeBinary, await programInImage(path)],
      Env: Object.entries(environmentWithClock({ SOME: 'thing' })).map(([name, value]) => `${name}=${value}`),
      Labels: labels,
      HostConfig: { ...hostDefaults(), NetworkMode: 'none', Mounts: [mount] },
    });
    await start();
  });

  afterAll(async () => {
    await remove(docker, belongsToRun(labels[runLabel]));
    rmSync(folder, { recursive: true });
  });

  async function start(): Promise<void> {
    program = await attach(docker, container, (line) => heard(line));
    await clock.started(Date.now());
    await container.start();
    const { State } = await container.inspect();
    await clock.started(Date.parse(State.StartedAt));
  }

  /** Returns lower and upper bounds for the program's wall-clock skew, and its monotonic clock, in milliseconds. */
  async function look() {
    const before = Date.now();
    const answer = new Promise<string>((resolve) => {
      heard = resolve;
    });
    program.write('?\n');
    const [wallMs, monotonicMs] = JSON.parse(await answer) as [number, number];
    return { least: wallMs - Date.now(), most: wallMs - before, monotonicMs };
  }

  /** Expects `ms` to be within the measured bounds, allowing `slackMs` for rounding. */
  async function expectAhead(ms: number, slackMs = 2): Promise<void> {
    const { least, most } = await look();
    expect(least).toBeLessThanOrEqual(ms + slackMs);
    expect(most).toBeGreaterThanOrEqual(ms - slackMs);
    await clock.verify(programOf(container, 'n1'));
  }

  test('jumps forward and back and can be reset, without affecting the monotonic clock', async () => {
    await expectAhead(0);
    const began = performance.now();
    const { monotonicMs: before } = await look();
    await clock.change({ f: 'bump', deltaMs: 3_600_000 });
    await expectAhead(3_600_000);
    await clock.change({ f: 'bump', deltaMs: -7_200_250 });
    await expectAhead(-3_600_250);
    const { monotonicMs: after } = await look();
    expect(after).toBeGreaterThan(before);
    expect(after - before).toBeLessThanOrEqual(performance.now() - began + 2);
    await clock.change({ f: 'reset-clock' });
    await expectAhead(0);
  });

  test('drifts until it is reset', async () => {
    await clock.change({ f: 'drift', partsPerMillion: 1_000_000 });
    const before = await look();
    const began = performance.now();
    await new Promise((resolve) => setTimeout(resolve, 400));
    const gainedMs = performance.now() - began;
    const after = await look();
    expect(after.most - before.least).toBeGreaterThan(gainedMs);
    await clock.verify(programOf(container, 'n1'));
    await clock.change({ f: 'reset-clock' });
    await expectAhead(0);
  });

  test('keeps its offset after a restart', async () => {
    await clock.change({ f: 'bump', deltaMs: 60_000 });
    await container.kill({ signal: 'SIGKILL' });
    await container.wait();
    await start();
    await expectAhead(60_000);
    await clock.change({ f: 'reset-clock' });
  });

  test('fails verification if it differs from its setting', async () => {
    const { clock: other } = await mountClock({
      docker,
      image: await ensurePodImage(docker),
      name: `ftest-${labels[runLabel]}-other-clock`,
      labels,
    });
    await other.change({ f: 'bump', deltaMs: 5000 });
    await expect(other.verify(programOf(container, 'n1'))).rejects.toThrow(/n1.*5000 ms.* -?\d+ ms/);
  });

  test('fails verification if the program has not loaded libfaketime', async () => {
    const plain = await docker.createContainer({
      ...stdinOf(labels),
      Image: await ensurePodImage(docker),
      Cmd: ['/bin/bash'],
      Labels: labels,
      HostConfig: { ...hostDefaults(), NetworkMode: 'none', Mounts: [mount] },
    });
    await attach(docker, plain, () => {});
    await plain.start();
    await clock.change({ f: 'bump', deltaMs: 5000 });
    await expect(clock.verify(programOf(plain, 'n1'))).rejects.toThrow(/libfaketime|5000 ms/);
    await clock.change({ f: 'reset-clock' });
  });
});
