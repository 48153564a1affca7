import { expect, onTestFinished, test, vi } from 'vitest';
import { clientPort, Gateway } from './gateway.ts';
import { openWatch } from './watch.ts';

test('a progress notification counts only after the member has announced the watch', async () => {
  const answers = [
    { header: { revision: '22' } },
    { header: { revision: '22' }, created: true },
    { header: { revision: '23' } },
  ];
  const stream = vi.spyOn(Gateway.prototype, 'stream').mockImplementation(async (_method, _messages, onResult) => {
    for (const answer of answers) onResult(answer);
  });
  const endpoint = { node: 'n1', host: '127.0.0.1', ports: { [clientPort]: clientPort } };
  const client = openWatch({ endpoint, options: { progress: 'requested' } });
  onTestFinished(() => {
    client.close();
    stream.mockRestore();
  });
  const { signal } = new AbortController();

  await client.invoke({ f: 'watch', value: { id: 1, key: null, from: 1 } }, signal);
  const { value } = await client.invoke({ f: 'poll', value: { id: 1 } }, signal);
  expect(value.responses).toEqual([{ progress: 23 }]);
});
