import { expect, test } from 'vitest';
import { nameOfUnit, unitsOf } from './work-units.ts';

const burst = (site, arrivedMs, fields) => ({
  node: 'worker1',
  role: 'worker',
  stop: 0,
  arrivedMs,
  endMs: arrivedMs + 20,
  connections: [1],
  statements: [{ site, reads: [site.split(' ')[1]], writes: [] }],
  hasResults: true,
  inboxes: [],
  fetched: [],
  ...fields,
});

function namesOf(bursts, ...names) {
  const tasks = names.map((name) => ({ name, atMs: -1, stop: 0 }));
  const units = unitsOf({ bursts, tasks }, { sites: ['SELECT jobs'], roles: ['worker'] });
  return units.map((unit) => `${nameOfUnit(unit)} (${unit.statements.length})`);
}

test('work that goes on after an empty poll belongs to the poll that found it', () => {
  const bursts = [burst('SELECT jobs', 0), burst('SELECT jobs', 1000, { hasResults: false }), burst('UPDATE a', 1500)];
  expect(namesOf(bursts)).toEqual(['job SELECT jobs (2)', 'job SELECT jobs (1)']);
});

test('a poller does not get the name of a pending task', () => {
  expect(namesOf([burst('SELECT jobs', 0), burst('SELECT a', 100)], 'index')).toEqual([
    'job SELECT jobs (1)',
    'job index (1)',
  ]);
});

test("two pending tasks name their units only if the queue's responses tell them apart", () => {
  expect(namesOf([burst('SELECT a', 0), burst('SELECT b', 5)], 'index', 'mail')).toEqual([
    'job SELECT a (1)',
    'job SELECT b (1)',
  ]);
  expect(namesOf([burst('SELECT a', 0, { fetched: ['mail'] }), burst('SELECT b', 5)], 'index', 'mail')).toEqual([
    'job mail (1)',
    'job index (1)',
  ]);
});

test('a tick that a slow connection has cut in two is one unit', () => {
  const [settings, poll] = [burst('SELECT settings', 0), burst('SELECT jobs', 200)];
  const statements = [...settings.statements, ...poll.statements];
  const whole = [1, 2, 3, 4, 5].map((stop) => ({ ...settings, stop, statements }));
  expect(namesOf([settings, poll, ...whole])).toEqual(Array(6).fill('job SELECT settings (2)'));
});
