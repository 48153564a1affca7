import { expect, test } from 'vitest';
import { runControl } from './control-run.ts';

const fault = (f) => ({ process: 'nemesis', type: 'info', f, value: { f, nodes: ['n1'] } });
const served = (f, value = 1) => ['invoke', 'ok'].map((type) => ({ process: 0, type, f, value }));
const whileLosing = (...ops) => [fault('ignored-fsync'), ...ops, fault('lose-unfsynced'), ...served('enqueue')];
const valid = { valid: true, checkers: { 'total-queue': { valid: true } } };
const failing = (name) => ({ valid: false, checkers: { [name]: { valid: false, reason: 'it failed' } } });

test.each([
  ['a checker of replies fails', failing('total-queue'), served('enqueue'), { kind: 'noticed' }],
  ['the run is valid', valid, served('enqueue'), { kind: 'missed', lostOps: 1 }],
  ['the final reads fail', { checkers: { durable: { valid: 'unknown' } } }, served('enqueue'), { kind: 'missed' }],
  ['only a node fails', failing('nodes'), served('enqueue'), { kind: 'inconclusive', reason: 'nodes: it failed' }],
  ['nothing was acknowledged', valid, [], { kind: 'inconclusive' }],
  ['the loss is excused', { ...valid, gaps: [{ code: 'excused-loss' }] }, served('enqueue'), { kind: 'inconclusive' }],
])('the outcome of a control if %s', async (_, results, ops, expected) => {
  const perform = async (_, journal) => {
    for (const op of whileLosing(...ops)) journal.record(op);
    return results;
  };
  expect(await runControl({}, 'enqueue', perform)).toMatchObject(expected);
});
