/** Sends a test's recorded requests before the test itself, and undoes their changes in the databases. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Replay } from '../../harness/races/trial.ts';
import { Application } from '../user-tests/application.ts';
import type { DataWatch } from './data/data-watch.ts';
import { Exchanges } from './exchanges.ts';
import type { TrialSetting } from './setting.ts';
import { followUpMs } from './statement-watch.ts';

export function warmUp(
  { system, nodes, credentials }: TrialSetting,
  data: DataWatch,
  replays: readonly Replay[],
): Promise<void> {
  const application = new Application(system, nodes, credentials);
  const exchanges = new Exchanges();
  return data.undoing(async () => {
    for (const replay of replays) {
      const request = exchanges.requestOf(replay);
      exchanges.add(replay.position, { request, response: await application.send(request) });
      await sleep(followUpMs.limit);
    }
  });
}
