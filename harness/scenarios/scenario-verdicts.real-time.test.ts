import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import axios from 'axios';
import got from 'got';
import supertest from 'supertest';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from '../../cli/testing/ftest.ts';
import { servicePlan } from '../../cli/testing/outcomes/target.ts';
import { errorWith, mentioning } from '../../dev/testing/error-with.ts';
import { checkFiles, defineScenario, defineTarget, explore, replay, run, runMany, shrink } from '../../index.ts';
import { scenarioTest } from '../../vitest.ts';

const folder = temporaryFolder();
const stored = { store: join(folder, 'store'), report: false };
const definition = { name: 'service', sizes: [1], clientPorts: [80], plan: ({ ports }) => servicePlan(ports[80]) };
const target = defineTarget(definition);

const testOf = (scenario, options = {}) => ({
  target,
  workload: defineScenario('test', scenario),
  runtime: 'sim',
  seed: 1,
  ...options,
});
const resultsOf = async (scenario, options = {}) => (await run(testOf(scenario, options))).results;
const search = (scenario, options = {}) => explore(testOf(scenario, { rounds: 1, ...stored, ...options }));
const scheduled = (...faults) => ({ schedule: { file: 'schedule.yaml', options: [], faults } });
const json = async (address) => (await fetch(address)).json();
const afterFault = async ({ inject }) => {
  await inject('pause n1');
  await inject('resume n1');
};

describe('the phases', () => {
  test.each(['sim', 'process'])('a schedule begins at the end of prepare in the runtime %s', async (runtime) => {
    const results = await resultsOf(
      async ({ url, prepare, attempt, eventually }) => {
        const reply = await prepare(() => sleep(100).then(() => eventually(() => json(url('app', '/ok')))));
        assert.deepEqual(reply, { items: [1] });
        assert.equal(await attempt(() => fetch(url('app', '/ok'))), undefined);
      },
      { runtime, ...scheduled('at 0 s kill n1') },
    );
    expect(results).toMatchObject({ valid: true, faults: { kill: 1 } });
  });

  const late = (hasPrepare) => async (context) => {
    if (hasPrepare) await Promise.all([context.prepare(() => sleep(5000)), context.prepare(() => {})]);
    await sleep(9000);
    await context.attempt(() => fetch(context.url('app', '/ok')));
    await context.eventually(() => fetch(context.url('app', '/ok')));
  };

  test('faults last from prepare until eventually', async () => {
    const { history, results } = await run(testOf(late(true), { nemesis: ['kill'] }));
    const times = [...history.ops()].filter(({ f }) => f === 'kill').map(({ time }) => time / 1e9);
    expect(times[0]).toBeGreaterThan(5);
    expect(times.at(-1)).toBeGreaterThan(11);
    expect(results.warnings).toBeUndefined();
  });

  test.each([
    ['without prepare', false, {}],
    ['with a time limit', true, { timeLimitMs: 2000 }],
  ])('a run %s warns about late requests', async (_, hasPrepare, options) => {
    const { warnings } = await resultsOf(late(hasPrepare), { nemesis: ['pause'], ...options });
    expect(warnings).toEqual([mentioning('after the time limit', 'GET /ok')]);
  });

  test('the faults of a long scenario become rarer', async () => {
    const { faults } = await resultsOf(() => sleep(300_000), { nemesis: ['pause'], faultsUntil: 'eventually' });
    expect(faults.pause).toBeGreaterThan(15);
    expect(faults.pause).toBeLessThan(100);
  });

  test('a late or second prepare heals the faults', async () => {
    const scenario = async ({ url, prepare }) => {
      for (const _ of [1, 2]) await sleep(50).then(() => prepare(() => fetch(url('app', '/ok'))));
    };
    expect(await resultsOf(scenario, scheduled('at 0.01 s kill n1'))).toMatchObject({
      valid: true,
      faults: { kill: 2 },
    });
  });

  test('a failure in prepare is an error of the test', async () => {
    const { checkers } = await resultsOf(({ prepare }) => prepare(() => assert.fail('no log-in')).catch(() => {}));
    expect(checkers.scenario).toMatchObject({ valid: 'unknown', isTestError: true, reason: mentioning('no log-in') });
  });

  test('a finding after prepare shrinks to its fault', async () => {
    const {
      runtime: _,
      seed: __,
      ...parts
    } = testOf(async ({ url, prepare, eventually }) => {
      await prepare(() => sleep(7000).then(() => json(url('app', '/claim'))));
      assert.equal(await eventually(() => json(url('app', '/claim'))), 1);
    });
    const { results } = await run({ ...parts, ...stored, runtime: 'sim', seed: 1, nemesis: ['kill'] });
    const { shrunk } = await shrink({ run: results.store, ...parts, ...stored });
    expect(shrunk).toMatchObject({ valid: false, nemesis: [], faults: { kill: 1 } });
    // The scenario is in no config file.
    expect(await checkFiles({ files: [shrunk.store] })).toMatchObject({ valid: false });
  });
});

const clients = {
  fetch: (address) => fetch(address, { signal: AbortSignal.timeout(500) }).then((reply) => reply.json()),
  axios: (address) => axios.get(address, { timeout: 500, proxy: false }),
  'axios with a signal': (address) => axios.get(address, { signal: AbortSignal.timeout(500), proxy: false }),
  got: (address) => got(address, { timeout: { request: 500 }, retry: { limit: 0 } }),
  supertest: (address) => supertest(address).get('').timeout(500).expect(200),
};

describe('attempt', () => {
  test.each(Object.entries(clients))('absorbs the network errors of %s', async (_, send) => {
    const { checkers, warnings } = await resultsOf(async ({ url, attempt, inject }) => {
      assert.ok(await attempt(() => send(url('app', '/ok'))));
      for (const path of ['/reset', '/cut', '/hang'])
        assert.equal(await attempt(() => send(url('app', path))), undefined, path);
      await inject('kill n1');
      assert.equal(await attempt(() => send(url('app', '/ok'))), undefined);
    });
    expect(checkers.scenario.reason).toBeUndefined();
    expect(checkers.scenario).toMatchObject({ valid: true, requests: { sent: 5, answered: 2 } });
    expect(warnings).toBeUndefined();
  });

  test.each([
    [false, () => assert.fail('ECONNREFUSED: quoted')],
    ['unknown', () => [][0].seat],
    ['unknown', () => fetch('not a URL')],
  ])('passes other errors on, and the verdict is %s', async (valid, work) => {
    expect(await resultsOf(({ attempt }) => attempt(work))).toMatchObject({ valid });
  });
});

describe('an unexpected error', () => {
  const flaky = async ({ url, eventually }) => (await eventually(() => json(url('app', '/flaky')))).items.length;

  test('of some seeds is a violation, which a single run reproduces', async () => {
    const { valid, firstFailure } = await runMany(testOf(flaky, { runs: 20, ...stored }));
    expect(valid).toBe(false);
    expect(firstFailure.reproduce).toContain('--fail-on-error');
    expect(await resultsOf(flaky, { seed: firstFailure.seed })).toMatchObject({ valid: 'unknown' });
    expect(await resultsOf(flaky, { seed: firstFailure.seed, failOnError: true })).toMatchObject({ valid: false });
  });

  test('of some runs in real time is a violation', async () => {
    const rows = [undefined, { seat: 1 }];
    const results = await runMany(testOf(() => rows.shift().seat, { runtime: 'process', runs: 3, ...stored }));
    expect(results).toMatchObject({
      valid: false,
      runs: 2,
      firstFailure: { seed: 1, headline: { checker: 'scenario' } },
    });
  });

  test('of some runs of a search is a finding', async () => {
    expect(await search(flaky)).toMatchObject({ valid: false, findings: [{ shrunk: { valid: false } }] });
  });

  test('that only a fault avoids is not a finding', async () => {
    const typo = async ({ url, attempt, inject, random }) => {
      if (random.chance(3, 4)) await inject('kill n1');
      await (await attempt(() => fetch(url('app', '/ok'))))?.jsno();
    };
    expect(await search(typo)).toMatchObject({ valid: 'unknown', reason: mentioning('threw an error') });
  });

  test.each([
    ['an error page', (url) => json(url('app', '/broken'))],
    ['the errors of GraphQL', async (url) => (await json(url('app', '/graphql'))).data.order],
    ['a status that axios throws', (url) => clients.axios(url('app', '/broken'))],
    ['a status that got throws', (url) => clients.got(url('app', '/broken'))],
  ])('from %s is excused only by a fault', async (_, read) => {
    const options = { failOnError: true };
    expect(await resultsOf(({ url }) => read(url), options)).toMatchObject({ valid: false });
    const disturbed = (context) => afterFault(context).then(() => read(context.url));
    expect(await resultsOf(disturbed, options)).toMatchObject({ valid: 'unknown' });
  });
});

test.each([
  ['a service that hangs', false, (url) => fetch(url('app', '/hang'))],
  [
    'endless polling',
    false,
    async (url) => {
      while (await json(url('app', '/ok'))) await sleep(5000);
    },
  ],
  ['a slow service', true, (url) => fetch(url('app', '/slow'))],
  ['a check that waits for something else', 'unknown', () => new Promise(() => {})],
])('at the end of eventually, %s gives the verdict %s', async (_, valid, check) => {
  expect(await resultsOf(({ url, eventually }) => eventually(() => check(url)), { strict: true })).toMatchObject({
    valid,
  });
});

test('an ignored timeout of eventually is not blamed on the service', async () => {
  const results = await resultsOf(({ eventually }) => eventually(() => assert.fail(), { timeout: 200_000 }));
  expect(results).toMatchObject({ valid: 'unknown', warnings: [mentioning('timeout', 'withinMs')] });
});

test.each(['sim', 'process'])('an assertion that is not awaited fails the run in the runtime %s', async (runtime) => {
  const scenario = async ({ url }) => {
    void fetch(url('app', '/ok')).then(({ status }) => assert.equal(status, 201));
    await new Promise(() => {});
  };
  expect(await resultsOf(scenario, { runtime })).toMatchObject({ valid: false });
});

describe('a scenario that tested nothing', () => {
  test.each([
    ['GET /missing got 404', ({ url }) => fetch(url('app', '/missing')), {}],
    ['sent none', () => {}, {}],
    ['caught the failure', ({ eventually }) => Promise.allSettled([eventually(() => assert.fail())]), {}],
    ['returned false', ({ eventually }) => eventually(() => false), {}],
    ['still in flight', ({ url }) => void fetch(url('app', '/ok')), {}],
    ['still in flight', ({ url }) => void clients.axios(url('app', '/ok')), {}],
    ['overlapped none', ({ url, eventually }) => eventually(() => fetch(url('app', '/ok'))), { nemesis: ['pause'] }],
  ])('has the warning "%s", and is unknown with strict', async (words, scenario, options) => {
    const warnings = expect.arrayContaining([mentioning(words)]);
    expect(await resultsOf(scenario, options)).toMatchObject({ valid: true, warnings });
    expect(await resultsOf(scenario, { ...options, strict: true })).toMatchObject({ valid: 'unknown' });
  });

  test("gets no credit for the target's status polls", async () => {
    const status = ({ address }) => json(`http://${address}/ok`).then(() => ({ role: 'app', term: 0, primary: false }));
    const { warnings } = await resultsOf(() => sleep(3000), { target: defineTarget({ ...definition, status }) });
    expect(warnings).toEqual([mentioning('sent none')]);
  });

  test('makes a search unknown if no request was answered', async () => {
    const results = await search(({ url, attempt }) => attempt(() => fetch(url('app', '/missing'))));
    expect(results).toMatchObject({ valid: 'unknown', reason: mentioning('404'), warnings: [mentioning('/missing')] });
  });

  test('makes a search unknown if most runs are', async () => {
    let runs = 0;
    const results = await search(
      (context) => afterFault(context).then(() => fetch(context.url('app', runs++ < 2 ? '/ok' : '/reset'))),
      { nemesis: [] },
    );
    expect(results).toMatchObject({ valid: 'unknown', reason: mentioning('most runs') });
  });
});

test('state that outlives a run is not blamed on the service', async () => {
  let runs = 0;
  const results = await runMany(testOf(() => assert.ok(++runs === 1), { runs: 2, ...stored }));
  expect(results).toMatchObject({ valid: 'unknown', unknownRuns: [{ reason: mentioning('state between runs') }] });
});

scenarioTest(
  "Vitest's counts and soft assertions apply to each run",
  { target, runtime: 'sim', runs: 2, ...stored },
  async ({ url, eventually }) => {
    expect.assertions(1);
    await eventually(async () => expect.soft(await json(url('app', '/claim'))).toBe(2));
  },
);

describe('a run that ends in an error', () => {
  test('is stored and listed, and the search goes on', async () => {
    const results = await search(({ url, random }) => url(random.chance(1, 3) ? 'nowhere' : 'app'));
    expect(results).toMatchObject({ valid: 'unknown', runs: 12 });
    const [{ reason, reproduce, store }] = results.abortedRuns;
    expect([reason, reproduce]).toEqual([mentioning('nowhere'), mentioning('--seed')]);
    expect(readFileSync(join(store, 'history.jsonl'), 'utf8')).toContain('invoke');
  });

  test('ends the search if every run does', async () => {
    await expect(search(({ url }) => url('nowhere'))).rejects.toEqual(errorWith('invalid-definition', 'nowhere'));
  });
});

const withStore = (onConflict, fields = {}) =>
  defineTarget({
    name: 'service',
    roles: { app: { nodes: 2 }, store: { nodes: 1 } },
    clientPorts: [80],
    plan({ role, ports, members }) {
      const store = members.find((member) => member.role === 'store');
      const variables = { ON_CONFLICT: onConflict, STORE: `http://${store.address}:${store.ports[80]}` };
      return servicePlan(ports[80], role === 'app' ? variables : {});
    },
    ...fields,
  });

describe('copies that start together', () => {
  test.each([
    ['crash', 'sim', 'the table exists'],
    ['crash', 'process', 'the table exists'],
    ['hang', 'sim', 'not ready'],
  ])('are invalid if they %s in the runtime %s', async (onConflict, runtime, words) => {
    const { checkers } = await resultsOf(() => {}, { target: withStore(onConflict), runtime });
    expect(checkers['start-up']).toMatchObject({ valid: false, reason: mentioning(words, 'starts alone') });
  });

  test('are a finding with a trace', async () => {
    const { findings } = await search(() => {}, { target: withStore('crash') });
    expect(findings[0].shrunk.trace.join('\n')).toContain('GET /claim');
  });

  test('are not invalid if one does not start alone either', async () => {
    await expect(resultsOf(() => {}, { target: withStore('always') })).rejects.toThrow('a variable is missing');
  });
});

test.each([
  [true, ['store'], ['kill store1']],
  [true, ['store'], ['reset-connection app1>store1 100 %']],
  [false, ['store'], ['kill app2']],
  [false, ['store'], ['kill store1', 'start store1']],
  [false, [], ['kill store1']],
])('the verdict on an exit is %s with mayExitWithout %j after %j', async (valid, mayExitWithout, faults) => {
  const scenario = async ({ url, inject, attempt, eventually }) => {
    for (const fault of faults) await inject(fault);
    await sleep(6000);
    await attempt(() => fetch(url('app1', '/exit')));
    await eventually(() => fetch(url('app1', '/ok')));
  };
  const results = await resultsOf(scenario, { target: withStore('', { mayExitWithout }) });
  expect(results).toMatchObject({ valid, checkers: { nodes: { valid } } });
});

describe('a fault that has ended', () => {
  test.each(['/broken', '/missing'])('does not excuse the status of %s', async (path) => {
    const results = await resultsOf(async (context) => {
      await clients.axios(context.url('app', '/ok'));
      await afterFault(context);
      await sleep(6000);
      await clients.axios(context.url('app', path));
    });
    expect(results.valid).toBe(false);
  });

  test('may have broken an earlier reply, so an error is neither a violation nor harmless', async () => {
    const scenario = async (context) => {
      await afterFault(context);
      const { data } = await json(context.url('app', '/graphql'));
      await json(context.url('app', '/ok'));
      return data.order;
    };
    const { checkers } = await resultsOf(scenario, { failOnError: true });
    expect(checkers.scenario).toMatchObject({ valid: 'unknown', isUnexplained: true });
  });
});

test('a wrong path is not blamed on the service if the client throws', async () => {
  expect(await resultsOf(({ url }) => clients.axios(url('app', '/missing')))).toMatchObject({ valid: 'unknown' });
});

test('one network error without a fault keeps a search from being valid', async () => {
  let runs = 0;
  const results = await search(({ url }) => fetch(url('app', runs++ === 3 ? '/reset' : '/ok')), { nemesis: [] });
  expect(results).toMatchObject({ valid: 'unknown', unknown: 1 });
});

test('a request that the scenario interrupts at a hold has tested something', async () => {
  const scenario = async ({ url, hold, attempt, inject }) => {
    const claim = await hold('GET /claim');
    const reply = attempt(() => fetch(url('app', '/forward')));
    await inject(`kill ${(await claim.reached).from}`);
    assert.equal(await reply, undefined);
  };
  expect(await resultsOf(scenario, { target: withStore(''), strict: true })).toMatchObject({ valid: true });
});

test('a schedule whose trigger no longer fires is not evidence of a fix', async () => {
  const file = join(folder, 'finding.yaml');
  const options = '{ target: service, workload: test, runtime: sim, seed: 1 }';
  writeFileSync(file, `ftest-schedule: 1\ntest: ${options}\nfaults:\n  - at 0 s kill n1 on io:UPDATE gone\n`);
  const results = await replay({ run: file, target, workload: defineScenario('test', () => {}) });
  expect(results).toMatchObject({ valid: 'unknown', findings: [{ runs: 101 }] });
});

test('eventually allows for an expiry that was set while a clock was ahead', async () => {
  const scenario = async ({ url, eventually }) => {
    const expiry = (await json(url('app', '/time'))) + 10_000;
    await eventually(async () => assert.ok((await json(url('app', '/time'))) > expiry));
  };
  const { valid, simulatedMs } = await resultsOf(scenario, scheduled('at 0 s bump n1 +200 s'));
  expect(valid).toBe(true);
  expect(simulatedMs).toBeGreaterThan(200_000);
});
