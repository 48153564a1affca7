import { afterEach, expect, test, vi } from 'vitest';
import { Agent, httpPort, Refusal } from './agent.ts';
import { openLock } from './lock.ts';

afterEach(() => vi.restoreAllMocks());

test('an acquisition is indeterminate if its token cannot be read', async () => {
  vi.spyOn(Agent.prototype, 'put').mockResolvedValueOnce({ ID: 'session' }).mockResolvedValue(true);
  vi.spyOn(Agent.prototype, 'get').mockRejectedValue(new Refusal('No cluster leader'));
  const client = openLock({ endpoint: { host: 'n1', ports: { [httpPort]: httpPort } }, options: {} });
  expect(await client.invoke({ f: 'acquire', value: { client: 1 } })).toMatchObject({ type: 'info' });
  client.close();
});
