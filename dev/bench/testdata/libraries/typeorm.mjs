import typeorm from 'typeorm';
import { bank } from './bank.mjs';
import { keepAlive } from './keep-alive.mjs';
import { retry } from './retry.mjs';
import { serve } from './serve.mjs';

const options = { type: 'postgres', url: process.env.DATABASE_URL, extra: keepAlive };
const db = await retry(() => new typeorm.Connection(options).connect());
serve(bank((work) => db.transaction((manager) => work((text) => manager.query(text)))));
