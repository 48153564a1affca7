/**
 * A FastAPI service and a Go service with real PostgreSQL in the deterministic simulator. In this folder:
 *
 *     python3 -m venv .venv && .venv/bin/pip install fastapi uvicorn 'psycopg[binary,pool]'
 *     npx ftest explore python-bank --target-option bug=lost-update
 *
 *     go build -C go -o bank
 *     npx ftest explore go-bank --target-option bug=lost-update
 */
import { fileURLToPath } from 'node:url';
import { defineConfig, defineTarget, HttpClient } from 'ftest';

const beside = (name: string) => fileURLToPath(new URL(name, import.meta.url));

const bank = (name: string, command: string[]) =>
  defineTarget({
    name,
    defaultWorkload: 'bank',
    databases: { db: { kind: 'postgres', schema: beside('../10-shop/schema.sql') } },
    clientPorts: [80],
    options: [{ name: 'bug', values: ['none', 'lost-update'], summary: 'The bug to plant.' }],
    plan: ({ ports, urls, options }) => ({
      command,
      environment: { PORT: String(ports[80]), DATABASE_URL: urls.db!, BUG: options.bug! },
    }),
    clients: {
      bank({ endpoint }) {
        const http = new HttpClient(endpoint);
        return {
          async invoke({ f, value }, signal) {
            const { status, json } = await (f === 'read'
              ? http.send('GET', '/accounts', undefined, signal)
              : http.send('POST', '/transfers', value, signal));
            if (status === 409) return { type: 'fail', error: 'precondition-failed' };
            if (status !== 200) throw new Error(`status ${status}`);
            return { type: 'ok', value: f === 'read' ? json : value };
          },
          close: () => http.close(),
        };
      },
    },
  });

export default defineConfig({
  targets: [bank('python-bank', [beside('.venv/bin/python'), beside('bank.py')]), bank('go-bank', [beside('go/bank')])],
});
