/** One target, with a named bug or as it is, given to the search of `ftest explore` on this thread. */

import { Exploration } from '../../exploring/exploration.ts';
import type { Finding, JobReport } from '../../exploring/job.ts';
import { spaceOf } from '../../exploring/settings.ts';
import { reproduceCommand } from '../../harness/results.ts';
import { defaultSpec } from '../../harness/spec.ts';
import { answer } from '../../library/explore/explore-questions.ts';
import { createRegistry } from '../../library/registry.ts';
import type { NodeSystem } from '../../protocol/system.ts';
import { targets } from '../../targets/index.ts';
import { cpuSeconds } from './cpu-time.ts';
import type { Explored, Sighting } from './explored-table.ts';
import { measureShrinking } from './shrunk-finding.ts';

/** In CPU seconds. */
export interface Limits {
  readonly searchS: number;
  readonly shrinkS: number;
}

const registry = createRegistry();

interface Search {
  /** Of anything at all, and of what clients see. */
  readonly first: Sighting | null;
  readonly visible: Sighting | null;
  /** The one that `explore` would tell of. */
  readonly finding: Finding | undefined;
}

/** Until clients have seen a violation, or the time is over. */
async function search(system: NodeSystem, bug: string | null, limitS: number): Promise<Search> {
  const sim = await registry.runtimes.get('sim')?.();
  const base = { ...defaultSpec(system.name, system.defaultWorkload, 1, 3), bug };
  const space = spaceOf(base, new Set(), system, registry, ({ faults }) =>
    faults.some((fault) => sim?.refuses(fault, system) !== undefined),
  );
  const exploration = new Exploration(space, 1);
  const began = cpuSeconds();
  let first: Sighting | null = null;
  // As `explore` on two cores, it looks on for as long again, and a little, where only nodes have shown something.
  const isOver = (): boolean => cpuSeconds() - began >= Math.min(limitS, 2 * (first?.cpuS ?? limitS) + 10);
  while (!isOver()) {
    const jobs = exploration.plan();
    const reports = [];
    for (const job of jobs) {
      const report = (await answer({ job }, registry)) as JobReport;
      reports.push(report);
      const seen = (finding: Finding): Sighting => ({
        checker: finding.violation.checker,
        cpuS: Number((cpuSeconds() - began).toFixed(1)),
        command: reproduceCommand(finding.spec),
      });
      const [any] = report.findings;
      if (any !== undefined) first ??= seen(any);
      const visible = report.findings.find(({ violation }) => violation.isVisible);
      if (visible !== undefined) return { first, visible: seen(visible), finding: visible };
      if (isOver()) break;
    }
    exploration.take(jobs, reports);
  }
  return { first, visible: null, finding: exploration.findings[0] };
}

let isWarm = false;

/** Searches, shrinks what is found, and runs its schedule file. */
export async function measureExploring(target: string, bug: string | null, limits: Limits): Promise<Explored> {
  // The first run of a process is slow: that is not the search's.
  if (!isWarm) await search(targets.get('echo') as NodeSystem, null, 1);
  isWarm = true;
  const { finding, ...found } = await search(targets.get(target) as NodeSystem, bug, limits.searchS);
  const shrunk = finding === undefined ? null : await measureShrinking(finding, registry, limits.shrinkS);
  return { ...found, shrunk };
}
