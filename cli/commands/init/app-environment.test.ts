import { expect, test } from 'vitest';
import { initialized, packageJson, urls } from './testing/initialized.js';

const local = { host: 'localhost', user: 'own', password: 'private', database: 'own' };

test.for([
  [
    'default.json',
    JSON.stringify({
      default: { database: local, server: { port: 1 }, converter: { host: 'localhost', port: 2 } },
      test: { database: local },
    }),
    {
      default: {
        database: { host: 'db', port: 5432, user: 'user', password: 'secret', database: 'shop' },
        server: { port: 99 },
      },
    },
  ],
  [
    'default.yml',
    'port: 1\npostgresql: { connection: "postgres://localhost/own" }\napiKey: private',
    { port: 99, postgresql: { connection: urls.db } },
  ],
  ['default.json', '{ "broken', null],
])('overrides only the addresses in config/%s', async ([name, text, expected]) => {
  const { environment } = await initialized({
    ...packageJson({}, 'pg', 'config'),
    'app.js': '',
    [`config/${name}`]: text,
  });
  expect(JSON.parse(environment.NODE_CONFIG ?? null)).toEqual(expected);
});

const production = 'config/environments/production.rb';

test.for([
  ['production', { [production]: '  # config.force_ssl = true' }],
  [undefined, { [production]: '  config.force_ssl = true' }],
  [undefined, { [production]: '  config.assets.compile = false' }],
  [undefined, { [production]: '', 'config/credentials.yml.enc': '' }],
  [undefined, { [production]: '', 'config/database.yml': 'production:\n  url: postgres://db.example.com' }],
])('sets RAILS_ENV to %s for %j', async ([expected, files]) => {
  const { environment } = await initialized({ Gemfile: "gem 'rails'\ngem 'pg'", ...files });
  expect(environment.RAILS_ENV).toBe(expected);
});

test.for([
  ['db', 'DB_ADDRESS=localhost\nDB_PORT=5432'],
  ['db:5432', 'DB_ADDRESS=localhost:5432\nDB_PORT=5432'],
  ['db:5432', 'DB_ADDRESS=localhost'],
])('sets DB_ADDRESS to %s for %j', async ([expected, example]) => {
  const { environment } = await initialized({ ...packageJson({}, 'pg'), 'app.js': '', '.env.example': example });
  expect(environment.DB_ADDRESS).toBe(expected);
});

const withExamples = {
  ...packageJson({ scripts: { test: 'jest' } }, 'pg', 'redis', 'supertest'),
  'app.js': 'process.env.JWT_SECRET',
  '.env.example': 'DB_HOST=localhost\nLOG_FILE=/var/log/shop\nCAN_SEED_DATABASE=0\nREDIS_URL=cache-host',
};

test("keeps examples and placeholders out of the plan if the project's tests know better values", async () => {
  const tests = { 'test/app.test.js': "const request = require('supertest'); request(app).post('/')" };
  const { defaultEnvironment, environment } = await initialized({ ...withExamples, ...tests });
  expect(defaultEnvironment).toEqual({
    JWT_SECRET: 'a-placeholder-that-is-only-for-tests',
    LOG_FILE: '/var/log/shop',
    CAN_SEED_DATABASE: '0',
  });
  expect(environment).toMatchObject({ DB_HOST: 'db', REDIS_URL: 'cache' });
  expect(await initialized(withExamples)).toMatchObject({ defaultEnvironment: undefined, environment });
});

test.for([
  ['shop.settings.dev', {}],
  ['shop.settings.production', { 'shop/settings/production.py': '' }],
])("selects %s if manage.py names production's settings, beside %j", async ([expected, files]) => {
  const { environment } = await initialized({
    'requirements.txt': 'Django\npsycopg2',
    'manage.py': "os.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings.production')",
    'shop/settings/dev.py': '',
    ...files,
  });
  expect(environment.DJANGO_SETTINGS_MODULE).toBe(expected);
});
