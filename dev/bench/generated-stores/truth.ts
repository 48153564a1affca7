/** Establishes by schedules, without any search, that a store has its bug and that its twin is correct. */

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { root } from '../measured.ts';
import { correctTwinOf, type Design } from './design.ts';
import { writeProject } from './project.ts';
import { scheduleOf } from './schedule.ts';

export interface Outcome {
  readonly verdict: 'valid' | 'invalid' | 'unknown';
  readonly reason: string;
  /** Whether every trigger of the schedule has fired. */
  readonly hasAllFaults: boolean;
}

interface Results {
  readonly gaps?: readonly { readonly code: string }[];
  readonly checkers: Readonly<Record<string, { readonly valid: boolean | 'unknown'; readonly reason?: string }>>;
}

/** Leaves the schedule in the project's folder as crash.yaml. */
async function runSchedule(schedule: string, folder: string): Promise<Outcome> {
  await writeFile(join(folder, 'crash.yaml'), schedule);
  const args = [join(root, 'dist/cli/main.cjs'), 'test', '--schedule', 'crash.yaml', '--no-report', '--json'];
  const { exitCode, stdout, stderr } = await execa(process.execPath, args, { cwd: folder, reject: false });
  const verdict = (['valid', 'invalid', 'unknown'] as const)[exitCode ?? -1];
  if (verdict === undefined)
    return { verdict: 'unknown', reason: `ftest ended with ${exitCode}: ${stderr}`, hasAllFaults: false };
  const { checkers, gaps = [] }: Results = JSON.parse(stdout);
  const decisive = Object.entries(checkers).find(
    ([, { valid }]) => valid === (verdict === 'invalid' ? false : verdict),
  );
  const hasAllFaults = gaps.every(({ code }) => code !== 'fault-not-fired');
  return { verdict, reason: decisive ? `${decisive[0]}: ${decisive[1].reason}` : '', hasAllFaults };
}

export interface Truth {
  readonly withBug: Outcome;
  readonly inTwin: Outcome;
  /** The seed of the schedule. */
  readonly seed: number;
}

/** Some bugs affect only one write, which a later write may replace, so a schedule gets several seeds. */
const seedsMax = 6;

export async function establishTruth(design: Design, parent: string): Promise<Truth> {
  const folder = await writeProject(design, parent);
  for (let seed = 1; ; seed++) {
    const schedule = scheduleOf(design, seed);
    const withBug = await runSchedule(schedule, folder);
    if (withBug.verdict === 'valid' && seed < seedsMax) continue;
    return { withBug, seed, inTwin: await runSchedule(schedule, await writeProject(correctTwinOf(design), parent)) };
  }
}

export const isConfirmed = ({ withBug, inTwin }: Truth): boolean =>
  withBug.verdict === 'invalid' && withBug.hasAllFaults && inTwin.verdict === 'valid';
