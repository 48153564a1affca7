/** `explore` in the simulator. */

import { availableParallelism } from 'node:os';
import { hasKnownCause } from '../../explore/corpus/causes.ts';
import { type SearchSpace, spaceOf, withoutWorkloads } from '../../explore/space/settings.ts';
import { stepLimitS } from '../../harness/run/step-limit.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { canStartCold } from '../../harness/systems/server-definition.ts';
import { testsCluster } from '../../harness/systems/target-kind.ts';
import { hasOnlyNativeNodes } from '../../reports/explain/cluster-cause-text.ts';
import type { Session } from '../progress.ts';
import { builtInTargets } from '../registry.ts';
import type { PreparedTest } from '../spec/prepare-test.ts';
import type { SearchMode } from './search-mode.ts';
import { experimentControlsOf, shrinkFinding, startWorkers, storeFinding } from './shrink-finding.ts';
import { describeSkippedFaults, type SpaceFor } from './skipped-faults.ts';

/** The grace period for runs after the search ends. It is capped at half the search's duration. */
const graceMsMax = 10_000;

/** Shrinking a native cluster's finding may take as long as finding it did, within these limits. So may its experiments. */
const clusterBudgetMs = { min: 30_000, max: 120_000 };

export async function simulatedMode(
  prepared: PreparedTest<'explore'>,
  session: Session,
  hasCheckpoints: boolean,
): Promise<SearchMode> {
  const { spec, registry, isLocal, options, test } = prepared;
  const spaceFor = await simulatedSpacesOf(prepared);
  const space = {
    ...spaceFor(spec),
    // Workers on other machines cannot reach them.
    hasCheckpoints: hasCheckpoints && options.queue === undefined,
    coveredPackages: options.cover,
    without: options.without,
    toleranceOf(other: TestSpec) {
      const { nemeses, defaultNemeses, ifReplicated, tolerances = ifReplicated?.tolerances ?? [] } = spaceFor(other);
      return { nemeses, defaultNemeses, tolerances };
    },
    coldStarts: coldStartsOf(prepared),
    variesFaultPeriod: spec.isScenario === true && prepared.given.timeLimitMs === undefined,
  };
  const workers = startWorkers(options.workers ?? availableParallelism(), isLocal ? registry : undefined);
  // A run of Node.js programs costs far more than one of state machines.
  const simulatesPrograms = spec.simulator !== undefined;
  const isTimeLimited = options.rounds === undefined;
  const shrinkForMs =
    options.shrinkForMs ?? (!isTimeLimited ? Number.POSITIVE_INFINITY : simulatesPrograms ? 120_000 : 30_000);
  return {
    spaceWithout: (names) => withoutWorkloads(space, names),
    notice: describeSkippedFaults(test.system, space, spaceFor),
    policy: {
      forMs: options.forMs,
      // One run of a program can take many seconds, and its own watchdog ends an endless loop.
      graceMs: simulatesPrograms ? 2000 * stepLimitS : Math.min(graceMsMax, options.forMs / 2),
      reportsLateJobs: true,
      afterFinding: simulatesPrograms && isTimeLimited ? 'finish-jobs' : 'finish-round',
    },
    // A round keeps a few dozen threads busy, and a block is a few seconds of work.
    queued: { breadth: 16, jobsPerBlock: 8 },
    workers,
    // The aborted signal skips the experiments.
    store: (finding) => storeFinding({ ...finding, signal: AbortSignal.abort() }, registry, options, session),
    async shrink(finding, reported, foundAfterMs) {
      const isNativeCluster =
        testsCluster(test.system, finding.spec) && finding.cost && hasOnlyNativeNodes({ cost: finding.cost });
      const hasBudget = isNativeCluster && isTimeLimited && options.shrinkForMs === undefined;
      const budgetMs = hasBudget
        ? Math.min(clusterBudgetMs.max, Math.max(clusterBudgetMs.min, foundAfterMs))
        : undefined;
      const cost = hasCheckpoints ? finding.cost : undefined;
      const small = await shrinkFinding(
        { ...finding, cost },
        workers,
        registry,
        budgetMs ?? shrinkForMs,
        session.signal,
      );
      if (hasKnownCause(finding, small, reported)) return undefined;
      const followsInvariant = !options.keepGoing && reported.length > 0;
      const context = { followsInvariant, experimentsMs: budgetMs, ...experimentControlsOf(session, options.quiet) };
      return { small, stored: await storeFinding({ ...small, ...context }, registry, options, session) };
    },
  };
}

/** Returns the search space as a function of its base. */
async function simulatedSpacesOf({ spec, registry, given, test }: PreparedTest<'explore'>): Promise<SpaceFor> {
  const sim = await registry.runtimes.get('sim')?.();
  // A program implements one workload, and its nodes may have been named.
  const fixedByProgram =
    spec.program === undefined ? [] : ['workload', ...(spec.nodeNames === undefined ? [] : ['nodes'])];
  // A scenario makes its own load, and its time limit is the duration of its faults.
  const fixedByScenario = spec.isScenario ? ['timeLimitMs', 'concurrency', 'rate', 'opTimeoutMs'] : [];
  return (base) =>
    spaceOf(
      base,
      new Set([...Object.keys(given), ...fixedByProgram, ...fixedByScenario]),
      test.system,
      registry,
      ({ faults }) => faults.some((fault) => sim?.refuses(fault, test.system) !== undefined),
    );
}

/** A third-party server need not survive a crash of its first start. Nodes with databases or in Node.js are applications. */
function coldStartsOf({ spec, test: { system } }: PreparedTest<'explore'>): SearchSpace['coldStarts'] {
  if (!canStartCold(spec, system) || builtInTargets.has(system.name)) return undefined;
  return system.kind === 'server' && system.databases !== undefined ? 'always' : 'if-node-js';
}
