import { beforeAll, describe, expect, test } from 'vitest';
import { loadSqlParser } from '../../../application/sql/sql-parser.ts';
import { AccessReader } from '../../../application/statements/access.ts';
import { candidateOf, tablesWritten } from './candidate.ts';
import { CaseChooser } from './case-chooser.ts';
import { harvestLimits } from './harvest.ts';
import { requestsOf } from './repetitions.ts';

beforeAll(loadSqlParser);

/** Each row is a text such as `7 admin`. */
function dataOf(rowsByTable = {}) {
  const tables = Object.entries(rowsByTable).map(([name, rows]) => ({
    name: `"${name}"`,
    columns: ['id', 'code'],
    rows: rows.map((row) => row.split(' ')),
  }));
  return { db: { tables, sequences: {} } };
}

const insert = (table) => `INSERT INTO ${table} VALUES (1)`;
const count = (table) => `SELECT count(*) FROM ${table}`;
const find = (table, id) => `SELECT * FROM ${table} WHERE id = '${id}'`;
const remove = (table, id) => `DELETE FROM ${table} WHERE id = '${id}'`;
const checkedInsert = (table) => [count(table), insert(table)];
const bearer = (token) => [['Authorization', `Bearer ${token}`]];

function sent(line, { sql = [insert('notes')], rows, sizeBytes = 1, ...fields } = {}) {
  const [method, path] = line.split(' ');
  const statements = sql.map((text) => {
    const decoded = { protocol: 'postgres', sql: text, parameters: [] };
    return { ...new AccessReader().readAlone('db', { decoded }), decoded };
  });
  const usual = { headers: [], body: '', test: line, route: line, context: {}, mocks: [], status: 200 };
  const request = { method, path, ...usual, writes: tablesWritten(statements), ...fields };
  return { request, data: dataOf(rows), sizeBytes, statements };
}

function chosenFrom(...requests) {
  const chooser = new CaseChooser();
  for (const { statements, ...given } of requests) {
    chooser.observe(1, given.request, statements);
    if (given.request.writes.length > 0) chooser.add(1, candidateOf(given, statements));
  }
  return chooser.conclude();
}

const casesOf = ({ cases }, derivation) => cases.filter((each) => each.derivation === derivation);

const listOf = (field, chosen, derivation) =>
  casesOf(chosen, derivation).map(({ requests }) => requests.map((each) => each[field]).join(' + '));

test('keeps three variants of a route, prefers a success without a mock, and counts the others', () => {
  const chosen = chosenFrom(
    sent('POST /a', { test: 'refused', status: 429 }),
    sent('POST /a', { test: 'mocked', mocks: ['send'] }),
    sent('POST /a', { test: 'plain' }),
    sent('POST /a', { test: 'more', sql: [insert('notes'), insert('tags')] }),
    sent('POST /a', { test: 'checks', sql: checkedInsert('notes') }),
    sent('POST /a', { test: 'fourth', status: 201 }),
  );
  expect(listOf('test', chosen)).toEqual(['checks', 'more', 'plain']);
  expect(chosen.leftOut).toEqual({ 'POST /a': { requests: 2, variants: 1 } });
});

test('starts with the routes that check before they insert, and ends with those that write only sessions', () => {
  const chosen = chosenFrom(
    sent('GET /a', { sql: [insert('web_session')] }),
    sent('POST /b'),
    sent('POST /c', { sql: checkedInsert('notes') }),
  );
  expect(listOf('route', chosen)).toEqual(['POST /c', 'POST /b', 'GET /a']);
});

test('does not prefer routes for a row that most of them create', () => {
  const others = [...'abcd'].map((name) => sent(`GET /${name}`, { sql: checkedInsert('settings') }));
  const chosen = chosenFrom(...others, sent('POST /z', { sql: ['settings', 'notes'].flatMap(checkedInsert) }));
  expect(listOf('route', chosen)[0]).toBe('POST /z');
});

test.each([
  [{}, true],
  [{ test: 'another' }, false],
  [{ sql: [insert('tags')] }, false],
  [{ context: { settings: { STRICT: true } } }, false],
])('pairs a request of the same test with %j: %s', (fields, isPaired) => {
  const chosen = chosenFrom(sent('POST /a', { test: 'one' }), sent('POST /b', { test: 'one', ...fields }));
  expect(listOf('route', chosen).includes('POST /a + POST /b')).toBe(isPaired);
});

test('names the routes beyond the limit on size', () => {
  const chosen = chosenFrom(sent('POST /a', { sizeBytes: harvestLimits.totalBytes }), sent('POST /b'));
  expect([listOf('route', chosen), chosen.omitted]).toEqual([['POST /a'], { 'POST /b': 'size' }]);
});

test.each([
  [{ status: 409 }, ['b + c']],
  [{ status: 200 }, ['b + c']],
  [{ status: 400, sql: [count('users')] }, []],
  [{ status: 409, test: 'another' }, []],
])('a request with %j that writes nothing gives the limits %j', (fields, expected) => {
  const successes = [...'ab'].map((body) => sent('POST /seats', { body, sql: checkedInsert('seats') }));
  const chosen = chosenFrom(...successes, sent('POST /seats', { body: 'c', sql: [count('seats')], ...fields }));
  expect(listOf('body', chosen, 'limit')).toEqual(expected);
});

test('repetitions vary a value that must be new, but not a reference', () => {
  const sql = ["SELECT 1 FROM notes WHERE code = 'zebra' AND team = 'lions'", insert('notes')];
  const body = '{"code":"zebra","team":"lions"}';
  const [repetition] = casesOf(chosenFrom(sent('POST /a', { body, sql, rows: { teams: ['lions x'] } })), 'repetition');
  const bodies = requestsOf(repetition).map((each) => each.body);
  expect(bodies.slice(0, 2)).toEqual([body, '{"code":"aebra","team":"lions"}']);
  expect(new Set(bodies).size).toBe(harvestLimits.repetitions + 1);
});

describe('rivals', () => {
  const rows = { users: ['1 admin', '2 guest', '3 admin'], teams: ['1 a'] };
  const sql = [find('users', 1), find('teams', 1), count('users'), remove('users', 1)];
  const rivalsOf = (...all) => casesOf(chosenFrom(...all), 'rival').map(({ requests }) => requests[1]);

  test('are a later user of the test with the own row, and the same user with the most similar row', () => {
    const rivals = rivalsOf(
      sent('DELETE /teams/1/users/1', { test: 't', rows, sql, headers: bearer('one') }),
      sent('GET /public', { test: 't', sql: [count('teams')], context: { address: '::1' } }),
      sent('GET /me', { test: 't', sql: [find('users', 3)], headers: bearer('three') }),
    );
    expect(rivals).toMatchObject([
      { path: '/teams/1/users/3', headers: bearer('three') },
      { path: '/teams/1/users/3', headers: bearer('one') },
    ]);
  });

  test('include another forced user', () => {
    const contextOf = (id) => ({ settings: { SITE: 1 }, user: ['auth.User', id] });
    const rivals = rivalsOf(sent('POST /teams/1/leave', { rows, sql, context: contextOf('1') }));
    expect(rivals).toMatchObject([{ path: '/teams/1/leave', context: contextOf('3') }]);
  });

  test('are not needed if a request reads only its own row', () => {
    expect(rivalsOf(sent('DELETE /users/1', { rows, sql: [find('users', 1), remove('users', 1)] }))).toEqual([]);
  });
});

describe('two variants of a route', () => {
  const edit = (id, fields) =>
    sent(`PATCH /notes/${id}`, {
      route: 'PATCH /notes/:id',
      rows: { notes: [`${id} a`] },
      sql: [find('notes', id), `UPDATE notes SET code = 'b' WHERE id = '${id}'`],
      ...fields,
    });
  const bodiesOf = (...all) => listOf('body', chosenFrom(...all), 'variant');

  test('are the first two different successes of a test', () => {
    const ofBodies = (...bodies) => bodies.map((body) => edit(7, { body }));
    expect(bodiesOf(...ofBodies('a', 'a', 'b', 'c'))).toEqual(['a + b']);
    expect(bodiesOf(...ofBodies('a', 'a'))).toEqual([]);
  });

  test('come from two tests with the same statements, and use the same row', () => {
    const chosen = chosenFrom(edit(7, { body: 'accept' }), edit(8, { body: 'accept' }), edit(9, { body: 'reject' }));
    expect(listOf('body', chosen, 'variant')).toEqual(['accept + reject']);
    expect(listOf('path', chosen, 'variant')).toEqual(['/notes/7 + /notes/7']);
    expect(chosen.leftOut).toEqual({ 'PATCH /notes/:id': { requests: 2, variants: 0 } });
  });

  test('come from two tests with other statements, unless the requests are then equal', () => {
    const withTag = (body) => edit(8, { body, sql: [find('notes', 8), remove('notes', 8), insert('tags')] });
    expect(bodiesOf(edit(7, { body: 'a' }), withTag('b'))).toEqual(['a + b']);
    expect(bodiesOf(edit(7, { body: 'a' }), withTag('a'))).toEqual([]);
  });

  test('are one request with two values that must be new', () => {
    const sql = ["SELECT 1 FROM notes WHERE code = 'zebra'", insert('notes')];
    expect(bodiesOf(sent('POST /a', { body: '["zebra"]', sql }))).toEqual(['["zebra"] + ["aebra"]']);
  });

  test('are not paired if they only insert', () => {
    const ofTests = ['one', 'one', 'two'].map((name, index) => sent('POST /a', { test: name, body: `${index}` }));
    expect(bodiesOf(...ofTests)).toEqual([]);
  });
});

describe('a request of another test', () => {
  const deletion = (fields) =>
    sent('DELETE /notes/7', {
      rows: { users: ['3 ann', '4 bob'], notes: ['7 a'] },
      sql: [find('users', 3), remove('notes', 7)],
      ...fields,
    });
  const comment = (fields) =>
    sent('POST /comments', {
      body: '{"note_id":6,"stars":5}',
      rows: { users: ['6 bob', '5 ann'], notes: ['6 a'] },
      sql: [find('users', 6), find('notes', 6), insert('comments')],
      ...fields,
    });
  const pairsOf = (...all) => casesOf(chosenFrom(...all), 'moved').map(({ requests }) => requests);

  test("gets the fixture's ids in its body and its forced user, and precedes a deletion", () => {
    expect(pairsOf(deletion({ context: { user: 3 } }), comment({ context: { user: 6 } }))).toMatchObject([
      [{ body: '{"note_id":7,"stars":5}', context: { user: 4 } }, { path: '/notes/7' }],
    ]);
  });

  test.each(['A', 'Z'])('uses the row that the other deletes, whether the route %s gives the data or not', (route) => {
    const ofTeam = (id) => `FROM seats WHERE team_id = '${id}'`;
    const [[use, deleting]] = pairsOf(
      sent('DELETE /teams/2', {
        route,
        rows: { teams: ['1 a', '2 b'] },
        sql: [`DELETE ${ofTeam(2)}`, remove('teams', 2)],
      }),
      sent('POST /teams/1/seats', {
        rows: { teams: ['1 a', '3 c'] },
        sql: [find('teams', 1), insert('seats')],
      }),
    );
    expect(use.path).toBe(`${deleting.path}/seats`);
  });

  test("takes the other's login if its own is signed", () => {
    const [[moved]] = pairsOf(deletion({ headers: bearer('x.3.y') }), comment({ headers: bearer('x.6.y') }));
    expect(moved.headers).toEqual(bearer('x.3.y'));
  });

  test("takes the other's settings, but not another kind of login", () => {
    const [[moved]] = pairsOf(
      deletion({ context: { settings: 1 } }),
      comment({ context: { settings: 2 }, headers: bearer('x') }),
    );
    expect(moved).toMatchObject({ context: { settings: 1 }, headers: bearer('x') });
  });

  test('loses its settings if the other has none', () => {
    const [[moved]] = pairsOf(deletion(), comment({ context: { settings: 2 } }));
    expect(moved.context).toEqual({});
  });

  test('is not paired without a conflict', () => {
    expect(pairsOf(deletion(), comment({ sql: [insert('comments')] }))).toEqual([]);
  });
});
