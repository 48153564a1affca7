import { expect, test } from 'vitest';
import { checkpointsOf } from './trial-checkpoints.ts';

const pointsOf = (experiment, kind = 'scenario') =>
  checkpointsOf({ source: { kind }, experiment: { setUp: [], ...experiment } });
const namesOf = (...args) => pointsOf(...args).map(({ name }) => name);

test('a trial can continue before each earlier request that may write', () => {
  expect(namesOf({ position: [0, 1] })).toEqual(['0,1']);
  expect(namesOf({ position: [2, 0] })).toEqual(['1,0', '2,0']);
  expect(namesOf({ position: [2, 3] })).toEqual(['1,0', '2,0', '2,3']);
  expect(pointsOf({ position: [120, 0] }).flatMap(({ name, isCommon }) => (isCommon ? name : []))).toEqual([
    '50,0',
    '100,0',
  ]);
});

test('the requests that a second one needs precede the last checkpoint, unless few runs would use that', () => {
  const experiment = { position: [1, 0], setUp: [{ position: [2, 0] }, { position: [4, 0] }] };
  expect(namesOf(experiment)).toEqual(['1,0', '1,0 2,0', '1,0 2,0 4,0']);
  expect(namesOf({ ...experiment, isRare: true })).toEqual(['1,0']);
});

test('a harvested case skips the other cases', () => {
  expect(namesOf({ position: [901, 0] }, 'harvest')).toEqual(['200,0', '901,0']);
  expect(namesOf({ position: [901, 0], isRare: true, isCold: true }, 'harvest')).toEqual([]);
});
