/** The one group of consumers that a run has. */
import type { ClientSetting } from '../../../harness/systems/container-system.ts';
import { Broker } from './broker.ts';
import { clientPort } from './client.ts';

export const group = 'ftest';

/** Has no messages: an offset is committed for it only to see that the coordinator can write. */
export const confirmationTopic = 'confirmations';

const answeredWithinMs = 2000;

/**
 * Where the group goes on in a topic. A coordinator that has been replaced answers with what it knows, so only one counts
 * that has just had a write replicated.
 */
export async function committedOffset(setting: ClientSetting, topic: string): Promise<number> {
  const answers = setting.endpoints.map(async ({ node }) => {
    const broker = await Broker.open(setting.reach(`${node}:${clientPort}`));
    const timer = setTimeout(() => broker.close(), answeredWithinMs);
    try {
      await broker.commitOffset(group, confirmationTopic, 0);
      return await broker.committedOffset(group, topic);
    } finally {
      clearTimeout(timer);
      broker.close();
    }
  });
  return Promise.any(answers).catch(({ errors }: AggregateError) => {
    throw new Error(`no broker coordinates the group: ${errors.map(({ message }: Error) => message).join('; ')}`);
  });
}
