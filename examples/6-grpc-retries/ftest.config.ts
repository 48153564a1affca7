/**
 * A gRPC client whose retry policy repeats adds that were answered with UNAVAILABLE, so that they count twice. The fix
 * is to retry only idempotent calls, or to give each add an id that the server remembers. Install @grpc/grpc-js, and start
 * server.js first.
 *
 *     npx ftest grpc-counter --config examples/6-grpc-retries/ftest.config.ts --time-limit 3
 */
import { type Client, credentials, makeGenericClientConstructor } from '@grpc/grpc-js';
import { defineCluster, defineConfig, type Endpoint } from 'ftest';
// @ts-expect-error: this JavaScript module has no types.
import { counter } from './service.js';

const retryPolicy = {
  maxAttempts: 3,
  initialBackoff: '0.01s',
  maxBackoff: '0.1s',
  backoffMultiplier: 2,
  retryableStatusCodes: ['UNAVAILABLE'],
};
const serviceConfig = JSON.stringify({ methodConfig: [{ name: [{ service: 'Counter' }], retryPolicy }] });

type Answer = (error: Error | null, answer: { readonly sum?: number }) => void;
type Calls = Client & Record<'add' | 'read' | 'remove', (request: object, answer: Answer) => void>;
const CounterClient = makeGenericClientConstructor(counter, 'Counter');

const open = ({ address }: Endpoint): Calls =>
  new CounterClient(address, credentials.createInsecure(), {
    'grpc.service_config': serviceConfig,
  }) as unknown as Calls;

const call = (client: Calls, method: 'add' | 'read' | 'remove', request: object) =>
  new Promise<{ readonly sum?: number }>((resolve, reject) => {
    client[method](request, (error, answer) => (error ? reject(error) : resolve(answer)));
  });

const target = defineCluster({
  name: 'grpc-counter',
  defaultWorkload: 'counter',
  nodes: ['127.0.0.1:4811'],
  disposable: true,
  faults: {},
  recoveryMs: 1000,
  clients: {
    counter({ endpoint, prefix }) {
      const client = open(endpoint);
      return {
        async invoke({ f, key, value }) {
          const { sum } = await call(client, f === 'add' ? 'add' : 'read', { key: `${prefix}${key}`, delta: value });
          return f === 'add' ? { type: 'ok' } : { type: 'ok', value: sum };
        },
        close: () => client.close(),
      };
    },
  },
  async removeData(prefix, [node]) {
    const client = open(node!);
    await call(client, 'remove', { prefix });
    client.close();
  },
});

export default defineConfig({ targets: [target] });
