/** Runs the same probes against the servers in the simulator and in real time. */
import { beforeAll, describe, expect, test } from 'vitest';
import { both, canSimulate, hasServers, probed, useService } from './testing/target.ts';

useService();

/** Read committed, repeatable read, and serializable. A level that is left out has the outcome of the one before. */
const expected = {
  G0: ['T2 waits, [12 22]', 'T2 waits, T2 40001, [11 21]'],
  G1a: ['T2 [10], T2 [10], [10 20]'],
  G1b: ['T2 [10], T2 [11], [11 20]', 'T2 [10], T2 [10], [11 20]'],
  G1c: ['T1 [20], T2 [10], [11 22]', 'T1 [20], T2 [10], [11 22]', 'T1 [20], T2 [10], T2 40001, [11 20]'],
  OTV: ['T2 waits, T3 [11], T3 [21], T3 [12 22], [12 22]', 'T2 waits, T2 40001, T3 [11], T3 [21], T3 [11 21], [11 21]'],
  // Read committed allows the next six anomalies.
  PMP: ['T1 [], T1 [30], [10 20 30]', 'T1 [], T1 [], [10 20 30]'],
  'PMP with a write': ['T2 waits, T2 [20], [20 30]', 'T2 waits, T2 40001, [20 30]'],
  P4: ['T1 [10], T2 [10], T2 waits, [12 20]', 'T1 [10], T2 [10], T2 waits, T2 40001, [11 20]'],
  'G-single': ['T1 [10], T1 [18], [12 18]', 'T1 [10], T1 [20], [12 18]'],
  'G-single with a predicate': ['T1 [10 20], T1 [12], [12 20]', 'T1 [10 20], T1 [], [12 20]'],
  'G-single with a write': ['T1 [10], [12 18]', 'T1 [10], T1 40001, [12 18]'],
  // Only serializable prevents these.
  'G2-item': [
    'T1 [10 20], T2 [10 20], [11 21]',
    'T1 [10 20], T2 [10 20], [11 21]',
    'T1 [10 20], T2 [10 20], T2 40001, [11 20]',
  ],
  G2: ['T1 [], T2 [], [10 20 30 40]', 'T1 [], T2 [], [10 20 30 40]', 'T1 [], T2 [], T2 40001, [10 20 30]'],
  'G2 with a reader': [
    'T1 [10 20], T3 [10 25], [0 25]',
    'T1 [10 20], T3 [10 25], [0 25]',
    'T1 [10 20], T3 [10 25], T1 40001, [10 25]',
  ],
};

const waitResults = {
  deadlock: ['ok', '40P01'],
  sleep: 'ok',
  lock: '55P03',
  statement: '57014',
  idle: '25P03',
  pop: null,
  ttl: -2,
};

const names = ['hermitage', 'notifications', 'redisExpiry', 'redisTransactions', 'redisScripts', 'redisBlocking'];

const waitsOf = async (probe, ms) => ({ ...(await probe('postgresWaits', ms)), ...(await probe('redisWaits', ms)) });

describe.for(['sim', 'process'])('in the runtime %s', (runtime) => {
  describe.skipIf(runtime === 'sim' ? !canSimulate : !hasServers)('the servers', () => {
    const seen = {};

    beforeAll(() =>
      probed(both, { runtime }, async (probe) => {
        for (const name of names) seen[name] = await probe(name);
        seen.waits = await waitsOf(probe, 50);
      }),
    );

    test.for(Object.entries(expected))('give the outcomes of each isolation level for %s', ([name, outcomes]) => {
      expect(seen.hermitage[name]).toEqual([0, 1, 2].map((level) => outcomes[level] ?? outcomes.at(-1)));
    });

    test.for(Object.entries(waitResults))('end the wait %s', ([name, result]) => {
      expect(seen.waits[name][1]).toEqual(result);
    });

    test('notify at commit, once for each payload', () => expect(seen.notifications).toEqual(['a', 'b', 'last']));

    test('expire keys', () => {
      expect(seen.redisExpiry).toEqual({ expired: 'short', values: ['1', null, '1'], locks: [null, 'OK'] });
    });

    test('abort a Redis transaction only for a watched key or a malformed command', () => {
      expect(seen.redisTransactions).toEqual({
        undisturbed: 1,
        disturbed: null,
        partial: ['OK', 'ERR', 2],
        malformed: 'EXECABORT',
        text: 'ab',
      });
    });

    test('run scripts atomically, without rollback', () => {
      expect(seen.redisScripts).toEqual({ values: ['9', 'done'], flushed: 'NOSCRIPT' });
    });

    test('serve blocked clients in order', () => {
      expect(seen.redisBlocking).toEqual(['jobs a', 'b', 'ranks x 1', 'log 1-1 k v']);
    });
  });
});

describe.skipIf(!canSimulate)('in the simulator', () => {
  test('each wait lasts for its limit in virtual time', async () => {
    const waits = await probed(both, {}, (probe) => waitsOf(probe, 5000));
    const seconds = Object.entries(waits).map(([name, [ms, result]]) => [name, Math.round(ms / 1000), result]);
    expect(seconds).toEqual(Object.entries(waitResults).map(([name, result]) => [name, 5, result]));
  });

  test("the servers' clocks are virtual, and their random values come from the seed", async () => {
    const valuesOf = (seed) =>
      probed(both, { seed }, async (probe) => ({ random: await probe('randomValues'), skews: await probe('skews') }));
    const [first, again, other] = [await valuesOf(1), await valuesOf(1), await valuesOf(2)];
    expect(again).toEqual(first);
    for (const [i, value] of other.random.entries()) expect(value).not.toEqual(first.random[i]);
    for (const ms of first.skews) expect(Math.abs(ms)).toBeLessThan(100);
  });
});
