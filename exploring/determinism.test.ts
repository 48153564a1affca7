import { expect, test } from 'vitest';
import { differenceOf } from './determinism.ts';

const read = (value, time = 2e7) => ({ index: 0, time, process: 1, type: 'ok', f: 'read', key: 0, value, node: 'n2' });

test.each([
  [[read(3)], 'line 1 of the history, once "ok read 2 of key 0" of process 1 on n2 at 0.020 s, and then "ok read 3'],
  [[read(2, 2e7 + 1)], 'at 20000000 ns, and then "ok read 2 of key 0" of process 1 on n2 at 20000001 ns'],
  [[read(2), read(2)], 'line 2 of the history, once its end, and then'],
])('the first difference is told', (second, words) => {
  expect(differenceOf([read(2)], second).reason).toContain(words);
});

test('there is none between equal histories', () => {
  expect(differenceOf([read(2)], [read(2)])).toBeUndefined();
});
