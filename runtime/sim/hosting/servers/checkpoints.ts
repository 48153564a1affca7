/** Finds or makes the checkpoint from which a run with a boot seed continues. */
import { createHash, randomUUID } from 'node:crypto';
import { specOptions } from '../../../../harness/options/spec-options.ts';
import type { Execution, Session } from '../../../../harness/run/interfaces.ts';
import { needsDiskModel } from '../../../disk/node-disk.ts';
import { Checkpoint } from '../../linux/checkpoint/checkpoint.ts';
import { BootAgain, SharedBoot } from '../../linux/checkpoint/shared-boot.ts';

/** The number of boots with different inputs that one key may have. */
const variantsMax = 4;

/** Lists what usually changes a boot. It need not be complete, because playback notices any difference. */
function keyOf({ test, journal }: Session): string {
  const { spec } = test;
  const { bootSeed, bootPrepare, bootRequests, supervised, targetOption, tls, audit, warmUpMs } = specOptions(spec);
  const system = [spec.target, test.nodeIds, targetOption, tls, supervised, warmUpMs, needsDiskModel(test)];
  const scenario = bootPrepare || bootRequests !== undefined ? [spec.workload, bootRequests, audit] : [];
  const key = JSON.stringify([bootSeed, system, scenario, journal.programSteps !== undefined]);
  return createHash('sha1').update(key).digest('hex');
}

/** Repeats `attempt` until it does not throw a BootAgain. */
export async function fromCheckpoint(
  session: Session,
  imageFolder: string,
  attempt: (boot: SharedBoot) => Promise<Execution>,
): Promise<Execution> {
  const { journal, test } = session;
  const key = keyOf(session);
  const refusals = new Map<string, string>();
  for (let variant = 0; ; ) {
    const isShared = variant < variantsMax;
    const checkpoint = new Checkpoint(imageFolder, isShared ? `${key}-${variant}` : randomUUID());
    if (!isShared) {
      journal.announce?.(
        `the boots of ${test.spec.target} differ although they have the same seed, so each run boots again: its plan, setUp, and prepare must not keep state between runs`,
      );
    }
    try {
      const execution = await attempt(new SharedBoot(checkpoint, await checkpoint.open(), refusals));
      for (const [id, reason] of refusals)
        journal.announce?.(`${id} has no checkpoint, and boots in each run: ${reason}`);
      return execution;
    } catch (error) {
      if (!(error instanceof BootAgain)) throw error;
      if (error.hasOtherInputs) variant++;
    } finally {
      if (isShared) checkpoint.close();
      else checkpoint.remove();
    }
  }
}
