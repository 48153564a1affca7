import assert from 'node:assert/strict';
import type { Scenario } from 'ftest';
import { forIds, send } from '../lib/requests.js';

export const logins: Scenario = async ({ url, attempt, eventually }) => {
  const logIn = (user: number) => attempt(() => send('POST', url('app', `/login?user=${user}`)));
  await forIds(6, 300, logIn);
  await eventually(() => forIds(6, 0, (user) => forIds(2, 0, () => logIn(user))));
  for (let user = 1; user <= 6; user++)
    await eventually(async () => assert.ok(await logIn(user), `user ${user} cannot log in`));
};
