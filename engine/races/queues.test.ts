import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { replay } from '../../index.ts';
import { findProgram } from '../../runtime/installed.ts';
import { canSimulate, folderWith } from '../../targets/real/databases/testing/target.ts';

const config = fileURLToPath(new URL('testing/queues/ftest.config.ts', import.meta.url));

/** A finding's file limits the search to the crashes of the job. */
async function crash(target, job, isFixed) {
  const hold = { site: 'none', skip: 0 };
  const race = {
    kind: 'crash',
    requests: [job],
    places: ['ledger'],
    form: 'crash',
    order: { first: 0, holds: [hold], copies: 1 },
  };
  const text = `target: ${target}\ntarget-option: fixed=${isFixed},workers=1\nrace: ${JSON.stringify(race)}\n`;
  const { findings } = await replay({ run: join(folderWith({ 'finding.yaml': text }), 'finding.yaml'), config });
  return findings[0];
}

const queues = [
  ['celery', 'job credit', process.env.FTEST_PYTHON],
  ['bullmq', 'job credit', true],
  ['pg-boss', 'job credit', process.env.FTEST_RUNNERS],
  ['sidekiq', 'job Credit', findProgram('sidekiq')],
];

for (const [target, job, isInstalled] of queues) {
  test.skipIf(!canSimulate || !isInstalled)(
    `${target} delivers an interrupted job again`,
    { timeout: 400_000 },
    async () => {
      expect(await crash(target, job, false)).toMatchObject({
        reason: 'reproduced',
        race: { symptom: 'duplicate', jobs: [{ name: job, kind: 'task', trigger: 'POST /orders' }] },
      });
      expect(await crash(target, job, true)).toMatchObject({ reason: 'not reproduced, in 2 orders' });
    },
  );
}
