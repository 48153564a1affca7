/** Runs `ftest explore` on a generated cluster, as its user would. */

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import type { ExploreResults } from '../../../engine/explore/explore-results.ts';
import { root } from '../measured.ts';
import type { Design } from './design.ts';
import { writeProject } from './project.ts';

export interface SearchOptions {
  /** The folder for the project, which also gets ftest's output as results.json and stderr.txt. */
  readonly folder: string;
  readonly rounds: number;
  /** The wall time after which the search is killed. */
  readonly limitS?: number;
  /** A built checkout of ftest. */
  readonly build?: string | undefined;
}

export interface SearchResult {
  /** Undefined if a signal or the time limit ended ftest. */
  readonly exitCode: number | undefined;
  /** The first violation, the reason for an unknown verdict, or the error. */
  readonly message: string;
  readonly runs: number;
  readonly wallS: number;
}

export async function searchCluster(design: Design, options: SearchOptions): Promise<SearchResult> {
  const { folder, rounds, limitS = 600, build = root } = options;
  await writeProject(design, folder);
  const program = join(build, 'dist/cli/main.cjs');
  const inProject = execa({ cwd: folder, reject: false, timeout: 1000 * limitS, killSignal: 'SIGKILL' });
  const { exitCode, timedOut, stdout, stderr, durationMs } =
    await inProject`${process.execPath} ${program} explore --seed 1 --workers 1 --rounds ${rounds} --shrink-for 0.001 --json`;
  await writeFile(join(folder, 'results.json'), stdout);
  await writeFile(join(folder, 'stderr.txt'), stderr);
  const wallS = Math.round(durationMs / 100) / 10;
  if (timedOut) return { exitCode: undefined, message: `the search did not end in ${limitS} s`, runs: 0, wallS };
  if (exitCode === undefined || exitCode > 2)
    return { exitCode, message: /^ftest: .*/ms.exec(stderr)?.[0] ?? stderr, runs: 0, wallS };
  const { findings, reason, runs }: ExploreResults = JSON.parse(stdout);
  const violation = findings[0]?.violation;
  return { exitCode, message: violation ? `${violation.checker}: ${violation.reason}` : (reason ?? ''), runs, wallS };
}
