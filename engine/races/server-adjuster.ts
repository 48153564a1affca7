/** Starts a search again with a server that is more like the harvested suite, if the server does not work as its target describes it. */

import type { RacedTest } from '../../explore/races/trials.ts';
import { BadInput } from '../../harness/diagnostics/bad-input.ts';
import { failureClasses, HarvestNotStarted } from '../../harness/diagnostics/failures.ts';
import { SupervisorNeeded } from '../../harness/diagnostics/supervisor-needed.ts';
import {
  type Adjustment,
  nextAdjustment,
  type Remedies,
  type ServerFailure,
} from '../../harness/harvest/adjustments.ts';
import { errorIn } from '../../harness/harvest/failed-replay.ts';
import { hasOwnSchema, type ServerAdjustments } from '../../harness/harvest/suite-server.ts';
import type { RaceSearchResults } from '../../harness/races/results.ts';
import { maskSecrets } from '../../harness/secrets/secrets.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { ContainerSystem } from '../../harness/systems/container-system.ts';
import { isSupervisorPlatform } from '../../harness/systems/native-platform.ts';
import { displayText } from '../../history/display.ts';
import { readHarvest, type StoredHarvest } from '../../runtime/harvest/stored-harvest.ts';
import { withShellVariables } from '../../runtime/harvest/suite-variables.ts';
import type { Session } from '../progress.ts';
import { restartAfter } from '../simulator/restarts.ts';
import type { PreparedRaces } from './raced-tests.ts';

/** The outcome of a search, which may have ended with an error. */
export interface Attempt {
  readonly results: RaceSearchResults;
  readonly error?: unknown;
}

const isExplained = (error: unknown): error is Error =>
  error instanceof BadInput || (error instanceof Error && Object.hasOwn(failureClasses, error.name));

/** Returns undefined if the server has worked, or if the search has failed for another reason. */
function failureOf({ results, error }: Attempt): ServerFailure | undefined {
  const { counts, problems, failedReplays = [] } = results;
  if (counts.routesReplayed || counts.pairs > 0) return undefined;
  if (error === undefined)
    return { text: [...problems, ...failedReplays.flatMap(({ error, reply }) => [error, reply])].join('\n') };
  if (!isExplained(error)) return undefined;
  return { text: error.message, start: error instanceof HarvestNotStarted ? error.start : undefined };
}

function describeFailure({ error }: Attempt): string {
  if (!(error instanceof Error)) return 'no harvested request has behaved as in its test';
  const [heading = '', ...log] = maskSecrets(error.message).split('\n');
  const quoted = errorIn(log) ?? log.at(-1);
  return quoted === undefined ? heading : `${heading} … ${quoted}`;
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

function remediesOf({ server, variables }: StoredHarvest, { defaultEnvironment = {} }: ContainerSystem): Remedies {
  const { taken, withheld } = withShellVariables(variables);
  return {
    withheldVariables: Object.keys(withheld),
    defaultVariables: Object.keys(defaultEnvironment).filter((name) => !(name in taken)),
    hasSchema: hasOwnSchema(server),
    application: server.application?.name,
  };
}

/** Keeps its state while a command starts again under the supervisor. */
export class ServerAdjuster {
  #adjustments: ServerAdjustments | undefined;
  /** The failure before the first experiment. Those of the experiments say less about the target. */
  #reported: Attempt | undefined;

  async search(
    { tests, test: { system } }: PreparedRaces,
    { emit, signal }: Session,
    attempt: (tests: readonly RacedTest[]) => Promise<Attempt>,
  ): Promise<Attempt> {
    const source = tests.map(({ spec }) => spec.trial!.source).find((each) => each.kind === 'harvest');
    if (source === undefined) return attempt(tests);
    const harvest = readHarvest(source.folder);
    const remedies = remediesOf(harvest, system as ContainerSystem);
    this.#adjustments ??= harvest.server.adjustments;
    for (;;) {
      const adjustments: ServerAdjustments = this.#adjustments;
      const outcome = await attempt(tests.map((test) => withAdjustments(test, adjustments)));
      const failure = signal.aborted || restartAfter(outcome.error) ? undefined : failureOf(outcome);
      if (failure === undefined) return outcome;
      const next: Adjustment | undefined = nextAdjustment(adjustments, failure, remedies);
      if (next === undefined && failure.start?.isNative === false && isSupervisorPlatform()) {
        [this.#adjustments, this.#reported] = [undefined, undefined];
        throw new SupervisorNeeded(failure.text, 'the server has not started in the simulator of Node.js');
      }
      if (next === undefined) return this.#reported ?? outcome;
      if (next.isExperiment) this.#reported ??= outcome;
      this.#adjustments = next.adjustments;
      for (const message of [describeFailure(outcome), `starting again ${next.description}`])
        emit({ type: 'notice', message: displayText(message) });
    }
  }
}
