/** Runs the real search for races on a scripted application, which takes a few milliseconds. */

import type { Results } from '../../../harness/results/results.ts';
import type { RoleNodes, TestSpec } from '../../../harness/spec/spec.ts';
import { toySpec } from '../../../harness/testing/fixture.ts';
import type { RaceForm, RaceSearchResults } from '../../model/results.ts';
import type { Trial, TrialReport } from '../../model/trial.ts';
import { type Pair, PairChooser } from '../pairs.ts';
import { RaceSearch, type RaceSearchOptions } from '../race-search.ts';
import { type RecordedTest, recordTest } from '../recorded-test.ts';
import { SerialRuns } from '../serial-runs.ts';
import { type RacedTest, Trials } from '../trials.ts';
import type { ScriptedApplication, TrialFacts } from './scripted-application.ts';
import { ScriptedCluster } from './scripted-cluster.ts';
import { ScriptedExperiment } from './scripted-experiment.ts';
import { record, survey, watch } from './scripted-recording.ts';

export interface ScriptedResults extends RaceSearchResults {
  /** The trials that the search has run, in order. */
  readonly trials: readonly TrialFacts[];
}

const bootsBySeed = ['main', 'other', 'confirming'] as const;

function roleOf(role: 'app' | 'worker', length: number): RoleNodes {
  const nodes = Array.from({ length }, (_, index) => `${role}${index + 1}`);
  return { role, nodes, hasClients: role === 'app', hasQuorum: false };
}

function racedTestOf(application: ScriptedApplication): RacedTest {
  const { requests, runtime = 'sim', source = { kind: 'scenario', name: 'shop' }, webhooks, cron } = application;
  const workers = application.workers ?? Number(requests.some(({ job }) => job !== undefined));
  const specWith = (copies: number): TestSpec =>
    toySpec({
      seed: 0,
      runtime,
      trial: { source, testSeed: 0 },
      roles: [roleOf('app', copies), roleOf('worker', workers)],
    });
  return {
    spec: specWith(1),
    withTwoCopies: application.allowsTwoCopies ? specWith(2) : undefined,
    workerRoles: workers > 0 ? ['worker'] : [],
    webhooks,
    notifications: application.notifications,
    cron,
  };
}

const factsOf = ({ seed, trial }: TestSpec): TrialFacts => ({
  ...trial!,
  boot: bootsBySeed[seed] ?? `extra ${seed - bootsBySeed.length}`,
  script: trial!.experiment?.script.type ?? 'recording',
});

function reportOf(cluster: ScriptedCluster, facts: TrialFacts): TrialReport {
  const { experiment } = facts;
  if (experiment === undefined) return { recording: record(cluster) };
  if (experiment.script.type === 'watch') return { watched: watch(cluster, experiment) };
  if (experiment.script.type === 'survey') return { surveyed: survey(cluster) };
  const observation = new ScriptedExperiment(cluster, experiment).observe();
  return { observation: { ...observation, ...cluster.application.observation?.(facts) } };
}

/** Returns only the fields that a search reads. */
async function runTrial(application: ScriptedApplication, spec: TestSpec): Promise<Results> {
  const facts = factsOf(spec);
  const cluster = new ScriptedCluster(application, facts);
  const trial = { ...reportOf(cluster, facts), ...application.report?.(facts) };
  const isConsistent = application.isConsistent?.(cluster.database) ?? true;
  const checkers = {
    assertions: { valid: isConsistent, violated: [{ message: 'consistent' }], reason: 'the data is inconsistent' },
    nodes: { valid: !application.exits?.(facts), reason: 'app1 exited' },
  };
  return { trial, checkers } as unknown as Results;
}

const isFirstRunOfOrder = ({ experiment }: Trial): boolean =>
  experiment !== undefined && 'holds' in experiment.script && !experiment.isTraced && !experiment.probes;

/** The clock advances by one millisecond for each order with a hold, so `forMs` is a number of orders. */
export async function search(
  application: ScriptedApplication,
  options: Partial<RaceSearchOptions> = {},
): Promise<ScriptedResults> {
  const trials: TrialFacts[] = [];
  const raceSearch = new RaceSearch({
    tests: [racedTestOf(application)],
    run(spec) {
      trials.push(factsOf(spec));
      return runTrial(application, spec);
    },
    nowMs: () => trials.filter(isFirstRunOfOrder).length,
    forMs: 1000,
    width: 1,
    isStrict: false,
    ignore: [],
    skippedScenarios: [],
    isAccepted: () => false,
    onFinding() {},
    ...options,
  });
  await raceSearch.run();
  return { ...raceSearch.results, trials };
}

/** Returns the arguments of a `Comparison` or a `PairCheck` for the first request, sent twice. */
export async function firstPairOf(application: ScriptedApplication): Promise<[RecordedTest, Pair, SerialRuns]> {
  const test = await recordTest(new Trials(racedTestOf(application), (spec) => runTrial(application, spec)), []);
  if (typeof test === 'string') throw new Error(test);
  const pair = new PairChooser(false).pairsOf(test)[0]!;
  return [test, pair, new SerialRuns(test, pair)];
}

/**
 * Summarizes the first pair of a form: its findings, such as `state in accounts.value`, or else the code of its gap, or else its
 * status. Returns `unpaired` if there is no such pair.
 */
export function outcomeOf({ pairs, findings }: RaceSearchResults, form: RaceForm = 'twice'): string {
  const pair = pairs.find((each) => each.form === form);
  if (pair === undefined) return 'unpaired';
  const own = findings.filter((each) => each.form === form && String(each.requests) === String(pair.requests));
  if (own.length === 0) return pair.code ?? pair.status;
  return own.map(({ kind, places }) => (places.length === 0 ? kind : `${kind} in ${places.join(', ')}`)).join('; ');
}
