import { expect, test } from 'vitest';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { shorterSchedules } from './shorter-schedule.ts';

const faults = ['at 5 s kill n1', 'at 20 s start n1'];
const ops = ['at 10 s client 0 write 1 of 0', 'at 30.5 s client 0 read of 0'];
const shorter = (schedule) =>
  shorterSchedules({ ...defaultSpec('raft', 'register', 1), schedule }).map((spec) => spec.schedule);

test('drops the end first, and shifts entries earlier when it drops the beginning', () => {
  const schedules = shorter({ faults, ops });
  expect(schedules[0]).toEqual({ faults: [faults[0]], ops: [ops[0]] });
  expect(schedules).toContainEqual({ faults: ['at 1 s start n1'], ops: ['at 11.5 s client 0 read of 0'] });
});

test('never drops the beginning of a schedule with steps', () => {
  const steps = ['at 6 s sync n2', 'at 25 s sync n1'];
  expect(shorter({ faults, ops, steps }).map((each) => each.steps)).toEqual([[steps[0]], steps]);
});

test('shortens the idle periods of programs, unless the schedule has faults', () => {
  const burst = [
    'at 0.1 s client 0 add 1',
    'at 0.1 s client 1 add 2',
    'at 0.2 s client 2 add 3',
    'at 10 s client 0 read',
  ];
  const firstOps = (schedule) =>
    shorterSchedules({ ...defaultSpec('shop', 'counter', 1), simulator: 'node', schedule })[0].schedule.ops;
  const shortened = firstOps({ faults: [], ops: burst });
  expect(shortened).toEqual([...burst.slice(0, 3), 'at 0.45 s client 0 read']);
  expect(firstOps({ faults: [], ops: shortened })).toEqual(burst.slice(0, 2));
  expect(firstOps({ faults, ops: burst })).toEqual(burst.slice(0, 3));
});
