import { expect, test } from 'vitest';
import { expectGap } from '../model/testing/expect-gap.ts';
import { losesOnlyDerived, precedesLimit, withUsefulRequests } from './derived-requests.ts';

const [read, write] = [
  { reads: ['seats'], writes: [] },
  { reads: [], writes: ['seats'] },
];

/** A request with 400 is refused before any statement. */
const recordingOf = (derivation, statuses) => ({
  requests: statuses.map((status, index) => ({
    position: [index + 1, 0],
    request: { path: '/seats', body: '' },
    origin: { route: 'POST /seats', derivation },
    followsReset: index === 0,
    reply: { status, kind: status === 201 ? 'ok' : 'refused' },
    statements: { 201: [read, write], 400: [] }[status] ?? [read],
    changes: status === 201 ? [{ table: 'seats', after: {} }] : [],
  })),
});

test.each([
  ['repetition', [201, 201, 201, 409], [3, 4], [3]],
  ['repetition', [201, 409], [], []],
  ['limit', [201, 400], [1], [1]],
  ['rival', [201, 409], [1, 2], []],
  ['rival', [201, 400], [], []],
  ['rival', [201, undefined], [], []],
  ['variant', [201, 201], [1, 2], []],
  ['variant', [201, 404], [], []],
  ['moved', [201, 409], [1, 2], []],
  ['moved', [201, 404], [], []],
])('a %s case with %j keeps the steps %j', (derivation, statuses, kept, atLimit) => {
  const { requests } = withUsefulRequests(recordingOf(derivation, statuses));
  const stepsOf = (some) => some.map(({ position }) => position[0]);
  expect([stepsOf(requests), stepsOf(requests.filter(precedesLimit))]).toEqual([kept, atLimit]);
});

test('a route that is never refused is a gap', () => {
  const { requests, sourceGaps: gaps } = withUsefulRequests(recordingOf('repetition', [201, 201, 201]));
  expect(requests).toEqual([]);
  expectGap('limit-not-reached', { gaps }, 'POST /seats');
});

test('a repetition whose first step does not replay is a gap', () => {
  const requests = [{ ...recordingOf('repetition', [429]).requests[0], exclusion: 'not-replayed' }];
  expectGap('limit-not-reached', { gaps: withUsefulRequests({ requests }).sourceGaps }, 'POST /seats');
});

test("only a derived request may end the server without failing the user's test", () => {
  expect(losesOnlyDerived(recordingOf('rival', [201, undefined]))).toBe(true);
  expect(losesOnlyDerived(recordingOf(undefined, [201, undefined]))).toBe(false);
  expect(losesOnlyDerived(recordingOf('rival', [201, 201]))).toBe(false);
});
