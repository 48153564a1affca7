/** Runs the schedules of Hermitage on InnoDB, where several transactions may wait at once. */
import { setTimeout as sleep } from 'node:timers/promises';
import { connectMysql } from '../../../../../application/sql/mysql-client.ts';
import { schedules } from '../../testing/hermitage.js';

const amountsOf = (rows) => `[${rows.map(({ amount }) => amount).join(' ')}]`;

/** The server refreshes INNODB_TRX only if nobody has read it for 100 ms. */
const refreshMs = 120;

/** Resolves once each running statement waits for a lock. MySQL finds a deadlock in another thread, so several must persist. */
async function settle(observer, transactions) {
  const running = () => transactions.flatMap(({ running }) => running ?? []);
  for (let rounds = 0; running().length > 0 && rounds < (running().length > 1 ? 3 : 1); ) {
    const hasEnded = await Promise.race([Promise.all(running()), sleep(refreshMs, false)]);
    if (hasEnded) return;
    const waiting = await observer.rowsOf("SELECT 1 FROM information_schema.INNODB_TRX WHERE trx_state = 'LOCK WAIT'");
    rounds = waiting.length === running().length ? rounds + 1 : 0;
  }
}

/** Returns each transaction's reads, waits, and errors, and then the final amounts. A transaction ends at its first error. */
async function outcomeOf(steps, level, [observer, ...clients]) {
  await observer.rowsOf('DELETE FROM items; INSERT INTO items VALUES (1, 10), (2, 20)');
  for (const client of clients) await client.rowsOf(`SET TRANSACTION ISOLATION LEVEL ${level}; BEGIN`);
  const transactions = clients.map((client) => ({ client, events: [], queue: [] }));
  const runNext = async (transaction) => {
    const sql = transaction.queue.shift();
    transaction.running = transaction.client
      .rowsOf(sql)
      .then((rows) => sql.startsWith('SELECT') && transaction.events.push(amountsOf(rows)))
      .catch(({ errno }) => (transaction.hasFailed = transaction.events.push(errno)))
      .then(() => (transaction.running = undefined));
    await settle(observer, transactions);
    if (transaction.running) transaction.events.push('waits');
  };
  const ready = () => transactions.find(({ running, hasFailed, queue }) => !running && !hasFailed && queue[0]);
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
