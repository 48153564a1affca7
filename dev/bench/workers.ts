/**
 * `npm run bench -- workers TARGET [ROUNDS [PROGRAM_DIR]]`: records the time of each job in a search with one worker, and simulates how
 * long the same jobs would take on more. The simulation leaves out each worker's warm-up, and all contention for memory.
 */

import { Search } from '../../engine/explore/search.ts';
import { simulatedMode } from '../../engine/explore/simulated-mode.ts';
import { controlSettingOf } from '../../engine/explore/workload-checks.ts';
import { splitControls } from '../../engine/progress.ts';
import { withCheckpoints } from '../../engine/simulator/checkpoints.ts';
import { prepareTest } from '../../engine/spec/prepare-test.ts';
import { Exploration, unfinishedRoundsBefore } from '../../explore/exploration.ts';
import type { Job } from '../../explore/runs/job.ts';

/** The seconds of the jobs that were planned together. */
type Plan = readonly number[];

interface Recording {
  /** The first runs and the self-checks, each of which waits for the previous ones. */
  readonly opening: readonly Plan[];
  readonly rounds: readonly Plan[];
}

const workerCounts = [2, 4, 8, 16, 32];

/** The longer search keeps 16 workers busy for about this long. */
const longSearchS = 300;

async function record(target: string, rounds: number, programDir: string | undefined): Promise<Recording> {
  const given = { target, runtime: 'sim', seed: 1, rounds, workers: 1, keepGoing: true, quiet: true, programDir };
  const [session] = splitControls({});
  const prepared = await prepareTest('explore', given);
  return withCheckpoints(prepared.spec, prepared.registry, async (hasCheckpoints) => {
    const { workers, policy, spaceWithout } = await simulatedMode(prepared, session, hasCheckpoints);
    const seconds = new Map<Job, number>();
    const run = async (request: { readonly job: Job }): Promise<unknown> => {
      const beganMs = performance.now();
      const report = await workers.run(request);
      seconds.set(request.job, (performance.now() - beganMs) / 1000);
      return report;
    };
    const exploration = new Exploration(spaceWithout([]), 1, 1, undefined, await controlSettingOf(prepared, []));
    const search = new Search(exploration, { width: 1, run, close: workers.close }, policy, prepared.options, session);
    const recording = { opening: [] as Plan[], rounds: [] as Plan[] };
    const add = (jobs: readonly Job[]): void =>
      void recording[exploration.progress.rounds === 0 ? 'opening' : 'rounds'].push(
        jobs.map((job) => seconds.get(job)!),
      );
    await search.run(add).finally(() => workers.close());
    return recording;
  });
}

/** Returns the seconds until the last job ends, if each goes to the worker that is free first. */
function simulate({ opening, rounds }: Recording, workers: number, unfinishedBefore = unfinishedRoundsBefore): number {
  const freeAt = Array<number>(workers).fill(0);
  const endOf = (plan: Plan, plannedAt: number): number =>
    plan.reduce((last, seconds) => {
      const worker = freeAt.indexOf(Math.min(...freeAt));
      freeAt[worker] = Math.max(freeAt[worker]!, plannedAt) + seconds;
      return Math.max(last, freeAt[worker]);
    }, plannedAt);
  const openedAt = opening.reduce((plannedAt, plan) => endOf(plan, plannedAt), 0);
  const recordedAt: number[] = [];
  for (const [round, plan] of rounds.entries()) {
    const plannedAt = recordedAt[round - 1 - unfinishedBefore(round)] ?? openedAt;
    recordedAt.push(Math.max(recordedAt.at(-1) ?? 0, endOf(plan, plannedAt)));
  }
  return recordedAt.at(-1) ?? openedAt;
}

/** Repeats the second half of the rounds until the search takes one worker this long. */
function prolonged(recording: Recording, totalS: number): Recording {
  const later = recording.rounds.slice(recording.rounds.length >> 1);
  const repetitions = Math.ceil((totalS - simulate(recording, 1)) / simulate({ opening: [], rounds: later }, 1));
  return { ...recording, rounds: [...recording.rounds, ...Array(Math.max(0, repetitions)).fill(later).flat()] };
}

export async function benchWorkers([target = 'etcd', rounds = '24', programDir]: readonly string[]): Promise<void> {
  const recorded = await record(target, Number(rounds), programDir);
  for (const [name, each] of Object.entries({ recorded, prolonged: prolonged(recorded, 16 * longSearchS) })) {
    const aloneS = simulate(each, 1);
    const speedUpsWith = (unfinishedBefore?: () => number): string =>
      workerCounts
        .map((count) => `${count}: ${(aloneS / simulate(each, count, unfinishedBefore)).toFixed(1)}`)
        .join(', ');
    console.log(`${name}: ${each.rounds.length} rounds, ${aloneS.toFixed(0)} s with one worker`);
    console.log(`  simulated speed-up by workers: ${speedUpsWith()}`);
    console.log(`  if each round waited for the previous one: ${speedUpsWith(() => 0)}`);
  }
}
