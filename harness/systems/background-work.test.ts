import { expect, test } from 'vitest';
import { completeTarget } from './validate-target.ts';

const command = ['node', 'sweep.js'];

const define = (fields: object): unknown =>
  completeTarget({
    name: 'shop',
    roles: { app: { nodes: 1 } },
    clientPorts: [80],
    plan: () => ({ command }),
    ...fields,
  });

test('a target may have webhooks and cron commands', () => {
  const fields = { webhooks: ['POST /hooks/:id', '/ipn/*'], cron: { sweep: { command, role: 'app', single: true } } };
  expect(define(fields)).toMatchObject(fields);
});

test.each([
  [{ webhooks: '/hooks' }, 'has invalid webhooks: expected an array'],
  [{ webhooks: ['hooks'] }, 'has an invalid entry in webhooks'],
  [{ notifications: 'a.example' }, 'has invalid notifications: expected an array'],
  [{ notifications: ['https://a.example/send'] }, 'expected a host without a scheme'],
  [{ notifications: ['POST a.example/send'] }, 'names a.example in notifications, but has no stand-in'],
  [{ cron: [command] }, 'has an invalid cron field'],
  [{ cron: { Sweep: { command } } }, 'invalid cron command name'],
  [{ cron: { sweep: null } }, 'has an invalid cron command sweep'],
  [{ cron: { sweep: { command: 'node sweep.js' } } }, 'has an invalid cron command sweep'],
  [{ cron: { sweep: { command, every: '1h' } } }, 'field of the cron command sweep'],
  [{ cron: { sweep: { command, role: 'web' } } }, 'not one of its own roles'],
  [{ cron: { sweep: { command, single: 1 } } }, 'must set single to true or false'],
  [{ cron: { app: { command } } }, 'named like its nodes'],
])('%j is rejected', (fields, message) => {
  expect(() => define(fields)).toThrow(message);
});
