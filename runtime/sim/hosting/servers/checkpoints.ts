/** Finds or makes the checkpoint from which a run with a boot seed continues. */

import { createHash, randomUUID } from 'node:crypto';
import { isSupervised, specOptions } from '../../../../harness/options/spec-options.ts';
import type { Execution } from '../../../../harness/results/execution.ts';
import type { Session } from '../../../../harness/run/interfaces.ts';
import { needsDiskModel } from '../../../disk/node-disk.ts';
import { Checkpoint, chainLimitsOf } from '../../linux/checkpoint/checkpoint.ts';
import { BootAgain, routeAlong, SharedBoot } from '../../linux/checkpoint/shared-boot.ts';
import type { DrivenBoot, DrivenTest } from './simulation-driver.ts';

/** The number of boots with different inputs that one key may have. */
const variantsMax = 4;

/** A chain needs up to three attempts, one more if a machine is refused, and one for each variant. */
const chainAttemptsMax = 4 + variantsMax;

const digestOf = (value: unknown): string => createHash('sha1').update(JSON.stringify(value)).digest('hex');

/** Returns a key for each of the run's checkpoints, from what usually changes a boot. That need not be complete, because playback notices any difference. */
function keysOf({ test, journal }: Session, driven: DrivenBoot | undefined): readonly string[] {
  const { spec } = test;
  const { bootSeed, bootPrepare, bootRequests, targetOption, tls, audit, warmUpMs, image } = specOptions(spec);
  const system = [
    spec.target,
    image,
    test.nodeIds,
    targetOption,
    tls,
    isSupervised(spec),
    specOptions(spec).yieldAt,
    specOptions(spec).gomaxprocs,
    specOptions(spec).startTime,
    warmUpMs,
    specOptions(spec).formationMs,
    needsDiskModel(test),
    'setUpService' in test.system && test.service.name,
  ];
  const scenario = bootPrepare || bootRequests !== undefined ? [spec.workload, bootRequests, audit] : [];
  const keys = [digestOf([bootSeed, system, scenario, journal.programSteps !== undefined, driven?.key])];
  for (const { key } of driven?.checkpoints ?? []) keys.push(digestOf([keys.at(-1), key]));
  return keys;
}

/** Repeats `attempt` until it does not throw a BootAgain. */
export async function fromCheckpoint(
  session: Session,
  imageFolder: string,
  attempt: (boot: SharedBoot | undefined) => Promise<Execution>,
): Promise<Execution> {
  const { journal, test } = session;
  const { driver }: DrivenTest = test;
  const keys = keysOf(session, driver?.boot);
  const commonIndex = (driver?.boot.checkpoints ?? []).findLastIndex(({ isCommon }) => isCommon) + 1;
  const limits = driver && chainLimitsOf(driver.boot.keptBytes);
  const refusals = new Map<string, string>();
  for (let variant = 0, attempts = 0; ; attempts++) {
    const isShared = variant < variantsMax;
    const chain = keys.map((key) => new Checkpoint(imageFolder, isShared ? `${key}-${variant}` : randomUUID(), limits));
    if (!isShared) {
      journal.announce?.(
        `the boots of ${test.spec.target} differ although they have the same seed, so each run boots again: its plan, setUp, and prepare must not keep state between runs, and no other command may create stores in the working folder meanwhile`,
      );
    }
    // A chain cannot be made without playing it back, or if it does not fit into the memory. A driven run does not have to repeat exactly.
    if (chain.length > 1 && (!isShared || attempts >= chainAttemptsMax)) return attempt(undefined);
    try {
      const execution = await attempt(new SharedBoot(await routeAlong(chain, commonIndex), refusals));
      for (const [id, reason] of refusals)
        journal.announce?.(
          `${id} has no checkpoint, and boots in each run: ${reason}. The results stay correct, but runs are slower. See Limits in docs/reference/checkpoints.md.`,
        );
      return execution;
    } catch (error) {
      if (!(error instanceof BootAgain)) throw error;
      if (error.hasOtherInputs) variant++;
    } finally {
      for (const checkpoint of chain) checkpoint[isShared ? 'close' : 'remove']();
    }
  }
}
