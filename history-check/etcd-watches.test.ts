import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { check } from '../engine/check/check.ts';
import { valueText } from '../history/formats/etcd/messages.ts';
import { MalformedHistory } from '../history/malformed.ts';
import { readHistory } from '../history/read.ts';

const folder = mkdtempSync(join(tmpdir(), 'ftest-etcd-report-'));
afterAll(() => rmSync(folder, { recursive: true }));

const put = (Key, Value, LeaseID = 0) => ({ Type: 'put-operation', Put: { Key, Value: { Value }, LeaseID } });
const txn = (operation, Revision, result = {}) => [
  { Type: 'txn', Txn: { OperationsOnSuccess: [operation] } },
  Revision === undefined ? { Error: 'context deadline exceeded' } : { Txn: { Results: [result] }, Revision },
];
const requests = [
  [
    { Type: 'leaseGrant', LeaseGrant: { LeaseID: 7 } },
    { LeaseGrant: {}, Revision: 1 },
  ],
  txn(put('a', '1'), 2),
  txn({ Type: 'delete-operation', Delete: { Key: 'a' } }, 3, { Deleted: 1 }),
  txn(put('b', '}"2', 7), 4),
  [
    { Type: 'leaseRevoke', LeaseRevoke: { LeaseID: 7 } },
    { LeaseRevoke: {}, Revision: 5 },
  ],
  txn(put('a', '3')),
];
const events = {
  2: { Type: 'put-operation', Key: 'a', Value: { Value: '1' }, IsCreate: true },
  3: {
    Type: 'delete-operation',
    Key: 'a',
    Value: {},
    PrevValue: { Value: { Value: '1' }, ModRevision: 2, Version: 1 },
  },
  4: { Type: 'put-operation', Key: 'b', Value: { Value: '}"2' }, IsCreate: true },
  5: { Type: 'delete-operation', Key: 'b', Value: {} },
  6: { Type: 'put-operation', Key: 'a', Value: { Value: '3' }, IsCreate: true },
};
const at = (Revision, fields = {}) => ({ Events: [{ ...events[Revision], Revision, ...fields }], Revision, Time: 9 });
const progress = (Revision) => ({ IsProgressNotify: true, Revision, Time: 9 });

/** Writes a report as etcd does: indented objects, one after another. */
function read(watches: string, exchanges = requests) {
  const operations = exchanges.map(([Input, Output], i) => ({
    ClientId: 1,
    Input,
    Call: 10 * i + 1,
    Output,
    Return: 10 * i + 5,
  }));
  for (const client of ['client-1', 'client-2']) mkdirSync(join(folder, client), { recursive: true });
  writeFileSync(
    join(folder, 'client-1/operations.json'),
    operations.map((each) => JSON.stringify(each, null, 2)).join('\n'),
  );
  writeFileSync(join(folder, 'client-2/watch.json'), watches);
  return readHistory(folder);
}

const all = { Key: '', Revision: 1, WithPrefix: true, WithProgressNotify: true, WithPrevKV: true };

test.each([
  ['every event', all, [progress(1), at(2), at(3), at(4), at(5), at(6), progress(6)], true],
  ['one key, from the current revision', { Key: 'a', Revision: 0 }, [at(3), at(6)], true],
  ['a compaction', all, [{ Error: 'etcdserver: mvcc: required revision has been compacted' }], true],
  ['a missing delete', { Key: 'a', Revision: 3 }, [at(6)], 'skipped'],
  ['a missing delete by a lease', { ...all, Revision: 4 }, [at(4), at(6)], 'skipped'],
  ['early progress', all, [progress(2), at(2)], 'wrong-progress'],
  ['another key', { Key: 'b', Revision: 2 }, [at(2)], 'unrequested'],
  ['a wrong value', all, [at(2, { Value: { Hash: 5 } })], 'unexpected'],
  [
    'a wrong previous value',
    all,
    [at(2), at(3, { PrevValue: { Value: { Value: '0' }, ModRevision: 2 } })],
    'wrong-previous',
  ],
  ['a wrong IsCreate', { Key: 'a', Revision: 2 }, [at(2), at(3), at(6, { IsCreate: false })], 'wrong-previous'],
  ['a first event with the right previous value', { Key: 'a', Revision: 3 }, [at(3)], true],
  ['a first event that creates a deleted key', { Key: 'a', Revision: 4 }, [at(6)], true],
  ['a first event that denies a creation', { Key: 'a', Revision: 2 }, [at(2, { IsCreate: false })], 'wrong-previous'],
  [
    'a first event with a previous value that was deleted',
    { Key: 'a', Revision: 4 },
    [at(6, { IsCreate: false, PrevValue: events[3].PrevValue })],
    'wrong-previous',
  ],
  ['an unknown field', { ...all, NoDelete: true }, [at(2), at(4)], 'unknown'],
])('a report whose watch has %s', async (_, Request, Responses, expected) => {
  const history = await read(`{"Request": {"Key": "c"}}\n${JSON.stringify({ Request, Responses }, null, 2)}\n`);
  const { valid, findings } = check(history, { workload: 'etcd-store' });
  expect(valid === false ? findings[0].kind : valid).toBe(expected);
});

test('a failed put that a watch delivered gets its completion, which later reads must then agree with', async () => {
  const long = 'a value that is recorded by its hash';
  const Value = { Hash: Number(valueText({ Value: long }).split(' ')[1]) };
  const range = (KVs) => [
    { Type: 'range', Range: { Start: 'a' } },
    { Range: { KVs, Count: KVs.length }, Revision: 2 },
  ];
  const verdictWith = async (KVs) => {
    const watches = JSON.stringify({ Request: all, Responses: [at(2, { Value })] });
    const history = await read(watches, [requests[0], txn(put('a', long)), range(KVs)]);
    expect(history.value(history.completionOf(2))).toMatchObject({ Revision: 2 });
    return check(history, { workload: 'etcd-store' }).valid;
  };
  expect([await verdictWith([{ Key: 'a', Value, ModRevision: 2 }]), await verdictWith([])]).toEqual([true, false]);
});

test.each(['{"Request": {', '[]', '{"Request"}'])('refuses the watch file %s', async (text) => {
  await expect(read(text)).rejects.toThrow(MalformedHistory);
});
