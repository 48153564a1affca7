import { expect, test } from 'vitest';
import { randomStream } from '../../harness/support/random.ts';
import { stalledMsOf } from '../model/test-run.ts';
import { Timeline } from './timeline.ts';

const reachedAt = (name, ...timesMs) => ({
  place: { function: name, position: 'at its entry' },
  timesNs: timesMs.map((ms) => ms * 1e6),
});
const every = (name, periodMs) => reachedAt(name, ...Array.from({ length: 12 }, (_, index) => index * periodMs));

function overlapsOf(places, limitMs = 32) {
  const [timeline, random] = [new Timeline(1, places), randomStream(1, 'test')];
  return Array.from({ length: 50 }, () => timeline.chooseOverlap(random, limitMs));
}

const describeAll = (overlaps) =>
  new Set(overlaps.flat().map(({ place, timeMs, until }) => `${place.function} ${timeMs} ${until.place.function}`));

test('recurring and recent work stalls until a later step, for as long as it must wait for that', () => {
  const places = [
    reachedAt('start', 0),
    every('heartbeat', 7),
    every('hourly', 3_600_000),
    reachedAt('flush', 997),
    reachedAt('close', 1000),
  ];
  expect(describeAll(overlapsOf(places))).toEqual(
    new Set([
      'heartbeat 7.25 flush',
      'heartbeat 3.75 flush',
      'heartbeat 7.25 close',
      'heartbeat 3.75 close',
      'flush 3.25 close',
    ]),
  );
});

test('stalls that end together stay within the limit', () => {
  const places = [every('heartbeat', 7), every('commit', 10), every('compact', 11), reachedAt('close', 1000)];
  const overlaps = overlapsOf(places, 10);
  expect(new Set(overlaps.flat().map(({ place }) => place.function))).toEqual(new Set(['heartbeat', 'commit']));
  expect(Math.max(...overlaps.map(stalledMsOf))).toBe(10);
});

test('a test without a pause has no overlap', () => {
  expect(overlapsOf([reachedAt('start', 0), reachedAt('work', 0.1, 0.2), reachedAt('close', 0.3)]).flat()).toEqual([]);
});
