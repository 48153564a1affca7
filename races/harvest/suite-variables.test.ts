import { expect, onTestFinished, test, vi } from 'vitest';
import { chooseVariables, furtherVariablesOf, VariableCounts } from './suite-variables.ts';

test("keeps the values of most requests, but not those of the user's shell", () => {
  const counts = new VariableCounts();
  for (const more of [{}, {}, { LIMIT: '1', OF_ONE_TEST: '1' }]) counts.add({ LIMIT: '5', OF_SHELL: 'a', ...more });
  expect(counts.setBySuite({ OF_SHELL: 'a' })).toEqual({ LIMIT: '5' });
});

test("takes only the application's variables that the target does not set", () => {
  const taken = { JWT_SECRET: 'test', API_PREFIX: '/api', DB_SECRET: 'key' };
  const withheld = {
    ATOMIC_REQUESTS: '0',
    BROKER_URL: 'memory://',
    CELERY_EAGER: '1',
    DATABASE_URL: 'postgres://db.test/shop',
    DISABLE_LOCKS: '1',
    ENVIRONMENT: 'test',
    PORT: '1',
    STORE: 'sqlite://',
    TESTING: '1',
  };
  const ofSuite = { ...taken, ...withheld, LIMIT: '5', PATH: '/bin', JEST_WORKER_ID: '1' };
  expect(chooseVariables(ofSuite, { LIMIT: '9', FTEST_HARVEST_WORKERS: '1' })).toEqual({
    taken,
    ofTarget: ['LIMIT', 'FTEST_HARVEST_WORKERS'],
    overruled: ['LIMIT'],
    withheld,
  });
});

test("offers the shell's variables, except a tool's, the suite's, and the target's, and withholds the doubtful ones", () => {
  const ofShell = { SHOP_REGION: 'north', SHOP_LIMIT: '1', SHOP_NAME: 'a', DISABLE_LOCKS: '1', HTTPS_PROXY: 'proxy:1' };
  for (const [name, value] of Object.entries(ofShell)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  const further = furtherVariablesOf({ taken: { SHOP_LIMIT: '5' }, withheld: {}, ofTarget: ['SHOP_NAME'] });
  const among = (variables) => Object.fromEntries(Object.entries(variables).filter(([name]) => name in ofShell));
  expect(among(further.ofShell)).toEqual({ SHOP_REGION: 'north' });
  expect(among(further.withheld)).toEqual({ DISABLE_LOCKS: '1' });
});
