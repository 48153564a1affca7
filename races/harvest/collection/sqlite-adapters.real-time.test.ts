/** Runs the adapters for SQLite in Node.js and Rails. FTEST_RUNNERS has better-sqlite3, which needs the Node.js in FTEST_OTHER_NODE. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { folderWith } from '../../../targets/real/databases/testing/target.ts';
import { recordingVariables } from '../../harvest/adapter-files.ts';
import { AdapterLogs } from './adapter-logs.ts';

const { FTEST_RUNNERS: runners, FTEST_OTHER_NODE: node } = process.env;
const hasRails = spawnSync('ruby', ['-e', '%w[railties activerecord sqlite3].each { gem _1 }']).status === 0;
const pathOf = (relative) => fileURLToPath(new URL(relative, import.meta.url));
const adapters = pathOf('../../harvest/adapters');

async function eventsOf(program, args, variables = {}) {
  const cwd = folderWith({});
  await execa(program, args, { cwd, env: { ...recordingVariables(adapters, cwd, {}), ...variables } });
  return [...new AdapterLogs(cwd).read()].map(([, event]) => event);
}

const usesIn = (events) => events.flatMap(({ sqlite = [] }) => sqlite);

const setUp = `CREATE TABLE items (id integer PRIMARY KEY AUTOINCREMENT, name text, big integer, bytes blob);
  INSERT INTO items VALUES (1, 'Zoë', 9007199254740993, X'00ff'), (9, NULL, NULL, NULL); DELETE FROM items WHERE id = 9`;

/** The first write has a named parameter and MySQL's quotes, and the second must not overtake it. */
const suiteWith = (driver) => `
  const db = new (require(${JSON.stringify(`${runners}/better-sqlite3`)}))(':memory:').exec(${JSON.stringify(setUp)});
  ${driver}
  const server = require('node:http').createServer((_, response) => {
    run('UPDATE \`items\` SET name = :name WHERE id = 1', { name: "Ann's" });
    run('UPDATE items SET name = name || ?', ['!'], () => response.end(db.prepare('SELECT name FROM items').get().name));
  }).listen(0, '127.0.0.1', async () => {
    const response = await fetch('http://127.0.0.1:' + server.address().port, { method: 'POST' });
    process.exit((await response.text()) === "Ann's!" ? 0 : 1);
  });`;

const direct = 'const run = (sql, values, done) => (db.prepare(sql).run(values), done?.());';

/** The package sqlite3 must be compiled. Like it, this class gets its methods after it is loaded, and `verbose` wraps them. */
const withCallbacks = `
  const inner = new (require('node:sqlite').DatabaseSync)(':memory:');
  inner.exec(${JSON.stringify(setUp)});
  class Database { serialize(work) { work(); } }
  require(${JSON.stringify(`${adapters}/sqlite.cjs`)}).follow({ Database });
  Database.prototype.all = (sql, done) => setImmediate(() => done(null, inner.prepare(sql).all()));
  Database.prototype.run = (sql, values, done) => setImmediate(() => (inner.prepare(sql).run(...[values].flat()), done?.()));
  const plain = Database.prototype.run;
  Database.prototype.run = function (...args) { return plain.apply(this, args); };
  const connection = new Database();
  const run = (...args) => connection.run(...args);
  db.prepare = (sql) => inner.prepare(sql);`;

test.skipIf(!runners || !node).each([
  ['better-sqlite3', direct],
  ['a driver like sqlite3', withCallbacks],
])('%s yields the rows before the first write, and the statements with their values', async (_, driver) => {
  const events = await eventsOf(node, ['-e', suiteWith(driver)]);
  expect(events.some(({ place }) => place === 'node:sqlite')).toBe(driver.includes('node:sqlite'));
  const [use, ...others] = usesIn(events);
  expect(others).toEqual([]);
  expect(use.statements.slice(0, 2)).toEqual([
    `UPDATE "items" SET name = 'Ann''s' WHERE id = 1`,
    "UPDATE items SET name = name || '!'",
  ]);
  expect(use.data).toEqual({
    tables: [
      { name: 'items', columns: ['id', 'name', 'big', 'bytes'], rows: [['1', 'Zoë', '9007199254740993', '\\x00ff']] },
    ],
    sequences: { items: '9' },
  });
});

test.skipIf(!runners || !node)(
  'better-sqlite3 yields the rows before a write that is a later statement of exec',
  async () => {
    const withScript = `const run = (sql, values, done) =>
    done ? (db.prepare(sql).run(values), done()) : db.exec("BEGIN; UPDATE items SET name = 'Ann''s'; COMMIT");`;
    const uses = usesIn(await eventsOf(node, ['-e', suiteWith(withScript)]));
    expect(uses).toHaveLength(1);
    expect(uses[0].statements[0]).toContain('UPDATE items');
    expect(uses[0].data.tables[0].rows[0][1]).toBe('Zoë');
  },
);

test.skipIf(!hasRails)('Rails yields the uncommitted rows before the first write', async () => {
  const suite = pathOf('../../command/testing/harvest/rails/suite.rb');
  const uses = usesIn(await eventsOf('ruby', [suite], { DATABASE_URL: 'sqlite3::memory:' }));
  const data = { tables: [{ name: 'counters', rows: [['7', '100', 'ann']] }], sequences: { counters: '7' } };
  expect(uses).toMatchObject([{ data }, { data }]);
  expect(uses.flatMap(({ statements }) => statements)).toContainEqual(expect.stringMatching(/^UPDATE .* = 105 /));
});
