/** Connects the search for races to the options, the workers, and the progress events. */

import { RaceSearch } from '../../explore/races/race-search.ts';
import type { RaceSearchResults, RaceSettings } from '../../harness/races/results.ts';
import type { RaceResults } from '../../harness/races/verdict.ts';
import { registerCredentials } from '../../harness/secrets/known-credentials.ts';
import { maskSecrets, withOutputMasked } from '../../harness/secrets/secrets.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { loadSqlParser } from '../../harness/sql/sql-parser.ts';
import { receiveBroadcasts } from '../../harness/support/broadcast.ts';
import { describeOrder } from '../../reports/races/races-text.ts';
import type { GivenOptions } from '../options/table.ts';
import type { Session } from '../progress.ts';
import { withCheckpoints } from '../simulator/checkpoints.ts';
import { withRestarts } from '../simulator/restarts.ts';
import { OrderFile } from './order-file.ts';
import { imageFactsOf, prepareRaces, runsAsProcesses } from './raced-tests.ts';
import { SearchPool } from './search-pool.ts';

const progressEveryMs = 250;

/** Resolves with the results so far if the session's signal aborts. Throws a SpecError for invalid input. */
export const searchRaces = (input: object, settings: RaceSettings, session: Session): ReturnType<typeof searchOnce> =>
  withRestarts(session, input, (each, options) => searchOnce(options, settings, each));

async function searchOnce(
  input: object & Pick<GivenOptions<'races'>, 'test' | 'harvest'>,
  settings: RaceSettings,
  session: Session,
): Promise<
  RaceSearchResults & Pick<RaceResults, 'runsAsProcesses' | 'runsInDocker' | 'images'> & { readonly spec: TestSpec }
> {
  const prepared = await prepareRaces(input, session, settings.selection);
  const { tests, registry, options, skippedScenarios } = prepared;
  const { trial: _, ...spec } = prepared.spec;
  const { emit, signal } = session;
  await emit({ type: 'start', spec });
  const notify = (message: string): void => void emit({ type: 'notice', message });
  for (const notice of prepared.notices ?? []) notify(notice);
  // A replay has other pairs than a search, and must not use up the change that the next search would start with.
  const orderFile = settings.only === undefined ? new OrderFile(options.store, spec.target, notify) : undefined;
  const orderState = orderFile?.read();
  await loadSqlParser();
  return withCheckpoints(spec, registry, async () => {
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
      if (!signal.aborted) throw error;
    } finally {
      ended.abort();
      clearInterval(timer);
      stopReceiving();
      await pool.close();
    }
    orderFile?.add(search.orderUpdate);
    const hasHarvest = tests.some((test) => test.spec.trial?.source.kind === 'harvest');
    return {
      ...withOutputMasked(search.results),
      spec,
      runsAsProcesses: !hasHarvest && runsAsProcesses(prepared),
      ...imageFactsOf(prepared),
    };
  });
}
