/** `npm run images:speed -- [restores] [explore]` compares simulated images with installed programs, and with Docker. */
import { createReadStream } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { connectEngine } from '../../runtime/real/docker/engine.ts';
import { costOf } from '../bench/command-cost.ts';
import { standInArchive } from '../testing/images/stand-ins.ts';
import { imageCases, shopConfig } from '../testing/images/unpackings.ts';

const program = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));
const rounds = 4;
const [fewRuns, manyRuns] = [10, 130];
const exploreSeconds = 180;

/** Resolves with the command's results, and with its time and the CPU time of the whole machine. */
async function measure(args: string) {
  const store = await mkdtemp(join(tmpdir(), 'ftest-images-'));
  const words = [program, ...args.split(' '), '--config', shopConfig, '--seed', '1', '--store', store, '--json'];
  const command = execa(process.execPath, words);
  const cost = await costOf(command).finally(() => rm(store, { recursive: true, force: true }));
  return { ...cost, results: JSON.parse((await command).stdout) };
}

/** The difference between a short and a long series leaves out the start and the boot. */
async function compareRestores(): Promise<void> {
  const series = (target: string, runs: number) =>
    measure(`${target} --runtime sim --workload sales --nemesis none --boot-seed 1 --runs ${runs}`);
  const targets = ['installed', 'plain'];
  for (const target of targets) await series(target, 2);
  for (let round = 1; round <= rounds; round++) {
    const costsMs: number[] = [];
    for (const target of targets) {
      const [few, many] = [await series(target, fewRuns), await series(target, manyRuns)];
      costsMs.push(Math.round((1000 * (many.machineCpuS - few.machineCpuS)) / (manyRuns - fewRuns)));
    }
    const [installed = 0, images = 0] = costsMs;
    console.log(
      `CPU time of a run: installed ${installed} ms, images ${images} ms, ratio ${(images / installed).toFixed(2)}`,
    );
  }
}

async function compareSearches(): Promise<void> {
  for (const runtime of ['sim', 'docker']) {
    const test = `shop --runtime ${runtime} --workload proxied-sales`;
    await measure(`${test} --nemesis none`);
    const { results, wallS } = await measure(`explore ${test} --nemesis partition,kill,pause --for ${exploreSeconds}s`);
    console.log(
      `${runtime}: ${results.runs} runs in ${wallS.toFixed(0)} s, ${((60 * results.runs) / wallS).toFixed(1)} a minute`,
    );
  }
}

const { docker } = await connectEngine();
for (const name of imageCases.shop!.images) {
  const progress = await docker.loadImage(createReadStream(await standInArchive(name)));
  await new Promise((resolve) => progress.on('end', resolve).resume());
}
const chosen = process.argv.slice(2);
for (const [name, compare] of Object.entries({ restores: compareRestores, explore: compareSearches }))
  if (chosen.length === 0 || chosen.includes(name)) await compare();
