import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { readOptions } from '../../engine/options/read-options.ts';
import { splitControls } from '../../engine/progress.ts';
import { findProgram } from '../../runtime/installed.ts';
import { folderWith } from '../../targets/real/databases/testing/target.ts';
import { recheckSettings, verdictOfRecheck } from './recheck.ts';
import { searchRaces } from './search.ts';
import { needForRealTrials, useRecordedTrials } from './testing/recorded-races.ts';

const config = fileURLToPath(new URL('testing/queues/ftest.config.ts', import.meta.url));

useRecordedTrials({
  fixtures: [dirname(config)],
  alwaysLive: [
    'celery delivers an interrupted job again',
    'bullmq delivers an interrupted job again',
    'pg-boss delivers an interrupted job again',
    'sidekiq delivers an interrupted job again',
  ],
});

/** Searches only the crashes of the job, like the replay of a finding, but with a fixed seed. */
async function crash(target, job, isFixed) {
  const hold = { site: 'none', skip: 0 };
  const race = {
    kind: 'crash',
    requests: [job],
    places: ['ledger'],
    form: 'crash',
    order: { first: 0, holds: [hold], copies: 1 },
  };
  const targetOption = `fixed=${isFixed},workers=1`;
  const [session, given] = splitControls({ config, targetOption, seed: 1, workers: 1, store: folderWith({}) });
  const kept = { target, race, options: readOptions('races', given) };
  const settings = recheckSettings(kept, { ignore: [], entries: [] });
  return verdictOfRecheck(kept, await searchRaces({ ...kept.options, target }, settings, session));
}

const queues = [
  ['celery', 'job credit', process.env.FTEST_PYTHON],
  ['bullmq', 'job credit', true],
  ['pg-boss', 'job credit', process.env.FTEST_RUNNERS],
  ['sidekiq', 'job Credit', findProgram('sidekiq')],
];

for (const [target, job, isInstalled] of queues) {
  test(`${target} delivers an interrupted job again`, async () => {
    needForRealTrials(isInstalled, target);
    expect(await crash(target, job, false)).toMatchObject({
      reason: 'reproduced',
      race: {
        symptom: 'duplicate',
        places: ['ledger'],
        jobs: [{ name: job, kind: 'task', trigger: 'POST /orders' }],
      },
    });
  });

  test(`an idempotent job of ${target} passes`, async () => {
    needForRealTrials(isInstalled, target);
    expect(await crash(target, job, true)).toMatchObject({ reason: 'not reproduced, in 2 orders' });
  });
}
