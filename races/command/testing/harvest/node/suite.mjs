// Each test creates its fixture with another id, in a transaction that it never commits.
import assert from 'node:assert/strict';
import { after, afterEach, beforeEach, test } from 'node:test';
import request from 'supertest';
import { app, db, redis, services } from './app.mjs';

let id = 40;

beforeEach(async () => {
  await db.query('BEGIN');
  await db.query(`INSERT INTO counters VALUES (${++id}, 100, 'Zoë''s')`);
  if (redis) await redis.set('login:ann', 1);
});
afterEach(() => db.query('ROLLBACK'));
after(() => Promise.all([db.end(), redis?.quit()]));

const send = (method, path) => request(app)[method](path).set('x-login', 'ann');

test('reads', () => send('get', `/counters/${id}`).expect(200));
test('adds', () => send('post', `/counters/${id}/add`).send({ amount: 5 }).expect(200));
test('deletes', () => send('delete', `/counters/${id}`).expect(204));
test('announces', (context) => {
  context.mock.method(services, 'notify', () => {});
  return send('post', '/announce').expect(200);
});
test('fails', () => assert.fail());
