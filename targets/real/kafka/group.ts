/** The single consumer group of a run. */
import type { ClientSetting } from '../../../harness/systems/server-definition.ts';
import { Broker } from './broker.ts';
import { clientPort } from './client.ts';

export const group = 'ftest';

/** An empty topic. Committing an offset for it proves that the coordinator can still write. */
export const confirmationTopic = 'confirmations';

const responseTimeoutMs = 2000;

/**
 * Returns the group's committed offset in a topic. A deposed coordinator would return a stale offset, so only a
 * coordinator that has just replicated a write is trusted.
 */
export async function committedOffset(setting: ClientSetting, topic: string): Promise<number> {
  const answers = setting.endpoints.map(async ({ node }) => {
    const broker = await Broker.open(setting.reach(`${node}:${clientPort}`));
    const timer = setTimeout(() => broker.close(), responseTimeoutMs);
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
