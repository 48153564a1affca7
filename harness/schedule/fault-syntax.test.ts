import fc from 'fast-check';
import { expect, test } from 'vitest';
import { faultSchedules } from '../../arbitraries/fault-schedules.ts';
import { resolveSelectors } from './fault-selectors.ts';
import '../../dev/testing/cases.ts';
import { readTimedFault, ScheduleSyntaxError, writeTimedFault } from './fault-syntax.ts';

const nodeIds = ['n1', 'n2', 'n3', 'n4', 'n5'];
const view = { nodeIds, primaries: () => ['n3', 'n1'] };

/** Normalizes a fault by sorting its links and dropping the labels of a partition. */
const plain = (fault) => {
  const sorted = (links) => links?.map(({ from, to }) => `${from}>${to}`).sort();
  const { shape: _, direction: __, ...rest } = fault;
  return { ...rest, cut: sorted(fault.cut), links: sorted(fault.links) };
};

test('every fault round-trips', () => {
  fc.assert(
    fc.property(faultSchedules(), (schedule) => {
      for (const { atMs, fault } of schedule) {
        const text = writeTimedFault({ at: atMs * 1e6 + 123, fault }, nodeIds);
        const read = readTimedFault(text, nodeIds);
        expect(read.at, text).toBe(atMs * 1e6 + 123);
        expect(plain(resolveSelectors(read.fault, view)), text).toEqual(plain(fault));
      }
    }),
  );
});

const cutOf = (text) => {
  const { cut } = resolveSelectors(readTimedFault(text, nodeIds).fault, view);
  return cut
    .map(({ from, to }) => `${from}>${to}`)
    .sort()
    .join(' ');
};

test('isolate and cut block the right links', () => {
  const leader = 'n1>n3 n2>n3 n3>n1 n3>n2 n3>n4 n3>n5 n4>n3 n5>n3';
  expect(cutOf('at 1 s isolate the leader')).toBe(leader);
  expect(cutOf('1s isolate n3')).toBe(leader);
  expect(cutOf('at 1 s cut n1 from n2, n3')).toBe('n1>n2 n1>n3 n2>n1 n3>n1');
  expect(cutOf('at 1 s cut n1>n2 n3-n4')).toBe('n1>n2 n3>n4 n4>n3');
  expect(cutOf('at 1 s isolate n1 and n2').split(' ')).toHaveLength(12);
});

test('remove and add round-trip, with or without a node', () => {
  for (const fault of [{ f: 'remove', node: 'n2' }, { f: 'add', node: 'n2' }, { f: 'add' }]) {
    expect(readTimedFault(writeTimedFault({ at: 1e9, fault }, nodeIds), nodeIds).fault).toEqual(fault);
  }
});

test('an upgrade carries its version', () => {
  const upgrade = { f: 'upgrade', nodes: ['n2', 'n3'], to: 'version=3.6,image=db:3.6' };
  for (const fault of [upgrade, { f: 'finish-upgrade' }, { f: 'finish-upgrade', to: 'bug=none' }]) {
    expect(readTimedFault(writeTimedFault({ at: 1e9, fault }, nodeIds), nodeIds).fault).toEqual(fault);
  }
  expect(readTimedFault('at 1 s upgrade n2 and n3 to version=3.6 image=db:3.6', nodeIds).fault).toEqual(upgrade);
});

test('a selector that matches no node gives no fault', () => {
  const { fault } = readTimedFault('at 1 s kill leader', nodeIds);
  expect(resolveSelectors(fault, view)).toEqual({ f: 'kill', nodes: ['n3'] });
  expect(resolveSelectors(fault, { nodeIds, primaries: () => [] })).toBeUndefined();
  expect(resolveSelectors({ f: 'heal' }, { nodeIds, primaries: () => [] })).toEqual({ f: 'heal' });
});

test.each([
  ['', 0, /a time/],
  ['at ten s kill n1', 3, /a time.*"ten"/],
  ['at 10 kill n1', 6, /ms, s or min.*10.*"kill"/],
  ['at 10 s', 7, /a fault/],
  ['at 10 s kill', 12, /a node/],
  ['at 10 s kill n9', 13, /unknown node.*"n9"/],
  ['at 10 s kill n1 n9', 16, /the end.*"n9"/],
  ['at 10 s kill n1 by 3 ms', 16, /the end.*"by"/],
  ['at 10 s delay n1-n2 100 ms', 20, /"by".*"100"/],
  ['at 10 s loss n1-n2 30 ms', 22, /%.*30.*"ms"/],
  ['at 10 s upgrade n1 version=2', 19, /"to".*"version=2"/],
  ['at 10 s upgrade n1 to 2', 22, /version=3\.6.*"2"/],
  ['at 10 s stall n1 for 1 s in fsync', 28, /double quotes/],
  ['at 10 s stall n1 for 1 s skip 0.5 in "*"', 8, /whole number/],
  ['at 10 s stall n1 for -1 s in "*"', 8, /duration/],
  ['at 10 s fail-call n1 with EPIPE in "fsync /data"', 8, /EPIPE.*EIO/],
  ['at 10 s fail-call n1 in "fsnyc"', 8, /fsync/],
  ['at 10 s delay-connection n1 101 % by 1 s seed 1', 8, /100 %/],
  ['at 99999 s heal', 3, /86400.*99999/],
  ['at 10 s isolate leader n2', 16, /"leader n2"/],
])('rejects "%s" at the right offset', (text, offset, message) => {
  try {
    readTimedFault(text, nodeIds);
    expect.unreachable();
  } catch (error) {
    expect(error).toBeInstanceOf(ScheduleSyntaxError);
    expect(error.message).toMatch(message);
    expect(error.offset).toBe(offset);
  }
});

test.each([
  'delay-connection n2>n1 0 % by 300 ms seed 1',
  'delay-connection all>n1 100 % by 300 ms gap 50 ms seed 1',
  'stall n1 n2 for 20 ms skip 3 in "rename /the a, 10s to /\\"b\\" on log:c"',
  'stall triggered for 20 ms in "*" on log:"elected" on time',
  'kill n1 skip 2 on io:fsync /data',
  'stall n1 for 20 ms skip 3 in "fsync" skip 1 on io:rename',
  'fail-call n1 with EPIPE skip 1 in "send to n2"',
  'fail-call leader in "fdatas"',
  'stop n1 wait 500 ms',
])('%s round-trips', (text) => {
  expect(writeTimedFault(readTimedFault(`at 1 s ${text}`, nodeIds), nodeIds)).toBe(`at 1 s ${text}`);
});

test.each([
  ['with', 'fail-call n1 NAME with EIO in "fsync"'],
  ['with', 'fail-call n1 NAME skip 2 in "fsync"'],
  ['in', 'fail-call n1 NAME in "fsync"'],
  ['by', 'delay n1>n2 NAME by 20 ms'],
  ['for', 'stall n1 NAME for 20 ms in "fsync"'],
  ['wait', 'start n1 NAME wait 0 ms'],
  ['on', 'kill n1 NAME n2'],
  ['on', 'kill n1 NAME on io:fsync'],
])('a service can be named "%s" in %s', (keyword, entry) => {
  const read = (name) => JSON.stringify(readTimedFault(`1 s ${entry.replace('NAME', name)}`, ['n1', 'n2', name]));
  expect(read(keyword)).toBe(read('plain').replaceAll('plain', keyword));
});
