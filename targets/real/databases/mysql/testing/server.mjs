// A path has a route, and the method of mysql2 that sends its statements: `query` or `execute`.
import { randomInt } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import mysql from 'mysql2/promise';

const pool = mysql.createPool(process.env.DATABASE_URL);

async function withdraw(run, lock = '') {
  const [{ balance }] = await run(
    `SELECT \`balance\`, \`password\` FROM \`Accounts\` WHERE \`id\` = ? LIMIT 0, 1 ${lock}`,
    1,
  );
  await run('UPDATE `Accounts` SET `Accounts`.`balance` = ?, `seen` = NOW(6) WHERE `id` = ? LIMIT 1', balance - 1, 1);
}

async function transaction(run, begin, work) {
  for (;;) {
    try {
      for (const sql of begin) await run(sql);
      const result = await work();
      await run('COMMIT');
      return result;
    } catch (error) {
      await run('ROLLBACK');
      if (error.code !== 'ER_LOCK_DEADLOCK') throw error;
    }
    await sleep(randomInt(20));
  }
}

const routes = {
  withdraw: (run) => transaction(run, ['START TRANSACTION'], () => withdraw(run)),
  'withdraw-without-autocommit': (run) => transaction(run, ['SET autocommit = 0'], () => withdraw(run)),
  'withdraw-with-lock': (run) => transaction(run, ['START TRANSACTION'], () => withdraw(run, 'FOR UPDATE')),
  'withdraw-with-receipt': (run) =>
    transaction(run, ['SET TRANSACTION ISOLATION LEVEL SERIALIZABLE', 'START TRANSACTION'], async () => {
      const { insertId } = await run(
        `INSERT INTO receipts (account, code, token, data)
        VALUES (?, UUID(), UNHEX(REPLACE(UUID(), '-', '')), JSON_OBJECT('at', NOW()))`,
        2,
      );
      await run('INSERT INTO events SET text = ?', `receipt ${insertId}`);
      await withdraw(run);
      return { receipt: insertId };
    }),
  async vote(run) {
    const votes = await run('SELECT id FROM votes WHERE voter = "ann"');
    if (votes.length === 0) await run('INSERT INTO votes (voter) VALUES ("ann")');
  },
  async note(run) {
    await run('INSERT INTO copies VALUES (?)', 'note');
    for (const name of ['notes.txt', 'access.log']) appendFileSync(`/tmp/${name}`, 'note\n');
  },
};

createServer(async ({ url }, response) => {
  const [, route, method = 'query'] = url.split('/');
  let db;
  try {
    db = await pool.getConnection();
    const run = async (sql, ...values) => (await db[values.length === 0 ? 'query' : method](sql, values))[0];
    response.end(JSON.stringify(await routes[route](run)));
  } catch (error) {
    response.writeHead(500).end(error.message);
  }
  db?.release();
}).listen(process.env.PORT);
