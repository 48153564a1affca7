import typeorm from 'typeorm';
import { bank } from './bank.mjs';
import { keepAlive } from './keep-alive.mjs';
import { retry } from './retry.mjs';
import { serve } from './serve.mjs';

const options = { type: 'postgres', url: process.env.DATABASE_URL, extra: keepAlive };
// The fixed release still crashes if a connection fails during its start-up queries. That is not the reported bug.
const connect = () =>
  new Promise((resolve, reject) => {
    process.on('uncaughtException', reject);
    new typeorm.Connection(options).connect().then(resolve, reject);
  });
const db = await retry(connect);
process.removeAllListeners('uncaughtException');
serve(bank((work) => db.transaction((manager) => work((text) => manager.query(text)))));
