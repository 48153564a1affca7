/**
 * Repeats a harvest that has failed, because the target may be wrong. Its plan may have variables that break the suite, its defaults
 * may have one that the suite lacks, and a suite that creates its own tables needs no migration.
 */

import { BadInput } from '../../../harness/diagnostics/bad-input.ts';
import { maskCredentials } from '../../../harness/secrets/secrets.ts';
import { displayText } from '../../../history/display.ts';
import { errorIn } from '../../model/harvest/failed-replay.ts';
import { hasOwnSchema } from '../../model/harvest/suite-server.ts';
import { type HarvestAttempt, type HarvestedSuite, type HarvestSetting, harvestSuite } from './harvest-suite.ts';
import { PreparationFailed } from './temporary-databases.ts';

type Outcome = HarvestedSuite | PreparationFailed;

const asConfigured: HarvestAttempt = { skipsMigration: false, usesDefaults: false, omitsPlanVariables: false };

const attemptHarvest = (setting: HarvestSetting, attempt: HarvestAttempt): Promise<Outcome> =>
  harvestSuite({ ...setting, ...attempt }).catch((error) =>
    error instanceof PreparationFailed ? error : Promise.reject(error),
  );

/** A suite that has passed without a writing request would not gain from further variables. */
const hasFailed = (outcome: Outcome): boolean =>
  outcome instanceof PreparationFailed || (outcome.harvest.cases.length === 0 && outcome.exitCode !== 0);

function describeFailure(outcome: Outcome): string {
  const isOfSuite = !(outcome instanceof PreparationFailed);
  const [heading, ...output] = isOfSuite
    ? ['the command has failed without a writing request.', ...outcome.output]
    : outcome.message.split('\n');
  // A runner's last line is only its summary.
  const quoted = errorIn(output) ?? (isOfSuite ? undefined : output.at(-1));
  return displayText(maskCredentials(quoted === undefined ? heading! : `${heading} ${quoted}`));
}

interface Retry {
  readonly fields: Partial<HarvestAttempt>;
  readonly notice: string;
  mayHelp(failure: Outcome, setting: HarvestSetting): boolean;
}

const retries: readonly Retry[] = [
  {
    fields: { omitsPlanVariables: true },
    notice: "harvesting again without the variables of the target's plan",
    mayHelp: (failure) => !(failure instanceof PreparationFailed),
  },
  {
    fields: { usesDefaults: true },
    notice: "harvesting again with the target's defaultEnvironment",
    // A schema's files do not depend on variables.
    mayHelp: (failure, { system }) =>
      system.defaultEnvironment !== undefined &&
      !(failure instanceof PreparationFailed && failure.cause instanceof BadInput),
  },
];

/** If all fail, resolves with the last failure that had the plan's variables, and with the suite's rather than a migration's. */
async function harvestWithAnyVariables(setting: HarvestSetting, skipsMigration: boolean): Promise<Outcome> {
  const first = { ...asConfigured, skipsMigration };
  let reported = await attemptHarvest(setting, first);
  let latest = reported;
  for (const { fields, notice, mayHelp } of retries) {
    if (!hasFailed(latest)) return latest;
    if (!mayHelp(reported, setting)) continue;
    setting.announce(describeFailure(latest));
    setting.announce(notice);
    latest = await attemptHarvest(setting, { ...first, ...fields });
    if (fields.usesDefaults && !(latest instanceof PreparationFailed)) reported = latest;
  }
  return hasFailed(latest) ? reported : latest;
}

/** Makes only the first attempt. Resolves with undefined if the target's schema or migration fails. */
export async function harvestOnce(setting: HarvestSetting): Promise<HarvestedSuite | undefined> {
  const outcome = await attemptHarvest(setting, asConfigured);
  return outcome instanceof PreparationFailed ? undefined : outcome;
}

/** Rejects with the error of the target's schema or migration, unless the suite has its own tables. */
export async function harvestWithFallbacks(setting: HarvestSetting): Promise<HarvestedSuite> {
  const outcome = await harvestWithAnyVariables(setting, false);
  if (!(outcome instanceof PreparationFailed)) return outcome;
  setting.announce(describeFailure(outcome));
  setting.announce(
    "harvesting again without the target's schema and migration, in case the suite creates its own tables",
  );
  const alone = await harvestWithAnyVariables(setting, true);
  if (alone instanceof PreparationFailed || !hasOwnSchema(alone.harvest.server)) throw outcome.cause;
  return alone;
}
