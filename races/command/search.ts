/** Connects the search for races to the options, the workers, and the progress events. */

import { loadSqlParser } from '../../application/sql/sql-parser.ts';
import type { GivenOptions } from '../../engine/options/table.ts';
import type { Session } from '../../engine/progress.ts';
import { withCheckpoints } from '../../engine/simulator/checkpoints.ts';
import { withRestarts } from '../../engine/simulator/restarts.ts';
import { registerCredentials } from '../../harness/secrets/known-credentials.ts';
import { maskSecrets, withOutputMasked } from '../../harness/secrets/secrets.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { receiveBroadcasts } from '../../harness/support/broadcast.ts';
import type { RaceSearchResults, RaceSettings } from '../model/results.ts';
import type { RaceResults } from '../model/verdict.ts';
import { describeOrder } from '../report/races-text.ts';
import { RaceSearch } from '../search/race-search.ts';
import { OrderFile } from './order-file.ts';
import { imageFactsOf, type PreparedRaces, prepareRaces, runsAsProcesses } from './raced-tests.ts';
import { SearchPool } from './search-pool.ts';
import { type Attempt, ServerAdjuster } from './server-adjuster.ts';

const progressEveryMs = 250;

type SearchInput = object & Pick<GivenOptions<'races'>, 'test' | 'harvest'>;

type SearchResults = RaceSearchResults &
  Pick<RaceResults, 'runsAsProcesses' | 'runsInDocker' | 'images'> & { readonly spec: TestSpec };

/** Resolves with the results so far if the session's signal aborts. Throws a SpecError for invalid input. */
export function searchRaces(input: object, settings: RaceSettings, session: Session): Promise<SearchResults> {
  const adjuster = new ServerAdjuster();
  return withRestarts(session, input, (each, options) => searchOnce(options, settings, each, adjuster));
}

async function searchOnce(
  input: SearchInput,
  settings: RaceSettings,
  session: Session,
  adjuster: ServerAdjuster,
): Promise<SearchResults> {
  const prepared = await prepareRaces(input, session, settings.selection);
  const { tests, registry } = prepared;
  const { trial: _, ...spec } = prepared.spec;
  await session.emit({ type: 'start', spec });
  for (const message of prepared.notices ?? []) session.emit({ type: 'notice', message });
  await loadSqlParser();
  const { results, error } = await adjuster.search(prepared, session, (adjusted) =>
    withCheckpoints(spec, registry, () => attemptSearch({ ...prepared, tests: adjusted }, input, settings, session)),
  );
  if (error !== undefined) throw error;
  const hasHarvest = tests.some((test) => test.spec.trial?.source.kind === 'harvest');
  return {
    ...withOutputMasked(results),
    spec,
    runsAsProcesses: !hasHarvest && runsAsProcesses(prepared),
    ...imageFactsOf(prepared),
  };
}

async function attemptSearch(
  prepared: PreparedRaces,
  input: SearchInput,
  settings: RaceSettings,
  session: Session,
): Promise<Attempt> {
  const { tests, options, skippedScenarios, spec } = prepared;
  const { emit, signal } = session;
  const notify = (message: string): void => void emit({ type: 'notice', message });
  // A replay has other pairs than a search, and must not use up the change that the next search would start with.
  const orderFile = settings.only === undefined ? new OrderFile(options.store, spec.target, notify) : undefined;
  const orderState = orderFile?.read();
  const { runs: pool, width } = await SearchPool.start(prepared, session);
  const ended = new AbortController();
  const stopped = AbortSignal.any([signal, ended.signal]);
  const search = new RaceSearch({
    ...settings,
    tests,
    skippedScenarios,
    width,
    forMs: options.forMs,
    stagesMax: options.stages,
    isStrict: options.strict === true,
    isAccepting: options.accept,
    orderState,
    commands: { command: maskSecrets(input.test ?? ''), harvest: maskSecrets(input.harvest ?? '') },
    onOrder: (reasons) => options.quiet || notify(describeOrder(reasons)),
    nowMs: () => performance.now(),
    async run(trial) {
      stopped.throwIfAborted();
      const results = await pool.run(trial, signal).finally(() => stopped.throwIfAborted());
      registerCredentials(results.trial?.credentials);
      return results;
    },
    onFinding: (finding) => emit({ type: 'race', finding: withOutputMasked(finding) }),
  });
  const stopReceiving = receiveBroadcasts(['notice', 'warning'], emit);
  const timer = setInterval(
    () => emit({ type: 'races', counts: search.counts, remainingMs: search.remainingMs }),
    progressEveryMs,
  );
  try {
    await search.run();
  } catch (error) {
    if (!signal.aborted) return { results: search.results, error };
  } finally {
    ended.abort();
    clearInterval(timer);
    stopReceiving();
    await pool.close();
  }
  orderFile?.add(search.orderUpdate);
  return { results: search.results };
}
