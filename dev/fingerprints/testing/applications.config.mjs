/** Targets for the cases that have no example. The paths are relative to each case's project. */
import { defineConfig, defineTarget } from 'ftest';

const manage = [process.env.FTEST_PYTHON ?? 'python3', '-B', 'django/project.py'];

const application = (name, command, db, rest) =>
  defineTarget({
    name,
    roles: { app: { nodes: 1 } },
    databases: { db: { kind: 'postgres', ...db } },
    clientPorts: [3000],
    plan: ({ urls }) => ({ command, environment: { PORT: '3000', DATABASE_URL: urls.db } }),
    ...rest,
  });

export default defineConfig({
  targets: [
    application(
      'billing',
      ['node', 'billing.mjs'],
      { schema: 'schema.sql' },
      { cron: { bill: { command: ['node', 'billing.mjs', 'bill'] } } },
    ),
    application('django', [...manage, 'runserver', '--noreload', '0.0.0.0:3000'], {
      migrate: [...manage, 'migrate'],
      inputs: ['django'],
    }),
    application('express', ['node', 'node/server.mjs'], { schema: 'schema.sql' }),
  ],
});
