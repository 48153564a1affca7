import { expect, test } from 'vitest';
import { SupervisorNeeded } from '../../harness/diagnostics/supervisor-needed.ts';
import { refuseGeneratedModule } from './generated-files.ts';

test('only a module that the harvest has created or changed needs the supervisor', () => {
  const paths = new Set(['/shop/dist/app.js', '/shop/node_modules/.prisma/client/index.js']);
  const load = (id, realFile) => () => refuseGeneratedModule(paths, { id, from: '/shop/main.js', realFile });
  for (const id of ['./dist/app', '/shop/dist/app.js', '.prisma/client']) expect(load(id)).toThrow(SupervisorNeeded);
  expect(load('#app', '/shop/dist/app.js')).toThrow(SupervisorNeeded);
  expect(load('./dist', '/shop/dist/index.js')).not.toThrow();
  expect(load('pg-native')).not.toThrow();
});
