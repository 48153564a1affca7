/** Runs the adapter for Node.js under real test runners. FTEST_RUNNERS is a node_modules folder with jest, mocha, fastify, and NestJS. */
import { symlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { folderWith } from '../../../targets/real/databases/testing/target.ts';
import { recordingVariables } from '../../harvest/adapter-files.ts';
import { AdapterLogs } from './adapter-logs.ts';

const runners = process.env.FTEST_RUNNERS;
const pathOf = (relative) => fileURLToPath(new URL(relative, import.meta.url));
const required = (name) => `require(${JSON.stringify(createRequire(import.meta.url).resolve(name))})`;

const jest = [`${runners}/jest/bin/jest.js`, '--cacheDirectory=cache', '--no-watchman'];
const mocha = [`${runners}/mocha/bin/mocha.js`, '*.test.js'];
const vitest = [pathOf('../../../node_modules/vitest/vitest.mjs'), 'run', '--globals'];

const suiteOf = (delayMs = 0) => `
const express = ${required('express')};
const supertest = ${required('supertest')};
const fastify = ${required(`${runners}/fastify`)};
const created = (_, response) => void setTimeout(() => response.status(201).send(), ${delayMs});
describe('orders', () => {
  it('supertest', async () => {
    await supertest(express().use(express.json()).post('/orders/:id', created)).post('/orders/7?tip=1').send({ a: 1 });
  });
  it('inject', async () => {
    await fastify({ rewriteUrl: () => '/orders/8' }).post('/orders/:id', created).inject({ method: 'POST', url: '/orders/7?tip=1', payload: { a: 1 } });
  });
});`;

/** Returns each request's two events as one object. */
async function requestsOf(args, files, variables = {}) {
  const cwd = folderWith({ 'package.json': '{ "jest": { "transform": {}, "testTimeout": 100000 } }', ...files });
  const logs = folderWith({});
  const env = {
    PATH: process.env.PATH,
    ...recordingVariables(pathOf('../../harvest/adapters'), logs, {}),
    ...variables,
  };
  await execa(process.execPath, args, { cwd, env, extendEnv: false });
  const requests = {};
  for (const [processId, event] of new AdapterLogs(logs).read()) {
    if (event.id === undefined) continue;
    const key = `${processId} ${event.id}`;
    requests[key] = { ...requests[key], ...event };
  }
  return Object.values(requests).sort((a, b) => (a.test < b.test ? -1 : 1));
}

const requestOf = (name) => ({
  test: name,
  method: 'POST',
  path: '/orders/7?tip=1',
  headers: expect.arrayContaining([['content-type', 'application/json']]),
  route: '/orders/:id',
  status: 201,
  body: btoa('{"a":1}'),
});

test.skipIf(!runners).for([
  ['Jest', [...jest, '--runInBand'], 'FILE: orders'],
  ["Jest's workers", [...jest, '--maxWorkers=2'], 'FILE: orders'],
  ['Vitest', [...vitest, '--testTimeout=0'], 'FILE:'],
  ["Vitest's threads", [...vitest, '--testTimeout=0', '--pool=threads'], 'FILE:'],
  ['Mocha', mocha, 'orders'],
  ["Mocha's workers", [...mocha, '--parallel', '--jobs=2'], 'orders'],
])("records supertest and Fastify's inject under %s", async ([, args, prefix]) => {
  const files = { 'a.test.js': suiteOf(), 'b.test.js': suiteOf() };
  const names = Object.keys(files).flatMap((file) =>
    ['inject', 'supertest'].map((name) => `${prefix.replace('FILE', file)} ${name}`),
  );
  expect(await requestsOf(args, files)).toMatchObject(names.sort().map(requestOf));
});

test.skipIf(!runners)("extends Mocha's timeout, and runs only the wanted tests", async () => {
  const variables = { FTEST_HARVEST_TESTS: '["orders inject"]' };
  expect(await requestsOf([...mocha, '--timeout=1'], { 'a.test.js': suiteOf(50) }, variables)).toMatchObject([
    requestOf('orders inject'),
  ]);
});

const nestApplication = `
const { Controller, HttpException, Module, Post, Req, UseGuards, mixin } = require('@nestjs/common');
const Login = mixin(class Login {
  async canActivate(context) {
    const { status = 401, usedToken } = context.getArgs()[0].query;
    if (usedToken) await new Promise(setImmediate);
    throw new HttpException('refused', Number(status));
  }
});
class Orders { create({ user }) { return user.name + user.born.getUTCFullYear(); } }
Req()(Orders.prototype, 'create', 0);
Post()(Orders.prototype, 'create', Object.getOwnPropertyDescriptor(Orders.prototype, 'create'));
Reflect.decorate([Controller(), UseGuards(Login)], Orders);
class Shop {}
Module({ controllers: [Orders] })(Shop);
const clientOf = async (app) => ${required('supertest')}((await app.init()).getHttpServer());`;

test.skipIf(!runners)(
  "records Jest's variables and an overridden guard of NestJS, and restores that guard behind the server's prefix",
  async () => {
    const cwd = folderWith({
      'package.json': '{ "jest": { "transform": {}, "testTimeout": 100000 } }',
      'a.test.js': `${nestApplication}
      process.env.SHOP = 'open';
      it('orders', async () => {
        const canActivate = jest.fn((context) => Boolean(context.getArgs()[0].user = { name: 'ann', born: new Date(0) }));
        const builder = require('@nestjs/testing').Test.createTestingModule({ imports: [Shop] });
        const shop = await builder.overrideGuard(Login).useValue({ canActivate }).compile();
        await (await clientOf(shop.createNestApplication())).post('/').expect(201);
      });`,
      'server.js': `${nestApplication}
      require('@nestjs/core').NestFactory.create(Shop, { logger: false }).then((app) => {
        app.setGlobalPrefix('api');
        app.enableVersioning({ type: require('@nestjs/common').VersioningType.URI, defaultVersion: '2' });
        return clientOf(app);
      }).then(async (client) => {
        const send = (path) => client.post(path).set('X-Ftest-Context', 'a');
        const refused = [await send('/?status=409'), await send('/?usedToken=1'), await client.post('/api/v2'), await send('/other')];
        console.log([(await send('/')).text, ...refused.map(({ status }) => status)].join());
      });`,
    });
    symlinkSync(runners, `${cwd}/node_modules`);
    const [logs, adapters] = [folderWith({}), pathOf('../../harvest/adapters')];
    const run = (args, env) => execa(process.execPath, args, { cwd, env, extendEnv: false });
    await run([...jest, '--runInBand'], { PATH: process.env.PATH, ...recordingVariables(adapters, logs, {}) });
    const [{ values }, , { context }] = [...new AdapterLogs(logs).read()].map(([, event]) => event);
    expect([values.SHOP, context.nest]).toEqual(['open', true]);
    const env = { FTEST_HARVEST_CONTEXTS: folderWith({ a: JSON.stringify(context) }) };
    expect((await run(['--require', `${adapters}/nest.cjs`, 'server.js'], env)).stdout).toBe('ann1970,409,401,401,404');
  },
);

test('names the line that loads a driver for SQLite', async () => {
  const cwd = folderWith({
    'db.js': "\nrequire('driver/node_sqlite3.node')",
    'node_modules/driver/node_sqlite3.node': '',
  });
  const env = recordingVariables(pathOf('../../harvest/adapters'), cwd, {});
  await execa(process.execPath, ['db.js'], { cwd, env, extendEnv: false, reject: false });
  expect([...new AdapterLogs(cwd).read()][0][1].place).toMatch(/\/db\.js:2$/);
});
