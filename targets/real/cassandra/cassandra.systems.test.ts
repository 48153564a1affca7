/** Tests Cassandra's error classification and guarantees, and a local ring under clock skew. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import driver from 'cassandra-driver';
import { describe, expect, onTestFinished, test } from 'vitest';
import { ftest } from '../../../cli/testing/ftest.ts';
import { isThorough } from '../../../dev/testing/cases.ts';
import { isKnownLimitation } from '../../../harness/parts/guarantees.ts';
import { findLibfaketime } from '../../../runtime/installed.ts';
import { whyNoNamespaces } from '../../../runtime/testing/namespaces.ts';
import { freeEndpoint, invoke } from '../sql/testing/services.ts';
import { isRefused } from './client.ts';
import { nativePort } from './connection.ts';
import { cassandra } from './system.ts';

const { responseErrorCodes: codes, consistencies } = driver.types;
const answer = (code: number, level: number) =>
  Object.assign(new driver.errors.ResponseError(code, ''), { consistencies: level });

test('Unavailable is a definite failure, except in the commit phase of Paxos', () => {
  expect(isRefused(answer(codes.unavailableException, consistencies.quorum), 'quorum')).toBe(true);
  expect(isRefused(answer(codes.unavailableException, consistencies.serial), 'serial')).toBe(true);
  expect(isRefused(answer(codes.unavailableException, consistencies.quorum), 'serial')).toBe(false);
  for (const code of [codes.writeTimeout, codes.writeFailure, codes.overloaded, codes.serverError])
    expect(isRefused(answer(code, consistencies.serial), 'serial')).toBe(false);
});

test('a write fails if the connection is refused', async () => {
  const outcome = await invoke(cassandra, await freeEndpoint(nativePort), 'register', 'write', 1);
  expect(outcome).toEqual({ type: 'fail', error: expect.stringMatching(/^.*ECONNREFUSED.*$/) });
});

test('cassandra guarantees ordering only for lightweight transactions, and durability for quorums', () => {
  const isLimit = (options: Record<string, string>, property: string, ...faults: string[]): boolean =>
    isKnownLimitation(cassandra.guaranteesWith!(options, 'set'), property, faults);
  expect(isLimit({}, 'linearizable', 'partition', 'kill', 'bump')).toBe(false);
  expect(isLimit({ consistency: 'QUORUM' }, 'linearizable')).toBe(true);
  expect(isLimit({ consistency: 'QUORUM' }, 'set', 'partition', 'kill', 'bump')).toBe(false);
  expect(isLimit({ consistency: 'ONE' }, 'set-full')).toBe(true);
  expect(isLimit({ commitlog_sync: 'periodic' }, 'set', 'partition')).toBe(false);
  expect(isLimit({ commitlog_sync: 'periodic' }, 'set', 'lose-unfsynced')).toBe(true);
});

const lacking = existsSync('/opt/cassandra/lib')
  ? (whyNoNamespaces ?? (findLibfaketime() === undefined ? 'libfaketime' : undefined))
  : 'its jars (mvn -f targets/real/cassandra)';
if (isThorough && lacking !== undefined) console.log(`skipped the runs of cassandra: they need ${lacking}`);

describe.skipIf(!isThorough || lacking !== undefined)('with the clock of one node ahead', () => {
  const schedule = fileURLToPath(new URL('../../../docs/examples/cassandra-clock-ahead.yaml', import.meta.url));

  test.each([
    ['QUORUM', '✗ linearizable', 1],
    ['SERIAL', '✓ linearizable', 0],
  ])('registers at %s: %s', async (level, verdict, code) => {
    const store = mkdtempSync(join(tmpdir(), 'ftest-cassandra-'));
    onTestFinished(() => rmSync(store, { recursive: true }));
    const options = ['--target-option', `consistency=${level},timestamps=server`, '--store', store];
    const ended = await ftest(['cassandra', '--runtime', 'namespace', '--schedule', schedule, ...options]);
    expect(ended).toMatchObject({ code, stdout: expect.stringContaining(verdict) });
  });
});
