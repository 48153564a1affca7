/** Runs the schedules of Hermitage on InnoDB, where several transactions may wait at once. */
import { setTimeout as sleep } from 'node:timers/promises';
import { connectMysql } from '../../../../../harness/sql/mysql-client.ts';
import { schedules } from '../../testing/hermitage.js';

const amountsOf = (rows) => `[${rows.map(({ amount }) => amount).join(' ')}]`;

async function lockWaitsOf(observer) {
  const [{ Status }] = await observer.rowsOf('SHOW ENGINE INNODB STATUS');
  return Status.split('LIST OF TRANSACTIONS')[1].match(/^LOCK WAIT /gm)?.length ?? 0;
}

/** Resolves once each running statement waits for a lock. MySQL finds a deadlock in another thread, so several must persist. */
async function settle(observer, transactions) {
  const running = () => transactions.filter(({ isRunning }) => isRunning).length;
  for (let rounds = 0; running() > 0 && rounds < (running() > 1 ? 10 : 1); await sleep(2))
    rounds = (await lockWaitsOf(observer)) === running() ? rounds + 1 : 0;
}

/** Returns each transaction's reads, waits, and errors, and then the final amounts. A transaction ends at its first error. */
async function outcomeOf(steps, level, [observer, ...clients]) {
  await observer.rowsOf('DELETE FROM items; INSERT INTO items VALUES (1, 10), (2, 20)');
  for (const client of clients) await client.rowsOf(`SET TRANSACTION ISOLATION LEVEL ${level}; BEGIN`);
  const transactions = clients.map((client) => ({ client, events: [], queue: [] }));
  const runNext = async (transaction) => {
    const sql = transaction.queue.shift();
    transaction.isRunning = true;
    void transaction.client
      .rowsOf(sql)
      .then((rows) => sql.startsWith('SELECT') && transaction.events.push(amountsOf(rows)))
      .catch(({ errno }) => (transaction.hasFailed = transaction.events.push(errno)))
      .then(() => (transaction.isRunning = false));
    await settle(observer, transactions);
    if (transaction.isRunning) transaction.events.push('waits');
  };
  const ready = () => transactions.find(({ isRunning, hasFailed, queue }) => !isRunning && !hasFailed && queue[0]);
  for (const [number, sql] of steps) {
    transactions[number - 1].queue.push(sql);
    while (ready()) await runNext(ready());
  }
  await Promise.all(clients.map((client) => client.rowsOf('ROLLBACK')));
  const texts = transactions.flatMap(({ events }, i) => (events.length > 0 ? `T${i + 1} ${events.join(' ')}` : []));
  return [...texts, amountsOf(await observer.rowsOf('SELECT amount FROM items ORDER BY id'))].join(', ');
}

/** Returns the outcome of each schedule at each level. */
export async function hermitage(url, signal) {
  const clients = await Promise.all([0, 1, 2, 3].map(() => connectMysql(url, signal)));
  await clients[0].rowsOf('CREATE TABLE items (id int PRIMARY KEY, amount int)');
  const outcomes = {};
  for (const [name, steps] of Object.entries(schedules)) {
    outcomes[name] = [];
    for (const level of ['READ UNCOMMITTED', 'READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE'])
      outcomes[name].push(await outcomeOf(steps, level, clients));
  }
  for (const client of clients) client.close();
  return outcomes;
}
