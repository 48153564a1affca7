/** `explore`: searches for a violation in rounds of many runs, shrinks what it finds, and stores it. */

import { Exploration } from '../../explore/exploration.ts';
import type { Job } from '../../explore/runs/job.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { withBothNames } from '../../harness/spec/former-names.ts';
import { receiveBroadcasts } from '../../harness/support/broadcast.ts';
import { testsCluster } from '../../harness/systems/target-kind.ts';
import type { Body } from '../../node-contract/message.ts';
import type { Description } from '../../node-contract/node.ts';
import { weakerGuaranteeOf } from '../../reports/cluster/cluster-facts.ts';
import { pathInStoreOf } from '../../reports/store/store.ts';
import { nodeSupportOf } from '../../runtime/sim/nodejs/node-support.ts';
import type { LibraryOptions } from '../options/table.ts';
import { type Controls, type Session, splitControls } from '../progress.ts';
import { checkQueueable } from '../runs/run-many.ts';
import { checkStore, checkWritable } from '../runs/writable.ts';
import { withCheckpoints } from '../simulator/checkpoints.ts';
import { withRestarts } from '../simulator/restarts.ts';
import type { Parts } from '../spec/parts.ts';
import { type PreparedTest, prepareTest } from '../spec/prepare-test.ts';
import { Continuation, neededOptionsOf, type StoredCorpus, storedCorpusOf } from './continuation/continuation.ts';
import { type ExploreResults, resultsOf } from './explore-results.ts';
import { FindingReporter } from './finding-reporter.ts';
import { startQueuedJobs } from './queued-jobs.ts';
import { ReachedFunctions } from './reached-functions.ts';
import { realTimeMode } from './real-time-mode.ts';
import { Search } from './search.ts';
import { SearchRecord, searchFolderOf } from './search-record.ts';
import { storedCommandOf } from './shrink-finding.ts';
import { simulatedMode } from './simulated-mode.ts';
import { controlSettingOf, describeSkipped, skippedWorkloads } from './workload-checks.ts';

/** The options of `ftest explore`. The search chooses the load and the faults at random, except for those given here. */
export interface ExploreOptions<State, Config, B extends Body, D extends Description>
  extends Omit<LibraryOptions<'explore'>, keyof Parts>,
    Parts<State, Config, B, D>,
    Controls {
  readonly target: NonNullable<Parts<State, Config, B, D>['target']>;
}

/** The options of `ftest explore --bin PROGRAM`. */
export interface ProgramExploreOptions extends LibraryOptions<'explore'>, Controls {
  readonly bin: string;
  readonly args?: readonly string[] | undefined;
}

const snapshotEveryMs = 250;

/**
 * Searches many runs for a violation, then shrinks and stores it. Resolves with the output of
 * `ftest explore --json`. Throws a SpecError for an invalid option.
 */
export async function explore<State, Config, B extends Body, D extends Description>(
  input: ExploreOptions<State, Config, B, D> | ProgramExploreOptions,
): Promise<ExploreResults> {
  if ((input as LibraryOptions<'explore'>)?.suite !== undefined)
    throw SpecError.conflict('a suite has other results than a target: call exploreSuite');
  if ((input as LibraryOptions<'explore'>)?.maxDelayMs !== undefined)
    throw SpecError.conflict('--max-delay applies only to --suite: remove it');
  let corpus: StoredCorpus | undefined;
  return withRestarts(...splitControls(input), async (session, fields) => {
    const asGiven = await prepareTest('explore', fields);
    // The options that a restart adds do not select another corpus.
    if (asGiven.options.continue) corpus ??= storedCorpusOf(asGiven);
    const needed = corpus && neededOptionsOf(corpus, asGiven);
    const prepared = needed ? await prepareTest('explore', { ...fields, ...needed }) : asGiven;
    return withCheckpoints(prepared.spec, prepared.registry, (isAvailable) =>
      searchAndShrink(prepared, session, isAvailable && prepared.options.checkpoints, corpus),
    );
  });
}

async function searchAndShrink(
  prepared: PreparedTest<'explore'>,
  caller: Session,
  hasCheckpoints: boolean,
  corpus: StoredCorpus | undefined,
): Promise<ExploreResults> {
  const { spec, options, test } = prepared;
  const { queue, quiet } = options;
  const folder = searchFolderOf(spec);
  const session = { ...caller, search: pathInStoreOf(folder) };
  if (queue !== undefined) checkQueueable(prepared);
  checkStore(options.store);
  if (options.junit !== undefined) checkWritable('--junit', options.junit);
  const mode = capabilitiesOf(spec.runtime).deterministic
    ? await simulatedMode(prepared, session, hasCheckpoints)
    : await realTimeMode(prepared, session);
  let searchers = mode.workers;
  const stopReceiving = receiveBroadcasts(quiet ? ['warning'] : ['warning', 'notice'], session.emit);
  try {
    await session.emit({ type: 'start', spec });
    const nodeSupport = nodeSupportOf();
    if (spec.simulator !== undefined && nodeSupport.status === 'untested') {
      session.emit({ type: 'warning', message: nodeSupport.message });
    }
    if (!quiet && mode.notice !== undefined) session.emit({ type: 'notice', message: mode.notice });
    if (queue !== undefined) searchers = await startQueuedJobs(queue, mode.queued.jobsPerBlock, session);
    const skipped = await skippedWorkloads(prepared, searchers, session.signal);
    // ftest itself has chosen the workloads of a cluster file.
    const isClusterFile = test.system.kind === 'server' && test.system.clusterFile !== undefined;
    for (const each of quiet || isClusterFile ? [] : skipped)
      session.emit({ type: 'notice', message: describeSkipped(each) });
    const skippedNames = skipped.map(({ workload }) => workload);
    const space = mode.spaceWithout(skippedNames);
    const continuation = corpus && new Continuation(corpus, prepared, mode.spaceWithout([]), skippedNames, session);
    const breadth = options.breadth ?? (queue === undefined ? (mode.breadth ?? 1) : mode.queued.breadth);
    const mayAllowStaleReads = testsCluster(test.system, spec) && spec.bug === null;
    const policy = {
      ...mode.policy,
      ...(continuation && spec.simulator && { feedback: continuation.inputs }),
      ...(mayAllowStaleReads && { weakerGuarantee: weakerGuaranteeOf(test.system) }),
    };
    const control = await controlSettingOf(prepared, skippedNames);
    const exploration = new Exploration(space, spec.seed, breadth, continuation?.earlier, control);
    const functions = new ReachedFunctions(prepared);
    const search = new Search(exploration, functions.measuring(searchers), policy, options, session);
    const emitSnapshot = (): unknown => session.emit({ type: 'search', snapshot: search.snapshot() });
    const timer = session.isObserved && !quiet ? setInterval(emitSnapshot, snapshotEveryMs) : undefined;
    const record = new SearchRecord(prepared, folder);
    const afterRound = (finished: readonly Job[]): void => {
      record.addRound(exploration, finished);
      continuation?.afterRound(search);
    };
    await search.run(afterRound).finally(() => clearInterval(timer));
    continuation?.save(search);
    session.emit({
      type: 'searched',
      progress: search.exploration.progress,
      ...withBothNames({ coveragePoints: test.system.kind === 'state-machine' ? test.system.coveragePoints : {} }),
    });
    for (const job of search.abandoned) {
      const repeated = asTyped(
        `${storedCommandOf(job.spec, options, session)}${job.runs > 1 ? ` --runs ${job.runs}` : ''}`,
      );
      const message = `abandoned a run that did not end; to reproduce it: ${repeated}`;
      session.emit({ type: 'notice', message });
    }
    const abortedRuns = await search.aborted.store(prepared.registry, options, session);
    const nearMisses = (await mode.storeNearMisses?.()) ?? [];
    const findings = await new FindingReporter(search, mode, options, session).report();
    const functionCoverage = await functions.finish(session);
    const results = {
      ...resultsOf(search, findings, prepared, session.signal),
      ...record.tested,
      ...(mode.notice !== undefined && { skippedFaults: mode.notice }),
      ...(continuation && { corpus: continuation.summaryOf(search) }),
      ...(functionCoverage && { functionCoverage }),
      ...(abortedRuns.length > 0 && { abortedRuns }),
      ...(nearMisses.length > 0 && { nearMisses }),
      ...(skipped.length > 0 && { skippedWorkloads: skipped }),
    };
    return await record.store(results, session);
  } finally {
    stopReceiving();
    await Promise.all([...new Set([mode.workers, searchers])].map((pool) => pool.close()));
  }
}
