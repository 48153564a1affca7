/** `explore` in real time. */

import { type NearMiss, NearMisses } from '../../explore/runs/near-misses.ts';
import { FailoverTimes } from '../../explore/scheduler/failover-times.ts';
import { realTimeRotation } from '../../explore/space/presets.ts';
import type { RealSpace } from '../../explore/space/real-settings.ts';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { checkFaults } from '../../harness/run/run.ts';
import type { Session } from '../progress.ts';
import { createRegistry } from '../registry.ts';
import { scheduledTestOf } from '../runs/run-schedule.ts';
import type { PreparedTest } from '../spec/prepare-test.ts';
import { realShrinkMs, shrinkRealRun, storeRecording } from './real-finding.ts';
import { RealRuns } from './real-runs.ts';
import type { SearchMode } from './search-mode.ts';
import { storeSchedule } from './shrink-finding.ts';

/** The default duration of a search, which is enough for a few dozen runs. */
const searchMs = 600_000;

/** The grace period for runs after the search ends. A run that fails to recover takes minutes, and must not be lost. */
const graceMs = 600_000;
/** Most queued runs have not started by the end of the search, so they get less time and are dropped silently. */
const queuedGraceMs = 120_000;

export async function realTimeMode(prepared: PreparedTest<'explore'>, session: Session): Promise<SearchMode> {
  const { spec, registry, isLocal, options, given, test } = prepared;
  const isQueued = options.queue !== undefined;
  const queueRefusal = isQueued && (await import('../queue/block.ts')).queueRefusalOf(spec);
  if (queueRefusal) throw SpecError.conflict(queueRefusal);
  const space = await realSpaceOf(prepared);
  const workers = new RealRuns(options.workers, isLocal ? registry : undefined);
  const diskRefusal = test.system.kind === 'server' && space.runtime.refuses('lose-unfsynced', test.system);
  const failoverTimes = new FailoverTimes(space.fixed);
  const nearMisses = new NearMisses();
  return {
    spaceWithout(names) {
      const workloads = new Map([...space.registry.workloads].filter(([name]) => !names.includes(name)));
      return { ...space, registry: { ...space.registry, workloads } };
    },
    notice: diskRefusal && !space.fixed.has('nemesis') ? `skipping power failures: ${diskRefusal}` : undefined,
    policy: {
      forMs: given.forMs ?? searchMs,
      graceMs: isQueued ? queuedGraceMs : graceMs,
      reportsLateJobs: !isQueued,
      afterFinding: 'cancel-jobs',
      feedback: {
        adjust: (job) => failoverTimes.scale(job),
        record(job, report) {
          if (report.failoverMs !== undefined) failoverTimes.add(job.spec, report.failoverMs);
          nearMisses.add(report);
        },
      },
    },
    breadth: Math.ceil((options.workers ?? 1) / realTimeRotation.length),
    queued: { breadth: 4, jobsPerBlock: 1 },
    workers,
    async storeNearMisses() {
      const stored: NearMiss[] = [];
      for (const { kind, reason, ...run } of nearMisses.all) {
        const { results } = await storeRecording(run, options, session);
        if (results.store !== null) stored.push({ kind, reason, store: results.store });
      }
      return stored;
    },
    async store(finding) {
      const { violation } = finding;
      const outcome = await storeRecording(finding, options, session);
      const [, schedule] = storeSchedule({ spec: scheduledTestOf(outcome), violation }, options, session);
      return { outcome, history: outcome.history, schedule, violation };
    },
    async shrink(finding) {
      const run = await storeRecording(finding, options, session);
      const place = run.results.store === null ? '' : `, and stored the run in ${run.results.store}`;
      const message = `found a violation of ${finding.violation.checker}${place}`;
      if (!options.quiet) session.emit({ type: 'notice', message });
      return shrinkRealRun(run, finding.violation, workers, options.shrinkForMs ?? realShrinkMs, options, session);
    },
  };
}

async function realSpaceOf({ spec, registry, isLocal, given, test }: PreparedTest<'explore'>): Promise<RealSpace> {
  if (test.system.kind === 'existing-cluster') {
    throw SpecError.unsupported(
      `explore needs a target that ftest starts, but ${spec.target} is an existing cluster: use --runs or --for instead`,
    );
  }
  const runtime = await registry.runtimes.get(spec.runtime)!();
  checkFaults(test, runtime);
  // The runs load a config file only if the test names one of its parts.
  const usableRegistry =
    isLocal || spec.config !== undefined
      ? registry
      : { ...createRegistry({ isProgram: spec.program !== undefined }), targets: registry.targets };
  return { test, fixed: new Set(Object.keys(given)), registry: usableRegistry, runtime };
}
