/** `races`: searches an application for races, and stores the findings. */

import { readOptions } from '../../engine/options/read-options.ts';
import { type GivenOptions, type LibraryOptions, withDefaults } from '../../engine/options/table.ts';
import { type Controls, type ProgressEvent, splitControls } from '../../engine/progress.ts';
import { reportedToJunit } from '../../engine/runs/runs-results.ts';
import { checkStore, checkWritable } from '../../engine/runs/writable.ts';
import { splitParts } from '../../engine/spec/parts.ts';
import { SpecError } from '../../harness/diagnostics/bad-input.ts';
import { specOptions } from '../../harness/options/spec-options.ts';
import type { Workload } from '../../harness/parts/test-parts.ts';
import { registerCommand } from '../../harness/secrets/secrets.ts';
import type { TestSpec } from '../../harness/spec/spec.ts';
import type { ServerDefinition } from '../../harness/systems/server-definition.ts';
import { unnamedStack } from '../../harness/systems/stack.ts';
import type { RaceSettings } from '../model/results.ts';
import type { RaceResults } from '../model/verdict.ts';
import { defaultAcceptedFile, isAcceptedBy, readAccepted } from './accepted-file.ts';

/** The options of `ftest races`. */
export interface RacesOptions extends Omit<LibraryOptions<'races'>, 'workload'>, Controls {
  /** The name of a target in the config file, or the result of defineTarget or defineStack. With `compose`, it is `stack`. */
  readonly target: string | ServerDefinition;
  /** The name of a scenario, or the result of defineScenario. Default: all of the target's scenarios. */
  readonly workload?: string | Workload | undefined;
}

/**
 * Records the requests of sequential tests, runs them concurrently and with crashes, and reports the outcomes that no
 * serial order has. Resolves with the output of `ftest races --json`. Throws a BadInput for an invalid option or file.
 */
export async function races(input: RacesOptions): Promise<RaceResults> {
  const startedAt = new Date();
  const [session, { target = input.compose && unnamedStack, workload, ...fields }] = splitControls(input);
  const { names, byValue } = splitParts({ target, workload });
  if (names.target === undefined)
    throw SpecError.missingValue('target is missing: name an application, or a stack with --compose');
  const given = readOptions('races', { ...fields, workload: names.workload }, ['target']);
  checkOptions(given);
  registerCommand(given.test ?? '');
  const mustExist = given.acceptedFile !== undefined && !given.accept;
  const accepted = readAccepted(given.acceptedFile ?? defaultAcceptedFile, names.target, mustExist);
  const settings: RaceSettings = {
    ignore: accepted.ignore,
    isAccepted: (identity, hints) => isAcceptedBy(accepted.entries, identity, hints),
  };

  let started: TestSpec | undefined;
  const emit = (event: ProgressEvent): unknown => {
    if (event.type === 'start') {
      // A misspelt target should not leave an empty store behind.
      checkStore(withDefaults('races', given).store);
      started = event.spec;
    }
    return session.emit(event);
  };
  // Every thread that reads a config file loads this module, but few of them search.
  const [{ searchRaces }, { concludeSearch }] = await Promise.all([
    import('./search.ts'),
    import('./conclude-search.ts'),
  ]);
  try {
    const { spec, runsAsProcesses, images, runsInDocker, ...found } = await searchRaces(
      { ...given, target, workload },
      settings,
      {
        ...session,
        emit,
      },
    );
    const { supervised, yieldAt, startTime } = specOptions(spec);
    const moved = { ...given, supervised, yieldAt, startTime };
    return await concludeSearch(
      found,
      {
        spec,
        given: moved,
        accepted,
        isByValue: byValue !== undefined,
        runsAsProcesses,
        images,
        runsInDocker,
        startedAt,
      },
      session,
    );
  } catch (error) {
    throw started === undefined ? error : reportedToJunit(error, started, given.junit);
  }
}

function checkOptions(given: GivenOptions<'races'>): void {
  const { junit, accept, acceptedFile, queue, runtime = 'sim' } = given;
  if (given.harOrigin !== undefined && given.har === undefined) throw SpecError.conflict('--har-origin needs --har');
  if (junit !== undefined) checkWritable('--junit', junit);
  if (accept) checkWritable('--accepted-file', acceptedFile ?? defaultAcceptedFile);
  if (queue !== undefined && runtime !== 'sim')
    throw SpecError.conflict(`races can use a queue only in the simulator: remove --queue or --runtime ${runtime}`);
}
