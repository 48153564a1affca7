/**
 * Schedules that separate PostgreSQL's isolation levels, after the anomalies of Martin Kleppmann's Hermitage. Each
 * starts with the items 1 and 2, whose amounts are 10 and 20. A step is the number of a transaction and a statement.
 */
const read = (id) => `SELECT amount FROM items WHERE id = ${id}`;
const readWhere = (condition) => `SELECT amount FROM items WHERE ${condition} ORDER BY id`;
const write = (id, amount) => `UPDATE items SET amount = ${amount} WHERE id = ${id}`;
const insert = (id, amount) => `INSERT INTO items VALUES (${id}, ${amount})`;
const readAll = readWhere('true');
const [commit, abort] = ['COMMIT', 'ROLLBACK'];

// biome-ignore format: one schedule is easier to read on one or two lines
export const schedules = {
  G0: [[1, write(1, 11)], [2, write(1, 12)], [1, write(2, 21)], [1, commit], [2, write(2, 22)], [2, commit]],
  G1a: [[1, write(1, 99)], [2, read(1)], [1, abort], [2, read(1)], [2, commit]],
  G1b: [[1, write(1, 99)], [2, read(1)], [1, write(1, 11)], [1, commit], [2, read(1)], [2, commit]],
  G1c: [[1, write(1, 11)], [2, write(2, 22)], [1, read(2)], [2, read(1)], [1, commit], [2, commit]],
  OTV: [
    [1, write(1, 11)], [1, write(2, 21)], [2, write(1, 12)], [1, commit], [3, read(1)], [2, write(2, 22)],
    [3, read(2)], [2, commit], [3, readAll], [3, commit],
  ],
  PMP: [[1, readWhere('amount = 30')], [2, insert(3, 30)], [2, commit], [1, readWhere('amount > 25')], [1, commit]],
  'PMP with a write': [
    [1, 'UPDATE items SET amount = amount + 10'], [2, 'DELETE FROM items WHERE amount = 20'], [1, commit],
    [2, readWhere('amount = 20')], [2, commit],
  ],
  P4: [[1, read(1)], [2, read(1)], [1, write(1, 11)], [2, write(1, 12)], [1, commit], [2, commit]],
  'G-single': [[1, read(1)], [2, write(1, 12)], [2, write(2, 18)], [2, commit], [1, read(2)], [1, commit]],
  'G-single with a predicate': [
    [1, readWhere('amount % 5 = 0')], [2, 'UPDATE items SET amount = 12 WHERE amount = 10'], [2, commit],
    [1, readWhere('amount % 3 = 0')], [1, commit],
  ],
  'G-single with a write': [
    [1, read(1)], [2, write(1, 12)], [2, write(2, 18)], [2, commit], [1, 'DELETE FROM items WHERE amount = 20'],
    [1, commit],
  ],
  'G2-item': [[1, readAll], [2, readAll], [1, write(1, 11)], [2, write(2, 21)], [1, commit], [2, commit]],
  G2: [
    [1, readWhere('amount > 25')], [2, readWhere('amount > 25')], [1, insert(3, 30)], [2, insert(4, 40)], [1, commit],
    [2, commit],
  ],
  'G2 with a reader': [
    [1, readAll], [2, write(2, 25)], [2, commit], [3, readAll], [3, commit], [1, write(1, 0)], [1, commit],
  ],
};

const amountsOf = ({ rows }) => `[${rows.map(({ amount }) => amount).join(' ')}]`;

/** Resolves with whether the backend waits for a lock before its statement ends. */
export async function waitsForLock(observer, client, statement) {
  let hasEnded = false;
  void statement.finally(() => {
    hasEnded = true;
  });
  while (!hasEnded) {
    const { rows } = await observer.query('SELECT pg_blocking_pids($1) AS pids', [client.processID]);
    if (rows[0].pids.length > 0) return true;
  }
  return false;
}

/** Returns the reads, waits, and errors in order, and then the final amounts. A transaction ends at its first error. */
async function outcomeOf(steps, level, [observer, ...clients]) {
  await observer.query('DELETE FROM items; INSERT INTO items VALUES (1, 10), (2, 20)');
  await Promise.all(clients.map((client) => client.query(`BEGIN ISOLATION LEVEL ${level}`)));
  const events = [];
  const failed = new Set();
  let waiting;
  const finish = async (number, statement) => {
    const result = await statement;
    if (result.command === 'SELECT') events.push(`T${number} ${amountsOf(result)}`);
    if (!(result instanceof Error)) return;
    events.push(`T${number} ${result.code}`);
    failed.add(number);
  };
  for (const [number, sql] of steps) {
    if (failed.has(number)) continue;
    const client = clients[number - 1];
    const statement = client.query(sql).catch((error) => error);
    if (await waitsForLock(observer, client, statement)) {
      events.push(`T${number} waits`);
      waiting = [number, statement];
      continue;
    }
    await finish(number, statement);
    if (sql !== commit || waiting === undefined) continue;
    await finish(...waiting);
    waiting = undefined;
  }
  await Promise.all(clients.map((client) => client.query(abort)));
  return [...events, amountsOf(await observer.query(readAll))].join(', ');
}

/** Returns the outcome of each schedule at each level. */
export async function hermitage({ connect }) {
  const clients = [await connect(), await connect(), await connect(), await connect()];
  await clients[0].query('CREATE TABLE items (id int PRIMARY KEY, amount int)');
  const outcomes = {};
  for (const [name, steps] of Object.entries(schedules)) {
    outcomes[name] = [];
    for (const level of ['READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE']) {
      outcomes[name].push(await outcomeOf(steps, level, clients));
    }
  }
  return outcomes;
}
