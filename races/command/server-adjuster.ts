/** Starts a search again with a server that is more like the harvested suite, if the server does not work as its target describes it. */

import type { Session } from '../../engine/progress.ts';
import { restartAfter } from '../../engine/simulator/restarts.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { failureClasses, ProgramNotStarted } from '../../harness/diagnostics/failures.ts';
import { SupervisorNeeded } from '../../harness/diagnostics/supervisor-needed.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import { isSupervisorPlatform } from '../../harness/systems/native-platform.ts';
import type { ServerDefinition } from '../../harness/systems/server-definition.ts';
import { displayText } from '../../history/display.ts';
import { readHarvest, type StoredHarvest } from '../harvest/stored-harvest.ts';
import { furtherVariablesOf } from '../harvest/suite-variables.ts';
import { AdjustmentSearch } from '../model/harvest/adjustment-search.ts';
import type { Remedies, ServerFailure } from '../model/harvest/adjustments.ts';
import { errorIn, quoteServer } from '../model/harvest/failed-replay.ts';
import { hasOwnSchema, type ServerAdjustments } from '../model/harvest/suite-server.ts';
import type { RaceSearchResults } from '../model/results.ts';
import type { RacedTest } from '../search/trials.ts';
import type { PreparedRaces } from './raced-tests.ts';

/** The outcome of a search, which may have ended with an error. */
export interface Attempt {
  readonly results: RaceSearchResults;
  readonly error?: unknown;
}

const isExplained = (error: unknown): error is Error =>
  error instanceof BadInput || (error instanceof Error && Object.hasOwn(failureClasses, error.name));

interface FailedAttempt extends ServerFailure {
  readonly attempt: Attempt;
}

function symptomOf({ message }: Error): string {
  const [heading = '', ...log] = maskSecrets(message).split('\n');
  const quoted = errorIn(log) ?? log.at(-1);
  return quoted === undefined ? heading : `${heading} … ${quoted}`;
}

/** Returns undefined if the server has worked, or if the search has failed for another reason. */
function failureOf(attempt: Attempt): FailedAttempt | undefined {
  const { error, results } = attempt;
  const { counts, problems, failedReplays = [] } = results;
  if (counts.routesReplayed || counts.pairs > 0) return undefined;
  if (error === undefined) {
    const replays = failedReplays.map((each) => `${each.request} ${each.deviation}. ${quoteServer(each)}`);
    const text = [...replays, ...problems].join('\n');
    return { attempt, text, symptom: text.split('\n')[0]!, hasStarted: true };
  }
  if (!isExplained(error)) return undefined;
  const start = error instanceof ProgramNotStarted ? error.start : undefined;
  return { attempt, text: error.message, symptom: symptomOf(error), hasStarted: false, start };
}

function withAdjustments(test: RacedTest, adjustments: ServerAdjustments): RacedTest {
  const adjusted = (spec: TestSpec): TestSpec => {
    const { source } = spec.trial!;
    return source.kind === 'harvest'
      ? { ...spec, trial: { ...spec.trial!, source: { ...source, adjustments } } }
      : spec;
  };
  return { ...test, spec: adjusted(test.spec), withTwoCopies: test.withTwoCopies && adjusted(test.withTwoCopies) };
}

function remediesOf(harvest: StoredHarvest, { defaultEnvironment = {} }: ServerDefinition): Remedies {
  const { server, variables, usesSqlite = false, isSqliteOfPython = false } = harvest;
  const { ofShell, withheld } = furtherVariablesOf(variables);
  return {
    shellVariables: Object.keys(ofShell),
    withheldVariables: Object.keys(withheld),
    defaultVariables: Object.keys(defaultEnvironment).filter((name) => !(name in variables.taken)),
    hasSchema: hasOwnSchema(server),
    usesSqlite: usesSqlite && isSqliteOfPython,
    application: server.application?.name,
  };
}

/** Keeps its state while a command starts again under the supervisor. */
export class ServerAdjuster {
  #search: AdjustmentSearch<FailedAttempt> | undefined;

  /** Throws a SupervisorNeeded if nothing helps a server in the simulator of Node.js. */
  async search(
    { tests, test: { system } }: PreparedRaces,
    { emit, signal }: Session,
    attempt: (tests: readonly RacedTest[]) => Promise<Attempt>,
  ): Promise<Attempt> {
    const source = tests.map(({ spec }) => spec.trial!.source).find((each) => each.kind === 'harvest');
    if (source === undefined) return attempt(tests);
    const harvest = readHarvest(source.folder);
    this.#search ??= new AdjustmentSearch(harvest.server.adjustments, remediesOf(harvest, system as ServerDefinition));
    const search = this.#search;
    for (;;) {
      const outcome = await attempt(tests.map((test) => withAdjustments(test, search.current)));
      const failure = signal.aborted || restartAfter(outcome.error) ? undefined : failureOf(outcome);
      if (failure === undefined) return outcome;
      const next = search.next(failure);
      if (next === undefined) return this.#giveUp(search.reported!);
      for (const message of [failure.symptom, `starting again ${next.description}`])
        emit({ type: 'notice', message: displayText(message) });
    }
  }

  #giveUp({ attempt, start, text }: FailedAttempt): Attempt {
    this.#search = undefined;
    if (start?.isNative !== false || !isSupervisorPlatform()) return attempt;
    throw new SupervisorNeeded(text, 'the server has not started in the simulator of Node.js');
  }
}
