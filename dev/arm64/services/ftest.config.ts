/** Two services that start quickly enough for many runs under emulation. project.js compiles the one in Go. */
import { fileURLToPath } from 'node:url';
import { defineConfig, defineTarget, HttpClient } from 'ftest';

const beside = (name: string) => fileURLToPath(new URL(name, import.meta.url));

const service = (name: string, command: string[]) =>
  defineTarget({
    name,
    defaultWorkload: 'unique-ids',
    clientPorts: [80],
    plan: () => ({ command, volumes: ['/data'] }),
    clients: {
      'unique-ids'({ endpoint }) {
        const http = new HttpClient(endpoint);
        return {
          invoke: async (_op, signal) => ({ type: 'ok', value: (await http.send('GET', '/', undefined, signal)).json }),
          close: () => http.close(),
        };
      },
    },
  });

export default defineConfig({
  targets: [service('python', ['/usr/bin/python3', '-S', beside('ids.py')]), service('go', [beside('ids')])],
});
