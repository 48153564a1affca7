import { expect, test } from 'vitest';
import { TapePlayer, TapeRecorder } from './tape.ts';

class Difference extends Error {}

const steps = {
  write: (tape) => tape.write(Buffer.from('run')),
  read: (tape) => tape.read(Buffer.alloc(2), 0, 2),
  accessA: (tape) => tape.access('read a', () => 'A'),
  accessB: (tape) => tape.access('read b', () => 'B'),
};

function play(played) {
  const recorder = new TapeRecorder({ write() {}, read: (buffer) => buffer.write('ok') });
  for (const step of Object.values(steps)) step(recorder);
  const player = new TapePlayer(recorder.recording, () => {
    throw new Difference();
  });
  const results = Object.values(played).map((step) => step(player));
  player.expectEnd();
  return results;
}

test('a tape repeats the results of the same steps', () => {
  expect(play(steps)).toEqual([undefined, 2, 'A', 'B']);
});

test.for([
  ['another file access', { accessB: (tape) => tape.access('read c') }],
  ['file accesses in another order', { accessA: steps.accessB, accessB: steps.accessA }],
  ['a further file access', { further: steps.accessB }],
  ['a missing file access', { accessB() {} }],
  ['another command', { write: (tape) => tape.write(Buffer.from('end')) }],
  ['a missing command', { write() {} }],
  ['a read beyond its end', { further: steps.read }],
])('a tape refuses %s', ([, changes]) => {
  expect(() => play({ ...steps, ...changes })).toThrow(Difference);
});
