/** Measures `explore` on one target, with or without a named bug, on the current thread. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { explore } from '../../engine/explore/explore.ts';
import type { ShrunkFinding } from '../../engine/explore/shrink-finding.ts';
import type { ProgressEvent } from '../../engine/progress.ts';
import { run } from '../../engine/runs/run.ts';
import { isSameViolation, violationOf } from '../../explore/search/violation.ts';
import { reproduceCommand } from '../../harness/results.ts';
import type { NodeSystem } from '../../node-contract/system.ts';
import { targets } from '../../targets/reference/index.ts';
import { cpuSeconds } from './cpu-time.ts';

/** Time limits in seconds. */
export interface Limits {
  readonly searchS: number;
  readonly shrinkS: number;
}

/** The first detection of a violation. */
export interface Detection {
  readonly checker: string;
  readonly cpuS: number;
  /** The command that reproduces the run. */
  readonly command: string;
}

/** The result of shrinking a finding. `faults` and `ops` are absent if a node throws. */
export interface Shrunk {
  readonly cpuS: number;
  /** Whether the schedule file reproduces the violation. */
  readonly isReproduced: boolean;
  /** `any-order` counts as one fault, and each crash under it as another. */
  readonly faults?: number;
  readonly ops?: number;
}

export interface Explored {
  readonly first: Detection | null;
  /** The first violation that was visible to clients. */
  readonly visible: Detection | null;
  readonly shrunk: Shrunk | null;
}

let isWarm = false;

/** Searches for a violation, shrinks it, and reruns the resulting schedule file. */
export async function measureExploring(target: string, bug: string | null, limits: Limits): Promise<Explored> {
  const store = mkdtempSync(join(tmpdir(), 'ftest-explored-'));
  // Passing the target as an object instead of a name keeps the search on this thread.
  const searchOf = (name: string) => ({ target: targets.get(name) as NodeSystem, seed: 1, store, report: false });
  try {
    // Warm up first, so that JIT compilation is not measured.
    if (!isWarm) await explore({ ...searchOf('echo'), forMs: 1000 });
    isWarm = true;
    let startCpuS = cpuSeconds();
    const cpuS = (): number => Number((cpuSeconds() - startCpuS).toFixed(1));
    let first: Detection | null = null;
    let visible: Detection | null = null;
    let shrunk: Promise<Shrunk> | null = null;
    const onProgress = (event: ProgressEvent): void => {
      if (event.type === 'searched') startCpuS = cpuSeconds();
      if (event.type === 'shrunk') shrunk = measureShrunk(event.shrunk, cpuS());
      if (event.type !== 'found') return;
      const { violation, spec } = event.finding;
      const detection = { checker: violation.checker, cpuS: cpuS(), command: reproduceCommand(spec) };
      first ??= detection;
      if (violation.isVisible) visible ??= detection;
    };
    const times = { forMs: limits.searchS * 1000, shrinkForMs: limits.shrinkS * 1000 };
    await explore({ ...searchOf(target), ...times, bug: bug ?? undefined, onProgress });
    return { first, visible, shrunk: await shrunk };
  } finally {
    rmSync(store, { recursive: true, force: true });
  }
}

async function measureShrunk({ small, stored }: ShrunkFinding, cpuS: number): Promise<Shrunk> {
  const { spec, violation } = small;
  const rerun = await run({ target: spec.target, schedule: stored.schedule }).catch((error: Error) => error);
  // A run has no results if a node throws.
  if (rerun instanceof Error)
    return { cpuS, isReproduced: violation.kind === 'threw' && rerun.message.includes(' threw ') };
  const { results } = rerun;
  const crashes = spec.schedule?.steps?.filter((step) => step.includes(' s crash ')).length ?? 0;
  return {
    cpuS,
    isReproduced: isSameViolation(violation, violationOf(results)),
    faults: Object.values(results.faults).reduce((sum, count) => sum + count, crashes),
    ops: results.stats.invoke,
  };
}
