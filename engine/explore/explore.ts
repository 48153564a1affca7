/** `explore`: searches for a violation in rounds of many runs, shrinks what it finds, and stores it. */

import { notDeterministic } from '../../explore/search/determinism.ts';
import { Exploration } from '../../explore/search/exploration.ts';
import { type Finding, isShorter } from '../../explore/search/job.ts';
import { asTyped } from '../../harness/diagnostics/as-typed.ts';
import { capabilitiesOf } from '../../harness/spec/capabilities.ts';
import { withBothNames } from '../../harness/spec/former-names.ts';
import { receiveBroadcasts } from '../../harness/support/broadcast.ts';
import type { Body } from '../../node-contract/message.ts';
import type { Description } from '../../node-contract/node.ts';
import { nodeSupportOf } from '../../runtime/sim/nodejs/node-support.ts';
import type { LibraryOptions, Options } from '../options/table.ts';
import { type Controls, type Session, splitControls } from '../progress.ts';
import { checkQueueable } from '../runs/run-many.ts';
import { checkStore } from '../runs/writable.ts';
import { withCheckpoints } from '../simulator/checkpoints.ts';
import { withRestarts } from '../simulator/restarts.ts';
import type { Parts } from '../spec/parts.ts';
import { type PreparedTest, prepareTest } from '../spec/prepare-test.ts';
import { type ExploreFinding, type ExploreResults, resultsOf } from './explore-results.ts';
import { startQueuedJobs } from './queued-jobs.ts';
import { realTimeMode } from './real-time-mode.ts';
import { Search } from './search.ts';
import type { SearchMode } from './search-mode.ts';
import { storedCommandOf } from './shrink-finding.ts';
import { simulatedMode } from './simulated-mode.ts';
import { describeSkipped, skippedWorkloads } from './workload-trials.ts';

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
  return withRestarts(...splitControls(input), async (session, fields) => {
    const prepared = await prepareTest('explore', fields);
    return withCheckpoints(prepared.spec, prepared.registry, (isAvailable) =>
      searchAndShrink(prepared, session, isAvailable && prepared.options.checkpoints),
    );
  });
}

async function searchAndShrink(
  prepared: PreparedTest<'explore'>,
  session: Session,
  hasCheckpoints: boolean,
): Promise<ExploreResults> {
  const { spec, options, test } = prepared;
  const { queue, quiet } = options;
  if (queue !== undefined) checkQueueable(prepared);
  checkStore(options.store);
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
    for (const each of quiet ? [] : skipped) session.emit({ type: 'notice', message: describeSkipped(each) });
    const space = mode.spaceWithout(skipped.map(({ workload }) => workload));
    const breadth = options.breadth ?? (queue === undefined ? (mode.breadth ?? 1) : mode.queued.breadth);
    const search = new Search(new Exploration(space, spec.seed, breadth), searchers, mode.policy, options, session);
    const emitSnapshot = (): unknown => session.emit({ type: 'search', snapshot: search.snapshot() });
    const timer = session.isObserved && !quiet ? setInterval(emitSnapshot, snapshotEveryMs) : undefined;
    await search.run().finally(() => clearInterval(timer));
    session.emit({
      type: 'searched',
      progress: search.exploration.progress,
      ...withBothNames({ coveragePoints: test.system.kind === 'state-machine' ? test.system.coveragePoints : {} }),
    });
    for (const job of search.abandoned) {
      const repeated = asTyped(`${storedCommandOf(job.spec, options)}${job.runs > 1 ? ` --runs ${job.runs}` : ''}`);
      const message = `abandoned a run that did not end; to reproduce it: ${repeated}`;
      session.emit({ type: 'notice', message });
    }
    const abortedRuns = await search.aborted.store(prepared.registry, options, session);
    const nearMisses = (await mode.storeNearMisses?.()) ?? [];
    const findings = await shrinkFindings(search, mode, options, session);
    return {
      ...resultsOf(search, findings, prepared, session.signal),
      ...(abortedRuns.length > 0 && { abortedRuns }),
      ...(nearMisses.length > 0 && { nearMisses }),
      ...(skipped.length > 0 && { skippedWorkloads: skipped }),
    };
  } finally {
    stopReceiving();
    await Promise.all([...new Set([mode.workers, searchers])].map((pool) => pool.close()));
  }
}

async function shrinkFindings(
  { exploration, foundAfterMs }: Search,
  mode: SearchMode,
  options: Options<'explore'>,
  session: Session,
): Promise<readonly ExploreFinding[]> {
  const { keepGoing } = options;
  const findings: ExploreFinding[] = [];
  const reported: Finding[] = [];
  const candidates = keepGoing ? exploration.findingsByCause : firstFindings(exploration.findings);
  for (const [index, found] of candidates.entries()) {
    // Storing a finding repeats its run, which can take a minute even without shrinking.
    if (keepGoing && session.signal.aborted && !options.quiet)
      session.emit({ type: 'notice', message: `storing finding ${index + 1} of up to ${candidates.length}` });
    const shrunk = await mode.shrink(found, reported);
    if (shrunk === undefined) continue;
    const { small, stored } = shrunk;
    reported.push(small);
    const repeated =
      stored.violation ?? notDeterministic(`a violation of ${found.violation.checker} did not recur`, found.spec);
    const finding = {
      violation: repeated.checker === 'determinism' ? repeated : found.violation,
      ...(found.situation && { situation: found.situation }),
      foundAfterS: Number(((foundAfterMs.get(found) ?? 0) / 1000).toFixed(1)),
      reproduce: storedCommandOf(found.spec, options),
      shrunk: stored.outcome?.results ?? null,
      schedule: stored.schedule,
      ...(small.hitRate && { hitRate: small.hitRate }),
    };
    findings.push(finding);
    session.emit({ type: 'shrunk', shrunk: { small, stored }, finding });
  }
  // The terminal shows an invariant first, but the results begin with its symptom.
  return keepGoing ? findings : findings.reverse();
}

/** Returns the first finding, preceded by the shortest broken invariant. Shrinking a real run twice would take too long. */
function firstFindings(findings: readonly Finding[]): readonly Finding[] {
  const [first] = findings;
  if (first === undefined || first.recording !== undefined) return findings.slice(0, 1);
  const [broken, ...others] = findings.filter(({ violation }) => violation.checker === 'invariants');
  if (broken === undefined) return [first];
  const shortest = others.reduce((best, other) => (isShorter(other, best) ? other : best), broken);
  return first === broken ? [shortest] : [shortest, first];
}
