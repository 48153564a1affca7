/** Compares the answers that the same programs get in Docker and in the simulator. */
import { createReadStream } from 'node:fs';
import { expect, test } from 'vitest';
import { answersIn, copyProbeStack, probeServices } from '../../../../dev/testing/images/probes/stack.ts';
import { defineScenario, defineStack, run } from '../../../../index.ts';
import { folderWith } from '../../../../targets/real/databases/testing/target.ts';
import { connectEngine } from '../../../real/docker/engine.ts';
import { whyNoDocker } from '../../../testing/docker.ts';
import { archivesOf, canSimulateImages, logOf } from './testing/stacks.ts';

const images = ['glibc', 'musl', 'static'];

/** The manual lists these under "Differences from Docker". */
const differences = [
  ...['folders', 'orphan', 'parent', 'pid', 'program', 'session', 'signal-handled', 'signal-sent'].map(
    (name) => `init.${name}`,
  ),
  ...['init.environ-as-bob', 'init.output-as-bob', 'init.stdout-as-bob', 'users.dumpable', 'users.peer-credentials'],
  ...['mounts.device-numbers', 'mounts.link-across', 'mounts.rename-across', 'mounts.tmpfs-noexec'],
  ...['listings.dev', 'listings.root', 'system.terminal'],
];

/** Docker's own answer depends on its storage driver. */
const variable = ['image.rename-folder'];

async function answersOf(runtime) {
  const compose = await copyProbeStack(folderWith({}));
  const { results } = await run({
    target: defineStack({ name: 'probes', compose, service: probeServices.map((name) => `${name}:8000`) }),
    workload: defineScenario('nothing', async () => {}),
    ...{ runtime, seed: 1, store: folderWith({}), report: false },
  });
  return probeServices.map((service) => answersIn(logOf(results, service)));
}

test.runIf(canSimulateImages(...images) && whyNoDocker === undefined)(
  'users, permissions, mounts, process 1, and DNS differ from Docker only as listed',
  async () => {
    const { docker } = await connectEngine();
    for (const archive of await archivesOf(...images))
      await (await docker.loadImage(createReadStream(archive))).toArray();
    const [real, simulated] = [await answersOf('docker'), await answersOf('sim')];
    const differing = new Set();
    for (const [i, answers] of real.entries()) {
      const names = Object.keys(answers);
      expect(names.length).toBeGreaterThan(200);
      expect(Object.keys(simulated[i])).toEqual(names);
      for (const name of names.filter((each) => !variable.includes(each))) {
        if (!differences.includes(name))
          expect.soft(simulated[i][name], `${probeServices[i]}: ${name}`).toBe(answers[name]);
        else if (simulated[i][name] !== answers[name]) differing.add(name);
      }
    }
    expect(differing).toEqual(new Set(differences));
  },
);
