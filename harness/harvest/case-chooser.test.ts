import { expect, test } from 'vitest';
import { CaseChooser } from './case-chooser.ts';
import { harvestLimits } from './harvest.ts';

const dataOf = (...rows) => ({ db: { tables: [{ name: 'notes', columns: ['id', 'code'], rows }], sequences: {} } });

function candidate(
  line,
  { data = dataOf(), sizeBytes = 1, updates = [], deletes = [], checkedInserts = [], ...fields } = {},
) {
  const [method, path] = line.split(' ');
  const usual = {
    headers: [],
    body: '',
    test: line,
    route: line,
    context: {},
    mocks: [],
    status: 200,
    writes: ['notes'],
  };
  return { request: { method, path, ...usual, ...fields }, data, sizeBytes, updates, deletes, checkedInserts };
}

function chosenFrom(...candidates) {
  const chooser = new CaseChooser();
  for (const each of candidates) chooser.add(1, each);
  return chooser.conclude();
}

const listOf = (field, { cases }) => cases.map(({ requests }) => requests.map((each) => each[field]).join(' + '));

test('keeps two variants of a route, and prefers a success without a mock', () => {
  const chosen = chosenFrom(
    candidate('POST /a', { test: 'refused', status: 429 }),
    candidate('POST /a', { test: 'mocked', mocks: ['send'] }),
    candidate('POST /a', { test: 'plain' }),
    candidate('POST /a', { test: 'more', writes: ['notes', 'tags'] }),
  );
  expect(listOf('test', chosen)).toEqual(['more', 'plain']);
});

test('starts with the routes that check before they insert, and ends with those that write only sessions', () => {
  const chosen = chosenFrom(
    candidate('GET /a', { writes: ['web_session'] }),
    candidate('POST /b'),
    candidate('POST /c', { checkedInserts: ['notes'] }),
  );
  expect(listOf('route', chosen)).toEqual(['POST /c', 'POST /b', 'GET /a']);
});

test('does not prefer routes for a row that most of them create', () => {
  const others = [...'abcd'].map((name) => candidate(`GET /${name}`, { checkedInserts: ['settings'] }));
  const chosen = chosenFrom(...others, candidate('POST /z', { checkedInserts: ['settings', 'notes'] }));
  expect(listOf('route', chosen)[0]).toBe('POST /z');
});

test.each([
  [{}, true],
  [{ test: 'another' }, false],
  [{ writes: ['tags'] }, false],
  [{ context: { settings: { STRICT: true } } }, false],
])('pairs a request of the same test with %j: %s', (fields, isPaired) => {
  const chosen = chosenFrom(candidate('POST /a', { test: 'one' }), candidate('POST /b', { test: 'one', ...fields }));
  expect(listOf('route', chosen).includes('POST /a + POST /b')).toBe(isPaired);
});

test("moves another test's deletion to the fixture of an edit", () => {
  const chosen = chosenFrom(
    candidate('DELETE /notes/8/bbbbbbbbbb', { data: dataOf(['8', 'bbbbbbbbbb']), deletes: ['notes'] }),
    candidate('PUT /notes/7', { data: dataOf(['7', 'aaaaaaaaaa']), updates: ['notes'] }),
    candidate('PUT /notes/9/title', { data: dataOf(['9', 'c'], ['10', 'd']), updates: ['notes'] }),
  );
  expect(listOf('path', chosen).slice(3)).toEqual(['/notes/7 + /notes/7/aaaaaaaaaa']);
});

test('names the routes beyond the limit on size', () => {
  const chosen = chosenFrom(candidate('POST /a', { sizeBytes: harvestLimits.totalBytes }), candidate('POST /b'));
  expect([listOf('route', chosen), chosen.omitted]).toEqual([['POST /a'], { 'POST /b': 'size' }]);
});
